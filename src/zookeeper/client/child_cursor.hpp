#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <quorate/error.hpp>
#include <quorate/types.hpp>
#include <set>
#include <string>
#include <string_view>

#include "zookeeper/wire/zookeeper/children_page.hpp"

namespace quorate::client {

// A reply to getChildrenPage. If the server cannot page, all children come in a single page, and `start` is unset.
struct ReceivedPage {
  zk::Children children{};
  wire::ListingStart start{};
  std::size_t anchors_gone = 0;
  bool is_last = true;
};

// Tracks the progress of a paged listing of children (S-226). It builds each request, and extracts from each reply the
// names that were not returned before.
//
// It remembers the names in the server's order. A request carries the latest names as anchors, and the server continues
// after the latest anchor that still exists. An anchor that the server reports as deleted is never sent again, so
// deletions cannot keep a listing from ending.
class ChildCursor {
 public:
  ChildCursor(std::string_view path, std::size_t page_bytes) : path_(path), page_bytes_(page_bytes) {}

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool is_complete() const { return is_complete_; }

  // Returns the request for the next page, which holds views into this object and `server_path`. The limits come from
  // zk::Options.
  [[nodiscard]] wire::ChildrenPageRequest next_request(std::string_view server_path, std::size_t request_bytes_max,
                                                       std::size_t reply_bytes_max) const;
  // Takes the reply to next_request() and returns the new names. An error leaves the cursor unchanged. Fails with the
  // error of `page`, with no_node if the znode was replaced, or with marshalling_error if the page makes no progress.
  [[nodiscard]] zk::Result<zk::Children> accept(zk::Result<ReceivedPage> page);

 private:
  static constexpr std::size_t anchors_min = 4;

  std::string path_;
  std::size_t page_bytes_;
  std::optional<std::int64_t> czxid_;
  wire::ListingStart start_;
  // The names received since start_, minus trailing ones that the server reported as deleted.
  std::deque<std::string> trail_;
  // The names received before the listing restarted on another connection.
  std::set<std::string, std::less<>> earlier_;
  std::size_t anchors_wanted_ = anchors_min;
  bool is_complete_ = false;
};

}  // namespace quorate::client
