#pragma once

#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::history {

// Formats a login for display, such as `alice#3fa9c2d17b04`. A client can choose any user name for a digest login, so a
// name with unusual characters is quoted and escaped to keep it from imitating other output (H-205).
[[nodiscard]] std::string login_text(const zk::Identity& login, std::string_view fingerprint);

// Returns the fingerprint of each of the author's identities for JSON output, with nullopt where an identity has none.
[[nodiscard]] std::vector<std::optional<std::string>> fingerprints_of(const zk::Author& author);

// Describes a change's author, for example "alice (10.0.3.7)", "anonymous (10.0.3.7)" or "session 0x1f expired". The
// text may contain any bytes.
[[nodiscard]] std::string author_text(const zk::Change& change);

// Whether `name` is one of the author's logins, with or without its fingerprint, or the author's address. The name
// "anonymous" matches a client without a login, and "the server" what the servers did on their own.
[[nodiscard]] bool is_author_named(const zk::Author& author, std::string_view name);

}  // namespace quorate::history
