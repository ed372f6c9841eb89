#pragma once

// Encodes and decodes the getChanges request and reply (H-401). The types are the client library's public ones, which
// the server's history uses too.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <string_view>

#include "support/base/bytes.hpp"

namespace quorate::wire {

inline constexpr std::size_t query_tokens_max = 1000;

struct ChangesRequest {
  std::string path{};
  zk::ChangeQuery query{};           // Its `only_tokens` are sorted.
  std::uint64_t cluster_secret = 0;  // Keys the session tokens (H-416). The server adds it after decoding.
  // The zxid at which the caller's session or HTTP request began. Values that were overwritten or deleted up to this
  // zxid are concealed from the caller (H-418). It is 0 for a caller that may see them. The server sets it after
  // decoding.
  std::int64_t concealed_through = 0;
};

// Whether the page reports a gap although the server has the changes. They are concealed from this caller, because they
// were made before its session or HTTP request began (H-419).
[[nodiscard]] inline bool is_concealed_gap(const zk::ChangePage& page) {
  return page.state == zk::ChangePage::State::not_kept && page.is_incomplete;
}
inline constexpr std::string_view concealed_text =
    "a remote client cannot read values that were removed before it connected; an operator can, and so can a client "
    "on the server's loopback address (see history.showRemovedTo)";

[[nodiscard]] std::string encode_changes_request(std::string_view path, const zk::ChangeQuery& query);
// Returns nothing if the body is malformed, a flag is unknown or a number is negative. The path is not validated.
[[nodiscard]] std::optional<ChangesRequest> decode_changes_request(ByteView body);

[[nodiscard]] std::string encode_change_page(const zk::ChangePage& page);
[[nodiscard]] std::optional<zk::ChangePage> decode_change_page(ByteView body);
// Returns an upper bound on the change's encoded size in a reply.
[[nodiscard]] std::size_t reply_bytes_of(const zk::Change& change);

}  // namespace quorate::wire
