#include "history/undo_steps.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "tree/common/path.hpp"

namespace quorate::history {
namespace {

// A multi is applied in one piece, so this bounds the pause for other clients.
constexpr std::size_t undo_operations_max = 5000;
constexpr std::size_t undo_operation_bytes = 64;  // Its header, its fixed fields, and an entry for the scheme auth.

zk::CreateMode create_mode_of(const zk::ZnodeImage& image) {
  if (image.kind == zk::ZnodeKind::container) {
    return zk::CreateMode::container;
  }
  return image.kind == zk::ZnodeKind::ttl ? zk::CreateMode::persistent_ttl : zk::CreateMode::persistent;
}

bool is_readable_by_all(const zk::Acl& acl) {
  return std::ranges::any_of(acl, [](const zk::AclEntry& entry) {
    return entry.scheme == "world" && (entry.permissions & zk::permission::read) != 0;
  });
}

// Packs a plan into requests: first ACLs that protect or allow the writes, then multis, then the remaining ACLs.
class StepPacker {
 public:
  StepPacker(const UndoPlan& plan, const UndoOptions& options) : plan_(plan), options_(options) {}

  std::vector<UndoStep> pack() {
    for (const UndoAction& action : plan_.removals) {
      make_room({.bytes = bytes_of(action), .operations = 1});
      append(zk::Op::remove(std::string(action.path), expected(action.present->version)), bytes_of(action));
      loses_children_.insert(tree::parent_of(action.path));
    }
    sums_.push_back({});
    for (const UndoAction& action : plan_.writes) {
      const std::size_t operations = (is_written(action) ? 1U : 0U) + (may_raise(action) ? 1U : 0U);
      sums_.push_back(
          {sums_.back().bytes + (operations == 0 ? 0 : bytes_of(action)), sums_.back().operations + operations});
    }
    for (std::size_t at = 0; at < plan_.writes.size(); ++at) {
      add_write(at);
    }
    lower_counters();
    std::ranges::move(multis_, std::back_inserter(first_acls_));
    std::ranges::move(last_acls_, std::back_inserter(first_acls_));
    return std::move(first_acls_);
  }

 private:
  struct Size {
    std::size_t bytes = 0;
    std::size_t operations = 0;
  };
  struct Raise {
    const UndoAction* action = nullptr;
    std::size_t multi = 0;
    std::size_t operation = 0;
    bool is_split = false;  // A sequential child is created by a later request.
  };

  [[nodiscard]] std::int32_t expected(std::int32_t version) const {
    return options_.is_forced ? zk::any_version : version;
  }
  [[nodiscard]] static bool is_written(const UndoAction& action) {
    return action.present == nullptr || action.sets_data;
  }
  [[nodiscard]] bool may_raise(const UndoAction& action) const {
    return options_.with_counters &&
           (action.raises_counter() || (action.has_sequential_child && action.counter > action.present_counter()));
  }
  [[nodiscard]] std::size_t bytes_of(const UndoAction& action) const {
    std::size_t bytes =
        (undo_operation_bytes + options_.chroot_bytes + action.path.size()) * (may_raise(action) ? 2 : 1);
    if (action.target != nullptr && is_written(action)) {
      bytes += action.target->data.size();
      for (const zk::AclEntry& entry : action.target->acl) {
        bytes += 3 * sizeof(std::int32_t) + entry.scheme.size() + entry.id.size();
      }
    }
    return bytes;
  }
  [[nodiscard]] bool fits(const Size& size) const {
    return size.bytes + undo_operation_bytes <= options_.request_bytes_max && size.operations <= undo_operations_max;
  }

  void make_room(const Size& more) {
    if (multis_.empty() ||
        (used_.operations > 0 && !fits({used_.bytes + more.bytes, used_.operations + more.operations}))) {
      multis_.emplace_back();
      used_ = {};
    }
  }
  void append(zk::Op operation, std::size_t bytes) {
    multis_.back().operations.push_back(std::move(operation));
    used_.bytes += bytes;
    ++used_.operations;
  }

  // A znode with sequential children goes into one request with its subtree, if that fits.
  [[nodiscard]] Size size_to_keep_together(std::size_t at) const {
    const auto up_to = [&](std::size_t end) {
      return Size{sums_[end].bytes - sums_[at].bytes, sums_[end].operations - sums_[at].operations};
    };
    const UndoAction& top = plan_.writes[at];
    if (!top.has_sequential_child) {
      return up_to(at + 1);
    }
    const auto end = std::partition_point(plan_.writes.begin() + static_cast<std::ptrdiff_t>(at), plan_.writes.end(),
                                          [&top](const UndoAction& each) { return is_within(each.path, top.path); });
    const Size whole = up_to(static_cast<std::size_t>(end - plan_.writes.begin()));
    return fits(whole) ? whole : up_to(at + 1);
  }

