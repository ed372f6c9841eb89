#include "zookeeper/replica/common/lock_queue.hpp"

#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/client/lock_line.hpp"

namespace quorate::replica {

bool is_lock_key(std::string_view path) {
  const std::string_view name = tree::is_valid_path(path) ? tree::name_of(path) : "";
  return name.starts_with("q_") && name.contains(wire::lock_mark) && wire::sequence_number(name);
}

std::string key_prefix_of(SessionId session) {
  return "q_" + hex_digits(static_cast<std::uint64_t>(raw(session))) + "_";
}

// A contender has two znodes with consecutive numbers, so the number just below the key is skipped.
std::string contender_ahead(const tree::Tree& tree, std::string_view key, bool wants_first) {
  std::int64_t lowest = wire::sequence_number(key).value_or(0) - 1;
  std::string ahead;
  tree.for_each_child_after(tree::parent_of(key), "", [&](const tree::ChildView& child) {
    if (const std::int64_t number = wire::sequence_number(child.name).value_or(lowest); number < lowest) {
      lowest = number;
      ahead = child.name;
    }
    return wants_first || ahead.empty();
  });
  return ahead;
}

bool HolderChecks::may_list(std::string_view lock) {
  children_ += tree_.find(lock).value_or(tree::ZnodeView{}).stat.num_children;
  return children_ <= children_max;
}

std::expected<void, HolderChecks::Reason> HolderChecks::check_key(std::string_view path) {
  if (!is_lock_key(path) || !tree_.find(path)) {
    return {};
  }
  if (!may_list(tree::parent_of(path))) {
    return std::unexpected(Reason::too_large);
  }
  if (!contender_ahead(tree_, path, /*wants_first=*/false).empty()) {
    return std::unexpected(Reason::not_holder);
  }
  return {};
}

// Replicas list children in different orders, so it takes the lowest of the session's keys and not the first.
std::expected<std::string, HolderChecks::Reason> HolderChecks::held_key(SessionId session, std::string_view lock) {
  if (!may_list(lock)) {
    return std::unexpected(Reason::too_large);
  }
  const std::string prefix = key_prefix_of(session);
  std::pair<std::int64_t, std::string> lowest{INT64_MAX, ""};
  tree_.for_each_child_after(lock, "", [&](const tree::ChildView& child) {
    if (child.name.starts_with(prefix)) {
      std::pair place{wire::sequence_number(child.name).value_or(0), child_path(lock, child.name)};
      if (place < lowest && is_lock_key(place.second) &&
          tree_.find(place.second).value_or(tree::ZnodeView{}).stat.ephemeral_owner == raw(session)) {
        lowest = std::move(place);
      }
    }
    return true;
  });
  if (lowest.second.empty() || !contender_ahead(tree_, lowest.second, /*wants_first=*/false).empty()) {
    return std::unexpected(Reason::not_holder);
  }
  return std::move(lowest.second);
}

}  // namespace quorate::replica
