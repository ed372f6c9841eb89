#pragma once

// Finding a znode costs two cache misses, one after the other: its place in the index, and then the znode. Where the
// paths of the next operations are known, this class lets their misses overlap. It has no other effect, so a path may
// be wrong or outdated.

#include <array>
#include <cstddef>
#include <span>
#include <string_view>

#include "tree/tree.hpp"

namespace quorate::tree {

class PathPrefetch {
 public:
  static constexpr std::size_t paths_max = 32;

  explicit PathPrefetch(const Tree& tree) : tree_(tree) {}

  // A smaller tree stays in the processor's caches, and prefetching would only hash its paths twice.
  [[nodiscard]] bool is_worthwhile() const { return tree_.znode_count() >= znodes_min; }
  [[nodiscard]] std::size_t size() const { return count_; }

  // Starts loading the path's place in the index. Paths beyond `paths_max` are ignored.
  void add(std::string_view path) {
    if (count_ < paths_max) {
      hints_[count_++] = tree_.prefetch(path);
    }
  }

  // Starts loading the znodes.
  void finish() const {
    for (const PathHint hint : std::span(hints_).first(count_)) {
      tree_.prefetch(hint);
    }
  }

 private:
  static constexpr std::size_t znodes_min = 1024;

  const Tree& tree_;
  std::array<PathHint, paths_max> hints_{};
  std::size_t count_ = 0;
};

}  // namespace quorate::tree
