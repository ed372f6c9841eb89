#pragma once

// The text notation of paths, ACLs and values in dumps and commands.

#include <cstdint>
#include <quorate/error.hpp>
#include <quorate/types.hpp>
#include <string>
#include <string_view>

#include "support/base/json_writer.hpp"

namespace quorate::dump {

// Fails with bad_arguments, naming the rule that `path` breaks. The path of a sequential create may end in a slash.
[[nodiscard]] zk::Result<void> check_path(std::string_view path, bool is_sequential = false);

// Formats permissions as a subset of the letters "cdrwa", in that order.
[[nodiscard]] std::string permission_letters(std::int32_t permissions);
// Formats an entry as "scheme:id:permissions". The id may contain colons.
[[nodiscard]] std::string acl_text(const zk::AclEntry& entry);
// The next three functions fail with bad_arguments. parse_acl() also runs check_digest_id() on each entry.
[[nodiscard]] zk::Result<zk::AclEntry> parse_acl_entry(std::string_view text);
[[nodiscard]] zk::Result<zk::Acl> parse_acl(std::string_view entries_with_commas);
// Rejects a digest id whose second part is not a valid hash. That part is probably a plain password, which the servers
// would store but no login would ever match.
[[nodiscard]] zk::Result<void> check_digest_id(const zk::AclEntry& entry);

// Starts a JSON object with the keys "path" and "data". Data that is not UTF-8 goes under "data_base64" instead.
[[nodiscard]] JsonWriter znode_json(std::string_view path, std::string_view data, bool is_null);

}  // namespace quorate::dump
