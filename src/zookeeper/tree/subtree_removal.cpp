#include "zookeeper/tree/subtree_removal.hpp"

#include <algorithm>
#include <boost/unordered/unordered_flat_set.hpp>
#include <string_view>
#include <utility>

#include "zookeeper/tree/state.hpp"

namespace quorate::tree {

Status SubtreeRemoval::prepare(std::uint32_t limit, CredentialsView credentials, RemovalBudget& budget) {
  // This precedes the limit, which would otherwise tell how many znodes are hidden.
  const auto exists = [this](std::string_view path) { return state_.find(path).slot != no_slot; };
  if (state_.access.has_guards() &&
      std::ranges::any_of(state_.access.hidden_below(credentials, state_.path_of(top_)), exists)) {
    return Status::no_auth;
  }
  const Extra* family = state_.znodes.find_extra(top_);
  const std::size_t count = std::size_t{1} + (family == nullptr ? 0 : family->descendants);
  if (count > limit || count > budget.znodes) {
    return Status::not_empty;
  }
  budget.znodes -= count;
  znodes_.reserve(count);
  if (!list(budget.path_bytes)) {
    return Status::not_empty;
  }
  return is_permitted(credentials) ? Status::ok : Status::no_auth;
}

bool SubtreeRemoval::list(std::size_t& path_bytes) {
  const ZnodeStore& store = state_.znodes;
  znodes_.push_back({.slot = top_,
                     .key = state_.key_of(top_),
                     .parent_key = state_.key_of(store.at(top_).parent),
                     .path = state_.path_of(top_)});
  std::size_t used = znodes_.front().path.size();
  std::vector<SlotNumber> children;
  for (std::size_t next = 0; next < znodes_.size() && used <= path_bytes; ++next) {
    const Extra* family = store.find_extra(znodes_[next].slot);
    if (family == nullptr) {
      continue;
    }
    used += (znodes_[next].path.size() + 1) * family->child_count + family->child_name_bytes;
    if (used > path_bytes) {
      break;
    }
    children.clear();
    for (SlotNumber child = family->first_child; child != no_slot; child = store.at(child).next) {
      children.push_back(child);
    }
    std::ranges::sort(children, {}, [&store](SlotNumber child) { return store.name(child); });
    for (const SlotNumber child : children) {
      const std::string_view name = store.name(child);
      const std::uint64_t parent_key = znodes_[next].key;
      std::string path = znodes_[next].path;
      path.append("/").append(name);
      znodes_.push_back(
          {.slot = child, .key = child_key(parent_key, name), .parent_key = parent_key, .path = std::move(path)});
    }
  }
  if (used > path_bytes) {
    return false;
  }
  path_bytes -= used;
  return true;
}

bool SubtreeRemoval::is_permitted(CredentialsView credentials) const {
  boost::unordered_flat_set<AclId> searched;  // A subtree has few distinct ACLs, and a search can be long.
  return std::ranges::all_of(znodes_, [&](const Listed& znode) {
    const AclId acl = state_.znodes.at(znode.slot).acl;
    return state_.access.permits(credentials, znode.path, Right::write) &&
           (!searched.insert(acl).second || state_.allows(acl, permission::remove, credentials));
  });
}

void SubtreeRemoval::execute(const ApplyContext& context) {
  for (; !znodes_.empty(); znodes_.pop_back()) {
    const Listed& znode = znodes_.back();
    const Located parent{.slot = state_.znodes.at(znode.slot).parent, .key = znode.parent_key};
    state_.remove_checked(znode.slot, znode.key, parent, znode.path, context);
  }
}

}  // namespace quorate::tree
