#include "replicated_log/raft/common/entry.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::raft {

Entries::Entries(std::vector<Entry> entries) {
  if (!entries.empty()) {
    const auto row = std::make_shared<const std::vector<Entry>>(std::move(entries));
    view_ = *row;
    row_ = row;
  }
}

Entries Entries::slice(std::size_t offset, std::size_t length) const {
  ensure(offset <= view_.size(), "a slice starts inside its row");
  ensure(length <= view_.size() - offset, "a slice ends inside its row");
  return length == 0 ? Entries() : Entries(row_, view_.subspan(offset, length));
}

bool operator==(const Entries& a, const Entries& b) {
  return std::ranges::equal(a, b);
}

}  // namespace quorate::raft
