#pragma once

// JAAS login configuration files, which hold ZooKeeper's SASL users, passwords and keytabs:
//
//   Server {
//     org.apache.zookeeper.server.auth.DigestLoginModule required
//     user_bob="secret";
//   };
//
// Comments, quoting, escapes and ${...} follow Java. Error messages name a line and never quote the file, because any
// part of it may be a password.

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::auth {

inline constexpr std::size_t jaas_bytes_max = 1U << 20;

// One login module of a section, with its options.
struct JaasModule {
  std::string class_name;
  std::map<std::string, std::string, std::less<>> options;  // If an option is repeated, the last value wins.

  // The option's value, or an empty text.
  [[nodiscard]] std::string_view option(std::string_view name) const;
  // Whether the option is `true`, ignoring case.
  [[nodiscard]] bool is_true(std::string_view name) const;
  // Whether this is a Krb5LoginModule, of any vendor.
  [[nodiscard]] bool is_kerberos() const;
};

struct JaasSection {
  std::string name;
  std::vector<JaasModule> modules;

  // Passwords by user name, from the `user_NAME` options of all modules.
  [[nodiscard]] std::map<std::string, std::string, std::less<>> users() const;
  // The first Kerberos module, or null.
  [[nodiscard]] const JaasModule* kerberos() const;
  // The first module with a `username` option, or null. The password is in that module's `password` option.
  [[nodiscard]] const JaasModule* digest_login() const;
};

struct JaasFile {
  std::vector<JaasSection> sections;

  // Null if there is no such section.
  [[nodiscard]] const JaasSection* find(std::string_view name) const;
};

// The values of ${name}. `/` and `file.separator` are always known; an unknown name is an error.
using JaasProperties = std::map<std::string, std::string, std::less<>>;

// Errors: invalid, with a message such as "line 3: expected ';'".
[[nodiscard]] Result<JaasFile> parse_jaas(std::string_view text, const JaasProperties& properties = {});

// `user.home` and `user.name`, from the environment.
[[nodiscard]] JaasProperties environment_properties();

// Strips the prefix of a file: URL. Java accepts such a URL as the path of a JAAS file or a keytab.
[[nodiscard]] std::string path_of_url(std::string_view path_or_url);

// Reads and parses a file with environment_properties(). Errors: not_found, io or invalid,
// with the path in the message.
[[nodiscard]] Result<JaasFile> load_jaas(const std::string& path);

}  // namespace quorate::auth
