#pragma once

// Paths, ACLs and values as a dump and the commands write them.

#include <cstdint>
#include <quorate/error.hpp>
#include <quorate/types.hpp>
#include <string>
#include <string_view>

#include "base/json_writer.hpp"

namespace quorate::dump {

// Errors: bad_arguments, with the rule that `path` breaks. The path of a sequential create may end in a slash.
[[nodiscard]] zk::Result<void> check_path(std::string_view path, bool is_sequential = false);

// Letters of "cdrwa", in that order.
[[nodiscard]] std::string permission_letters(std::int32_t permissions);
// "scheme:id:permissions", where the id may contain colons.
[[nodiscard]] std::string acl_text(const zk::AclEntry& entry);
// Errors of these three: bad_arguments. parse_acl() includes check_digest_id().
[[nodiscard]] zk::Result<zk::AclEntry> parse_acl_entry(std::string_view text);
[[nodiscard]] zk::Result<zk::Acl> parse_acl(std::string_view entries_with_commas);
// Refuses a digest id whose hash cannot be one. It is probably a password, which servers would store and never match.
[[nodiscard]] zk::Result<void> check_digest_id(const zk::AclEntry& entry);

// An object that begins with "path", and with "data" if the data is UTF-8 or null, or otherwise "data_base64".
[[nodiscard]] JsonWriter znode_json(std::string_view path, std::string_view data, bool is_null);

}  // namespace quorate::dump
