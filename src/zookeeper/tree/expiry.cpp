// Finds and deletes expired container and TTL znodes (protocol 9 and 3.17).

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/ensure.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/state.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::tree {

namespace {

// find_expired() examines at most its `limit` plus this many znodes, so that it takes well below a millisecond.
constexpr std::size_t steps_beyond_limit = 1024;

bool has_outlived_ttl(const Extra& extra, std::int64_t age_ms) {
  return age_ms > (extra.owner & ttl_bits);
}

bool is_deletable(const Extra& extra, std::int64_t age_ms, std::int64_t container_never_used_ms) {
  if (extra.child_count != 0) {
    return false;
  }
  if (extra.owner != container_owner) {
    return has_outlived_ttl(extra, age_ms);
  }
  const bool was_used = extra.create_counter != 0;  // The counter can wrap to negative values.
  return was_used || (container_never_used_ms != 0 && age_ms > container_never_used_ms);
}

std::int64_t age_ms_of(const TreeState& state, SlotNumber slot, WallTime now, std::span<const TimeSkip> skips) {
  const Znode& znode = state.znodes.at(slot);
  return state.time.corrections.age_ms(znode.mzxid, znode.mtime, now, skips);
}

}  // namespace

Tree::ExpiryLook Tree::find_expired(WallTime now, std::int64_t container_never_used_ms, std::size_t limit,
                                    std::vector<std::string>& paths, std::span<const TimeSkip> skips) {
  TreeState& state = *state_;
  paths.clear();
  const std::size_t steps = std::min(state.expirable.count, limit + steps_beyond_limit);
  std::size_t step = 0;
  for (; step < steps && paths.size() < limit; ++step) {
    if (state.expire_cursor == no_slot) {
      state.expire_cursor = state.expirable.first;
    }
    const SlotNumber slot = state.expire_cursor;
    const Extra& extra = state.znodes.extra(slot);
    if (is_deletable(extra, age_ms_of(state, slot, now, skips), container_never_used_ms)) {
      paths.push_back(state.path_of(slot));
    }
    state.expire_cursor = extra.list_next;
  }
  return ExpiryLook{.looked = step, .listed = state.expirable.count};
}

// Applies protocol 3.17, and also checks again that the znode is a container or an expired TTL znode, as it was when
// the leader proposed the deletion. An ordinary leaf can never be deleted this way (Appendix B).
Status Tree::delete_container(const ApplyContext& context, std::string_view path) {
  TreeState& state = *state_;
  if (!path.starts_with('/') || is_protected(path)) {
    return Status::bad_arguments;
  }
  const SlotNumber slot = state.find(path).slot;
  if (slot == no_slot) {
    return Status::no_node;
  }
  if (state.child_count(slot) != 0) {
    return Status::not_empty;
  }
  const Extra* extra = state.znodes.find_extra(slot);
  const WallTime now{raw(context.time) + state.time.corrections.shift_ms()};
  if (extra == nullptr ||
      (extra->owner != container_owner &&
       !(state.is_ttl(extra->owner) && has_outlived_ttl(*extra, age_ms_of(state, slot, now, {}))))) {
    return Status::bad_version;
  }
  const Located parent = state.find(parent_of(path));
  ensure(parent.slot == state.znodes.at(slot).parent, "a path leads to its znode's parent");
  state.remove_checked(slot, child_key(parent.key, name_of(path)), parent, path, context);
  return Status::ok;
}

}  // namespace quorate::tree
