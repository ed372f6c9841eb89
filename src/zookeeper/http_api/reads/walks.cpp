#include "zookeeper/http_api/reads/walks.hpp"

#include <cstring>
#include <utility>

#include "support/base/text.hpp"

namespace quorate::http_api {
namespace {

// Unlike string_view::contains(), it takes linear time whatever the text is.
bool has_bytes(std::string_view haystack, std::string_view needle) {
  return haystack.size() >= needle.size() && !haystack.empty() &&
         ::memmem(haystack.data(), haystack.size(), needle.data(), needle.size()) != nullptr;
}

}  // namespace

TreeSearch::TreeSearch(std::string path, Caller caller, std::string text, bool searches_data, std::size_t limit)
    : TreeWalk(std::move(path), std::move(caller)),
      text_(std::move(text)),
      lower_text_(lower(text_)),
      searches_data_(searches_data),
      limit_(limit) {}

TreeWalk::Next TreeSearch::visit(const tree::Tree& tree, std::string_view parent, const tree::ChildView& child,
                                 SliceTimer& timer) {
  if (visits_ == visits_max || data_bytes_ >= data_bytes_max) {
    return Next::stop;
  }
  ++visits_;
  const bool is_in_name = has_bytes(lower(child.name), lower_text_);
  const ByteView data = !is_in_name && searches_data_ && may_read(tree, parent, child) ? child.data : ByteView();
  data_bytes_ += data.size();
  timer.spend(data.size());
  if (is_in_name || has_bytes(data, text_)) {
    if (matches_.size() == limit_ || match_bytes_ >= listed_bytes_max) {
      return Next::stop;
    }
    matches_.push_back({.path = child_path(parent, child.name), .is_in_data = !is_in_name});
    match_bytes_ += matches_.back().path.size();
  }
  return Next::descend;
}

void TreeSearch::forget() {
  matches_.clear();
  match_bytes_ = 0;
}

}  // namespace quorate::http_api
