#pragma once

// The records of getChildrenPage (S-225), and the server's half of their encoding. Decoded views point into the body.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "tree/common/types.hpp"
#include "wire/zookeeper/jute.hpp"

namespace quorate::wire {

inline constexpr std::size_t page_names_max = 4096;
inline constexpr std::size_t page_bytes_max = 256U << 10;  // Of the names with their lengths.
// Limits on the anchors of one request. Each counts with its whole path, and a single one may be longer.
inline constexpr std::size_t page_anchors_max = 1024;
inline constexpr std::size_t page_anchor_bytes_max = 256U << 10;

// The server hands it out with the first page, and the client repeats it.
struct ListingStart {
  std::int64_t order = 0;  // Stands for the order of the children on one connection. 0: the listing has not begun.
  Zxid zxid{};             // Children that are created later are not listed.

  bool operator==(const ListingStart&) const = default;
};

struct ChildrenPageRequest {
  std::string_view path{};
  std::int32_t bytes = 0;  // The most that the client wants. A page has at least one name, however long.
  ListingStart start{};
  // The latest names of the listing, the last one first. The page follows the first of them that still exists. Without
  // any, it begins with the first child.
  std::vector<std::string_view> anchors{};
  bool watch = false;  // The body's last byte, as in the other reads.
};

struct ChildrenPageReply {
  ListingStart start{};           // If it is not the request's, the listing has begun again with this page.
  std::int32_t anchors_gone = 0;  // How many anchors were passed over. If that is all of them, there are no names.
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

// nullopt if it is cut short, or has more than page_anchors_max anchors.
[[nodiscard]] std::optional<ChildrenPageRequest> decode_page_request(ByteView body);

// Appends a whole frame.
void encode_page_reply(std::string& out, std::int32_t xid, Zxid zxid, const ChildrenPageReply& reply);

}  // namespace quorate::wire
