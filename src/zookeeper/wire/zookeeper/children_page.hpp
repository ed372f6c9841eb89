#pragma once

// The records of getChildrenPage (S-225), and the server's half of their encoding. Decoded views point into the body.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::wire {

inline constexpr std::size_t page_names_max = 4096;
// The total size of a page's names, with their length prefixes.
inline constexpr std::size_t page_bytes_max = 256U << 10;
// Limits on ChildrenPageRequest::anchors. Each anchor counts with the length of its full path. A request with a single
// anchor may exceed the byte limit.
inline constexpr std::size_t page_anchors_max = 1024;
inline constexpr std::size_t page_anchor_bytes_max = 256U << 10;

// Identifies a listing. The server returns it with the first page, and the client repeats it in later requests.
struct ListingStart {
  std::int64_t order = 0;  // Identifies the child order on one connection. 0 starts a new listing.
  Zxid zxid{};             // Children that are created later are not listed.

  bool operator==(const ListingStart&) const = default;
};

struct ChildrenPageRequest {
  std::string_view path{};
  std::int32_t bytes = 0;  // The maximum page size. A page has at least one name, however long.
  ListingStart start{};
  // The names that the client received last, newest first. The page starts after the first of them that still exists.
  // If the list is empty, the page starts with the first child.
  std::vector<std::string_view> anchors{};
  bool watch = false;  // The body's last byte, as in the other reads.
};

struct ChildrenPageReply {
  ListingStart start{};           // If this differs from the request's, the listing has restarted with this page.
  std::int32_t anchors_gone = 0;  // The number of deleted anchors that were skipped. If all were, `names` is empty.
  bool is_last = false;
  tree::Stat stat{};
  std::vector<std::string_view> names{};
};

inline void write_page_names(Writer& writer, const std::vector<std::string_view>& names) {
  writer.write_int(static_cast<std::int32_t>(names.size()));
  for (const std::string_view name : names) {
    writer.write_string(name);
  }
}

[[nodiscard]] inline std::vector<std::string_view> read_page_names(Reader& reader, std::size_t count_max) {
  const auto count = static_cast<std::size_t>(std::max(reader.read_count(sizeof(std::int32_t)), 0));
  if (count > count_max) {
    reader.fail();
    return {};
  }
  std::vector<std::string_view> names(count);
  for (std::string_view& name : names) {
    name = reader.read_string();
  }
  return names;
}

// Returns nothing if the body is truncated or has more than page_anchors_max anchors.
[[nodiscard]] std::optional<ChildrenPageRequest> decode_page_request(ByteView body);

// Appends a whole frame.
void encode_page_reply(std::string& out, std::int32_t xid, Zxid zxid, const ChildrenPageReply& reply);

}  // namespace quorate::wire
