#include "zookeeper/history/tree_images.hpp"

#include <ranges>
#include <string>
#include <utility>
#include <vector>

#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/quota.hpp"

namespace quorate::history {
namespace {

tree::Status put_image(tree::Tree& tree, std::string_view path, const zk::ZnodeImage& image, std::int64_t counter) {
  const std::vector<tree::AclEntry> acl = acl_views(image.acl);
  return tree.put_back(path, {.data = image.is_null ? null_bytes : ByteView(image.data),
                              .acl = acl,
                              .kind = static_cast<tree::ZnodeKind>(image.kind),
                              .owner_or_ttl = is_ephemeral_image(&image) ? image.ephemeral_owner : image.ttl_ms,
                              .czxid = Zxid{image.czxid},
                              .mzxid = Zxid{image.mzxid},
                              .ctime = WallTime{image.ctime},
                              .mtime = WallTime{image.mtime},
                              .version = image.version,
                              .aversion = image.aversion,
                              .counter = counter});
}

// Returns whether the tree now has the session of this ephemeral znode.
bool add_owner(tree::Tree& tree, const zk::ZnodeImage& image, std::int32_t timeout_ms) {
  const SessionId id{image.ephemeral_owner};
  return tree.sessions().find(id) != nullptr ||
         tree.put_back_session({.id = id, .timeout_ms = -timeout_ms, .generation = 1}) == tree::Status::ok;
}

std::unexpected<Error> misfit(std::string_view path) {
  return failure(ErrorCode::corrupt, "the journal does not fit the backup at " + std::string(path));
}

}  // namespace

zk::ZnodeImage image_of_state(const tree::ZnodeState& state) {
  zk::ZnodeImage image{.data = std::string(state.data),
                       .has_data = true,
                       .is_null = is_null(state.data),
                       .data_length = static_cast<std::int32_t>(state.data.size()),
                       .kind = static_cast<zk::ZnodeKind>(state.kind),
                       .ttl_ms = state.kind == tree::ZnodeKind::ttl ? state.owner_or_ttl : 0,
                       .ephemeral_owner = state.kind == tree::ZnodeKind::ephemeral ? state.owner_or_ttl : 0,
                       .czxid = raw(state.czxid),
                       .mzxid = raw(state.mzxid),
                       .ctime = raw(state.ctime),
                       .mtime = raw(state.mtime),
                       .version = state.version,
                       .aversion = state.aversion};
  image.set_counter(state.counter);
  for (const tree::AclEntry& entry : state.acl) {
    image.acl.push_back({entry.permissions, std::string(entry.identity.scheme), std::string(entry.identity.id)});
  }
  if (image.acl.empty()) {
    image.acl.emplace_back();
  }
  return image;
}

Subtree subtree_of(const tree::Tree& tree, std::string_view top) {
  Subtree subtree;
  for (std::vector<std::string> pending{std::string(top)}; !pending.empty();) {
    const std::string path = std::move(pending.back());
    pending.pop_back();
    if (const std::optional<tree::ZnodeState> state = tree.state_of(path)) {
      subtree.emplace(path, image_of_state(*state));
      tree.for_each_child(path, [&](std::string_view name) { pending.push_back(child_path(path, name)); });
    }
  }
  return subtree;
}

Result<void> move_tree(tree::Tree& tree, const NetChanges& changes, Direction direction,
                       std::int32_t session_timeout_ms) {
  const auto target_of = [direction](const NetChange& net) {
    return address_of(direction == Direction::back ? net.before : net.after);
  };
  for (const auto& [path, net] : std::views::reverse(changes.paths())) {
    const bool exists = (direction == Direction::back ? net.after : net.before).has_value();
    // The journal does not record updates of quota statistics, so that znode is re-created to recompute them.
    const bool must_go = target_of(net) == nullptr || is_ephemeral_image(target_of(net)) ||
                         (is_within(path, tree::quota_root_path) && tree::name_of(path) == tree::quota_stats_name);
    if (exists != tree.find(path).has_value() || (exists && must_go && tree.take_out(path) != tree::Status::ok)) {
      return misfit(path);
    }
  }
  for (const auto& [path, net] : changes.paths()) {
    const zk::ZnodeImage* target = target_of(net);
    if (is_ephemeral_image(target) && !add_owner(tree, *target, session_timeout_ms)) {
      return misfit(path);
    }
    if (target != nullptr && path != tree::members_path &&
        put_image(tree, path, *target, net.highest_counter) != tree::Status::ok) {
      return misfit(path);
    }
  }
  for (const auto& [path, counters] : changes.counters()) {
    const std::optional<tree::ZnodeState> state = tree.state_of(path);
    if (state && state->kind != tree::ZnodeKind::ephemeral && state->counter < counters.after &&
        put_image(tree, path, image_of_state(*state), counters.after) != tree::Status::ok) {
      return misfit(path);
    }
  }
  return {};
}

std::vector<tree::AclEntry> acl_views(const zk::Acl& acl) {
  return vector_of(acl, [](const zk::AclEntry& entry) {
    return tree::AclEntry{.permissions = entry.permissions, .identity = {.scheme = entry.scheme, .id = entry.id}};
  });
}

}  // namespace quorate::history
