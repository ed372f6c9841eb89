#include "zookeeper/replica/front/keeper/read_cost.hpp"

#include <cstdint>
#include <deque>
#include <string>

#include "zookeeper/replica/common/read_answers.hpp"

namespace quorate::replica {
namespace {

// The fixed cost of a reply: its header and the multi's end marker.
constexpr std::size_t reply_cost_bytes = 64;
// The fixed cost of each result: its multi header, a Stat and some count fields.
constexpr std::size_t result_cost_bytes = 96;
// The fixed cost of examining a child. It includes the length fields of the child's name and data, but not their bytes.
constexpr std::size_t child_cost_bytes = 16;
constexpr std::size_t listed_stat_bytes = 68;

std::size_t cost_of_list(const KeeperTree& view, const wire::ReadOperation& list, const tree::ZnodeView& znode,
                         std::size_t limit) {
  if (!reveals_children(list) && !view.is_extended_root(list.path)) {
    return static_cast<std::size_t>(znode.stat.num_children) * child_cost_bytes + znode.child_name_bytes;
  }
  std::size_t cost = 0;
  view.visit_children(list.path, [&](std::string_view name, const tree::ZnodeView& child) {
    cost += child_cost_bytes;
    if (passes_filter(list.filter, child.stat)) {
      cost += name.size() + (list.with_stats ? listed_stat_bytes : 0) + (list.with_data ? child.data.size() : 0);
    }
    return cost <= limit;
  });
  return cost;
}

std::size_t cost_of_read(const KeeperTree& view, tree::CredentialsView credentials,
                         const wire::ReadOperation& operation, std::size_t limit) {
  const auto znode = operation.opcode == wire::Opcode::exists ? std::nullopt : view.find(operation.path);
  if (!znode || !may_use(view.stored(), credentials, operation.path, znode->acl, tree::permission::read)) {
    return 0;
  }
  if (operation.opcode == wire::Opcode::get_data) {
    return znode->data.size();
  }
  if (operation.opcode != wire::Opcode::list_recursive) {
    return cost_of_list(view, operation, *znode, limit);
  }
  std::size_t cost = 0;
  visit_descendants(view, credentials, operation, [&](const Descendant& found) {
    cost += child_cost_bytes + (found.is_readable ? found.parent.size() + 1 + found.name.size() : 0);
    return cost <= limit;
  });
  return cost;
}

}  // namespace

std::size_t cost_of_reads(const KeeperTree& view, tree::CredentialsView credentials,
                          std::span<const wire::ReadOperation> operations, std::size_t limit) {
  std::size_t cost = reply_cost_bytes + operations.size() * result_cost_bytes;
  for (wire::ReadOperation operation : operations) {
    if (cost > limit) {
      break;
    }
    operation.path = named(operation.path);
    cost += cost_of_read(view, credentials, operation, limit - cost);
  }
  return cost;
}

bool reveals_children(const wire::ReadOperation& list) {
  return list.opcode == wire::Opcode::list_with_data || list.filter != wire::ListFilter::all;
}

bool passes_filter(wire::ListFilter filter, const tree::Stat& stat) {
  return filter == wire::ListFilter::all || (filter == wire::ListFilter::ephemeral) == (stat.ephemeral_owner != 0);
}

void visit_descendants(const KeeperTree& view, tree::CredentialsView credentials, const wire::ReadOperation& list,
                       const std::function<bool(const Descendant&)>& visit) {
  std::uint32_t count = 0;
  // A deque, so that appending keeps the view of the front element valid.
  std::deque<std::string> parents{std::string(list.path)};
  for (bool goes_on = list.limit > 0; goes_on && !parents.empty(); parents.pop_front()) {
    const std::string_view path = parents.front();
    const std::string_view parent = path == "/" ? std::string_view() : path;
    view.visit_children(path, [&](std::string_view name, const tree::ZnodeView& child) {
      const bool is_readable = may_read_child(view.stored(), credentials, path, name, child.acl);
      count += is_readable ? 1U : 0U;
      goes_on = visit({.parent = parent, .name = name, .is_readable = is_readable}) && count < list.limit;
      if (goes_on && is_readable && child.stat.num_children > 0) {
        std::string& below = parents.emplace_back();
        below.reserve(parent.size() + 1 + name.size());
        below.append(parent).append("/").append(name);
      }
      return goes_on;
    });
  }
}

}  // namespace quorate::replica
