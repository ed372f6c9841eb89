#pragma once

// Finding a znode costs two cache misses, one after the other: its place in the index, and then the znode. Where the
// paths of the next operations are known, this class lets their misses overlap. No result depends on it, so a path may
// be wrong or outdated.

#include <boost/container/static_vector.hpp>
#include <cstddef>
#include <string_view>

#include "zookeeper/tree/tree.hpp"

namespace quorate::tree {

class PathPrefetch {
 public:
  static constexpr std::size_t paths_max = 32;

  explicit PathPrefetch(const Tree& tree) : tree_(tree) {}

  // A smaller tree stays in the processor's caches, so prefetching would gain nothing.
  [[nodiscard]] static bool is_worthwhile(const Tree& tree) { return tree.znode_count() >= znodes_min; }
  [[nodiscard]] std::size_t size() const { return hints_.size(); }
  // Returns the hint for the path with index `at`, in the order of add(), or nullptr if there is none.
  [[nodiscard]] const PathHint* hint(std::size_t at) const { return at < hints_.size() ? &hints_[at] : nullptr; }

  // Starts loading the path's place in the index. Paths beyond `paths_max` are ignored.
  void add(std::string_view path) {
    if (hints_.size() < paths_max) {
      tree_.prefetch(path, hints_.emplace_back());
    }
  }

  // Starts loading the znodes.
  void finish() const {
    for (const PathHint& hint : hints_) {
      tree_.prefetch(hint);
    }
  }

 private:
  static constexpr std::size_t znodes_min = 1024;

  const Tree& tree_;
  boost::container::static_vector<PathHint, paths_max> hints_;
};

}  // namespace quorate::tree
