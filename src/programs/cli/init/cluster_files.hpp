#pragma once

// The texts in a directory of `quorate init`, and how to read and edit them. No I/O. The files are the only state, and
// a change edits single lines of a zoo.cfg, so that the operator's own settings stay.

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::cli::init {

// The text of each file, by its path in the directory. An empty text stands for a file that does not exist.
using Files = std::map<std::string, std::string>;

inline constexpr std::string_view super_digest_key = "DigestAuthenticationProvider.superDigest";

[[nodiscard]] bool is_ip_address(const std::string& host);
// A name that passes these checks is safe in a file name, a script, zoo.cfg and a certificate. Errors: invalid.
[[nodiscard]] Result<void> check_hosts(const std::vector<std::string>& hosts);
[[nodiscard]] Result<void> check_client_name(const std::string& name);

// Returns the text between `prefix` and `suffix` of each existing file, if that has no slash.
[[nodiscard]] std::vector<std::string> names_between(const Files& files, std::string_view prefix,
                                                     std::string_view suffix);
[[nodiscard]] std::vector<std::string> hosts_in(const Files& files);
// Returns a file's text without surrounding white space.
[[nodiscard]] std::string word_in(const Files& files, const std::string& name);

// These work on lines of the form KEY=VALUE. An empty value stands for a missing line.
[[nodiscard]] std::string line_value(std::string_view text, std::string_view key);
void set_line(std::string& text, std::string_view key, std::string_view value);

// A zoo.cfg without addresses, server lines and the super user.
[[nodiscard]] std::string_view common_config();
// Sets QUORATE_SERVER in the scripts of the operator and of all clients.
void list_servers(Files& files);
// Writes the password to the files that log in with it.
void use_password(Files& files, const std::string& password);

}  // namespace quorate::cli::init
