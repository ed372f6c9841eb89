#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "zookeeper/tree/common/change_sink.hpp"

namespace quorate::http_api {

// The part of the tree that a read shows.
struct ReadExtent {
  enum class Depth : std::uint8_t { znode, children, subtree };

  // Whether a change of this type matters, at the znode that has the relative path `name`.
  [[nodiscard]] bool covers(std::string_view name, tree::ChangeType type) const {
    const bool is_shown = type != tree::ChangeType::counter && (has_data || type != tree::ChangeType::data);
    return is_shown && (name.empty() || depth == Depth::subtree || (depth == Depth::children && !name.contains('/')));
  }
  friend bool operator==(const ReadExtent&, const ReadExtent&) = default;

  std::string root;
  Depth depth = Depth::znode;
  bool has_data = false;
};

// Returns the part of `path` below `root`, which is empty for the root itself.
[[nodiscard]] inline std::string_view relative_name(std::string_view root, std::string_view path) {
  return path.substr(std::min(path.size(), root.size() == 1 ? 1 : root.size() + 1));
}

// Finds the value of `extent` in a multimap whose keys are roots, or adds the result of `make`.
auto& entry_for(auto& by_root, const ReadExtent& extent, const auto& extent_of, const auto& make) {
  for (auto [each, last] = by_root.equal_range(extent.root); each != last; ++each) {
    if (std::invoke(extent_of, each->second) == extent) {
      return each->second;
    }
  }
  return by_root.emplace(extent.root, make())->second;
}

// Calls `visit` with `path` and with each of its ancestors.
void for_path_and_ancestors(std::string_view path, const auto& visit) {
  visit(path);
  while (path.size() > 1) {
    path = path.substr(0, std::max<std::size_t>(path.rfind('/'), 1));
    visit(path);
  }
}

}  // namespace quorate::http_api
