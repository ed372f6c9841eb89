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

#include "wire/zookeeper/children_page.hpp"

namespace quorate::client {

// A reply to getChildrenPage. A server that cannot page gives one last page without a start.
struct ReceivedPage {
  zk::Children children{};
  wire::ListingStart start{};
  std::size_t anchors_gone = 0;
  bool is_last = true;
};

// How far a listing in pages has come (S-226). It makes each request, and turns each reply into names that are new.
//
// It remembers the names in the server's order, because the listing continues behind the latest one that still exists.
// Each is offered in vain at most once, so deletions cannot keep a listing from ending.
class ChildCursor {
 public:
  ChildCursor(std::string_view path, std::size_t page_bytes) : path_(path), page_bytes_(page_bytes) {}

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool is_complete() const { return is_complete_; }

  // The request for the next page, which views this object and `server_path`. The limits are those of zk::Options.
  [[nodiscard]] wire::ChildrenPageRequest next_request(std::string_view server_path, std::size_t request_bytes_max,
                                                       std::size_t reply_bytes_max) const;
  // Takes the outcome of that request. An error changes nothing. Errors: that of `page`; no_node if the znode was
  // replaced; marshalling_error if the page does not lead any further.
  [[nodiscard]] zk::Result<zk::Children> accept(zk::Result<ReceivedPage> page);

 private:
  static constexpr std::size_t anchors_min = 4;

  std::string path_;
  std::size_t page_bytes_;
  std::optional<std::int64_t> czxid_;
  wire::ListingStart start_;
  std::deque<std::string> trail_;               // The names since start_, without those at the end that are gone.
  std::set<std::string, std::less<>> earlier_;  // Those from before the listing began again on another connection.
  std::size_t anchors_wanted_ = anchors_min;
  bool is_complete_ = false;
};

}  // namespace quorate::client
