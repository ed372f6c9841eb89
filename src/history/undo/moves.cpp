#include "history/undo/moves.hpp"

#include <algorithm>
#include <map>
#include <ranges>
#include <utility>

#include "base/checksum.hpp"
#include "tree/common/path.hpp"

namespace quorate::history {
namespace {

using NetFilter = bool (*)(const NetChange&);
using RelativeImages = std::vector<std::pair<std::string_view, const zk::ZnodeImage*>>;

const zk::ZnodeImage* moved_image(const NetChange& net) {
  return net.before ? &*net.before : net.left();
}

RelativeImages images_within(const NetChanges& changes, std::string_view top, NetFilter fits) {
  RelativeImages images;
  for (auto at = changes.paths().find(top); at != changes.paths().end() && is_within(at->first, top); ++at) {
    if (fits(at->second)) {
      images.emplace_back(std::string_view(at->first).substr(top.size()), moved_image(at->second));
    }
  }
  return images;
}

// Returns a hash of the subtree of each znode that passes `fits`. The hash excludes the znode's own name.
std::map<std::string_view, std::uint64_t> subtree_digests(const NetChanges& changes, NetFilter fits) {
  std::map<std::string_view, std::uint64_t> digests;
  std::map<std::string_view, std::uint64_t> of_children;
  for (const auto& [path, net] : std::views::reverse(changes.paths())) {
    if (fits(net)) {
      const auto children = of_children.extract(path);
      const std::uint64_t digest = content_digest(moved_image(net)) + (children ? children.mapped() : 0);
      digests.emplace(path, digest);
      of_children[tree::parent_of(path)] += checksum(tree::name_of(path), digest);
    }
  }
  return digests;
}

}  // namespace

bool is_net_delete(const NetChange& net) {
  return net.before && net.left() == nullptr && !is_ephemeral_image(&*net.before);
}

bool is_net_create(const NetChange& net) {
  return net.is_selected && !net.before && net.left() != nullptr && !is_ephemeral_image(net.left());
}

bool is_proven_move(const NetChanges& changes, std::string_view from, std::string_view to) {
  const RelativeImages originals = images_within(changes, from, is_net_delete);
  const auto is_equal = [](const auto& one, const auto& other) {
    return one.first == other.first && one.second->has_data && other.second->has_data &&
           !differs(one.second, other.second);
  };
  return !originals.empty() && originals.front().first.empty() &&
         std::ranges::equal(originals, images_within(changes, to, is_net_create), is_equal);
}

std::vector<ProvenMove> find_moves(const NetChanges& changes) {
  std::multimap<std::pair<std::uint64_t, std::string_view>, std::string_view> copies;
  for (const auto& [path, digest] : subtree_digests(changes, is_net_create)) {
    copies.emplace(std::pair(digest, tree::name_of(path)), path);
  }
  if (copies.empty()) {
    return {};
  }
  const std::map<std::string_view, std::uint64_t> deleted = subtree_digests(changes, is_net_delete);
  // If a deleted subtree has no copy as a whole, its children may have been moved one by one. Such a child is paired
  // only with a copy of the same name, whereas the root of a subtree may have been renamed.
  std::map<std::string_view, bool> is_moved;
  std::vector<ProvenMove> moves;
  for (const auto& [path, digest] : deleted) {
    const auto parent = is_moved.find(tree::parent_of(path));
    auto copy = copies.find({digest, tree::name_of(path)});
    if (copy == copies.end() && parent == is_moved.end()) {
      copy = copies.lower_bound({digest, ""});
    }
    bool& has_copy = is_moved[path];
    has_copy = parent != is_moved.end() && parent->second;
    if (!has_copy && copy != copies.end() && copy->first.first == digest &&
        is_proven_move(changes, path, copy->second)) {
      has_copy = true;
      moves.push_back({.from = path, .to = copy->second});
      copies.erase(copy);
    }
  }
  return moves;
}

}  // namespace quorate::history
