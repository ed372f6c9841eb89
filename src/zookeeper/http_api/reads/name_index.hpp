#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <string>
#include <string_view>

#include "zookeeper/http_api/reads/read_extent.hpp"
#include "zookeeper/http_api/reads/tree_walk.hpp"

namespace quorate::http_api {

using SortedNames = std::set<std::string, std::less<>>;

// A caller from whom no ACL or grant hides anything, for a walk whose user checks the permissions by itself.
[[nodiscard]] Caller unrestricted_caller();

// The relative paths in an extent in byte order, which the tree does not keep. One walk collects them, so that each
// later page of a long list costs only its own size. It may also have names that were deleted since.
class NameIndex final : public TreeWalk {
 public:
  // Whether a list of that many znodes is worth an index, and is likely to fit.
  [[nodiscard]] static bool suits(std::size_t names);

  explicit NameIndex(const ReadExtent& extent);

  // Returns true if the time slice has ended with work left. Afterwards, is_complete() says whether it can be used.
  bool build(const tree::Tree& tree, SliceTimer& timer);
  // Takes note of a change. Returns false once so many names are obsolete that a new index is cheaper.
  [[nodiscard]] bool follow(std::string_view name, tree::ChangeType type);
  [[nodiscard]] const SortedNames& names() const { return names_; }
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  Next visit(const tree::Tree& tree, std::string_view parent, const tree::ChildView& child, SliceTimer& timer) override;
  void forget() override {}
  void add(std::string_view name);

  const bool is_recursive_;
  SortedNames names_;
  std::size_t bytes_ = 0;
  std::size_t deletions_ = 0;
  bool has_ended_ = false;
};

}  // namespace quorate::http_api