  void add_write(std::size_t at) {
    const UndoAction& action = plan_.writes[at];
    const zk::ZnodeImage& target = *action.target;
    const std::string path(action.path);
    zk::Acl acl = arrange_acl(action);
    if (!is_written(action) && !may_raise(action)) {
      return;
    }
    make_room(size_to_keep_together(at));
    if (action.present == nullptr) {
      const zk::CreateOptions how{.mode = create_mode_of(target),
                                  .acl = std::move(acl),
                                  .ttl = zk::Duration(target.ttl_ms),
                                  .null_data = target.is_null};
      append(zk::Op::create(path, target.data, how), bytes_of(action));
      if (const auto parent = raises_.find(tree::parent_of(path)); parent != raises_.end() && looks_sequential(path)) {
        parent->second.is_split = parent->second.multi != multis_.size() - 1;
      }
    } else if (action.sets_data) {
      append(zk::Op::set(path, target.data, expected(action.present->version)), bytes_of(action));
      multis_.back().operations.back().options.null_data = target.is_null;
    }
    if (may_raise(action)) {
      raises_[action.path] = {&action, multis_.size() - 1, multis_.back().operations.size()};
      append(zk::Op::raise_counter(path, action.counter), is_written(action) ? 0 : bytes_of(action));
    }
  }

  // Queues the setACL requests of a znode, and returns the ACL that it has while the multis run. Restored data is never
  // open to more readers than it was.
  zk::Acl arrange_acl(const UndoAction& action) {
    const zk::ZnodeImage& target = *action.target;
    if (action.present != nullptr && !action.sets_acl) {
      return target.acl;
    }
    const std::int32_t needed = (action.sets_data ? zk::permission::write : 0) |
                                (action.children_created > 0 ? zk::permission::create : 0) |
                                (loses_children_.contains(action.path) ? zk::permission::remove : 0) |
                                (may_raise(action) ? zk::permission::admin : 0);
    UndoStep last{.path = std::string(action.path), .acl = target.acl};
    if (action.present != nullptr && (action.present->granted & needed) == needed &&
        (!action.sets_data || is_readable_by_all(target.acl))) {
      last.aversion = expected(action.present->aversion);
      last_acls_.push_back(std::move(last));
      return action.present->acl;
    }
    zk::Acl first = target.acl;
    if ((target.granted & needed) != needed) {
      first.push_back({.permissions = zk::permission::all, .scheme = "auth", .id = ""});
      last.aversion = expected(action.present == nullptr ? 0 : action.present->aversion + 1);
      last_acls_.push_back(last);
    }
    if (action.present != nullptr) {
      first_acls_.push_back({.path = last.path, .acl = first, .aversion = expected(action.present->aversion)});
    }
    return first;
  }

  // Each restored child adds one to its parent's counter, so starting that much lower ends at the old value. If other
  // clients could create sequential znodes in between, they would take the numbers of children that are still to come.
  // Then the counter starts at the old value, and ends higher.
  void lower_counters() {
    for (const auto& [path, raise] : raises_) {
      std::int32_t& counter = multis_[raise.multi].operations[raise.operation].counter;
      counter -= raise.is_split ? 0 : raise.action->children_created;
      counter = counter > raise.action->present_counter() ? counter : 0;
    }
    for (UndoStep& multi : multis_) {
      std::erase_if(multi.operations,
                    [](const zk::Op& each) { return each.kind == zk::Op::Kind::raise_counter && each.counter == 0; });
    }
    std::erase_if(multis_, [](const UndoStep& multi) { return multi.operations.empty(); });
  }

  const UndoPlan& plan_;
  const UndoOptions& options_;
  std::vector<Size> sums_;  // Of the writes before each position.
  std::set<std::string_view> loses_children_;
  std::map<std::string_view, Raise> raises_;
  std::vector<UndoStep> first_acls_;
  std::vector<UndoStep> multis_;
  std::vector<UndoStep> last_acls_;
  Size used_;  // Of the last multi.
};

}  // namespace

std::vector<UndoStep> undo_steps(const UndoPlan& plan, const UndoOptions& options) {
  return StepPacker(plan, options).pack();
}

bool raises_counters(const std::vector<UndoStep>& steps) {
  return std::ranges::any_of(steps, [](const UndoStep& step) {
    return std::ranges::find(step.operations, zk::Op::Kind::raise_counter, &zk::Op::kind) != step.operations.end();
  });
}

}  // namespace quorate::history
