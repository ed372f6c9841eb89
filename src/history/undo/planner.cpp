#include "history/undo/planner.hpp"

#include <algorithm>
#include <ranges>
#include <string>

#include "history/undo/moves.hpp"
#include "tree/common/path.hpp"

namespace quorate::history {
namespace {

using Image = zk::ZnodeImage;

// Whether hidden data or password hashes keep the caller from replacing `present` by `target`.
bool is_withheld(const Image* present, const Image* target) {
  if ((present != nullptr && !present->has_data) || (target != nullptr && !target->has_data)) {
    return true;
  }
  return target != nullptr && has_hidden_hash(target->acl) &&
         (present == nullptr || present->acl != target->acl || has_other_kind(*present, *target));
}

// Decides what to do with each changed path. The changes alone are enough to plan deletes: a znode to delete was
// created after the undo's target zxid, so all of its descendants were too, and appear among the changed paths.
class UndoPlanner {
 public:
  UndoPlanner(const NetChanges& changes, const PlanOptions& options) : options_(options) {
    std::vector<std::size_t> above;  // The indexes in `nodes_` of the current path's ancestors.
    nodes_.reserve(changes.paths().size());
    for (const auto& [path, net] : changes.paths()) {
      while (!above.empty() && !is_within(path, nodes_[above.back()].path)) {
        above.pop_back();
      }
      const bool has_parent = !above.empty() && nodes_[above.back()].path == tree::parent_of(path);
      nodes_.push_back({.path = path,
                        .net = &net,
                        .parent = has_parent ? &nodes_[above.back()] : nullptr,
                        .present = address_of(net.after)});
      above.push_back(nodes_.size() - 1);
    }
    if (options.moved_to.empty()) {
      std::ranges::for_each(find_moves(changes), [this](const ProvenMove& move) { pair_up(move); });
    } else if (is_proven_move(changes, options.path, options.moved_to)) {
      pair_up({.from = options.path, .to = options.moved_to});
    }
    for (const Node& node : nodes_) {
      if (node.path == options.path) {
        is_path_absent_as_left_ = is_net_delete(*node.net) && node.present == nullptr && !node.net->is_reaped;
      }
      if (is_net_create(*node.net) && node.original == nullptr && node.present == nullptr && !node.net->is_reaped) {
        vanished_names_.insert(tree::name_of(node.path));
        vanished_values_.insert(node.net->left()->data);
      }
    }
    vanished_values_.erase("");
  }

  UndoPlan plan() {
    for (Node& node : std::views::reverse(nodes_)) {
      choose_target(node);
      provide_for_children(node);
    }
    for (Node& node : nodes_) {
      const Node* parent = node.parent;
      if (node.is_created() && parent != nullptr && (parent->target == nullptr || is_ephemeral_image(parent->target))) {
        keep(node, "its parent is ephemeral or is not restored");
      }
    }
    for (Node& node : std::views::reverse(nodes_)) {
      check_removal(node);
    }
    for (Node& node : nodes_) {
      decide(node);
      report(node);
    }
    std::ranges::reverse(plan_.removals);
    return std::move(plan_);
  }

 private:
  struct Node {
    std::string_view path{};
    const NetChange* net = nullptr;
    Node* parent = nullptr;  // The parent's Node, or null if the parent is not among the changed paths.
    const Image* present = nullptr;
    const Image* target = nullptr;
    // In a proven move, `copy` links the source znode to its copy, and `original` links back.
    const Node* copy = nullptr;
    const Node* original = nullptr;
    std::string_view reason{};  // Why the znode is not restored.
    std::string_view conflict{};
    bool is_needed = false;  // The znode must exist, because one of its children is restored.
    // The servers deleted this container or TTL znode, and it is re-created only as the parent of a restored znode.
    bool is_ancestor = false;
    bool stays = false;            // The znode, or one of its descendants, exists and must not be deleted.
    bool is_removed = false;       // The plan deletes the znode, and may then create it again.
    std::size_t write = no_write;  // The znode's index in `plan_.writes`.

    [[nodiscard]] bool is_created() const { return present == nullptr && target != nullptr; }
    [[nodiscard]] bool must_go() const {
      return present != nullptr && (target == nullptr || has_other_kind(*present, *target));
    }
  };
  static constexpr std::size_t no_write = SIZE_MAX;
  static constexpr std::string_view reaped = "the servers have deleted it as an empty container or after its TTL";
  static constexpr std::string_view was_ephemeral = "it was ephemeral";

  [[nodiscard]] bool is_forced() const { return options_.on_conflict == OnConflict::force; }
  [[nodiscard]] bool is_at_other_end(const Node& node) const {
    return !options_.moved_to.empty() && is_within(node.path, options_.moved_to);
  }
  [[nodiscard]] bool is_outside(const Node& node) const {
    return !is_within(node.path, options_.path) && !is_at_other_end(node);
  }

  void pair_up(const ProvenMove& move) {
    const auto find = [this](std::string_view path) {
      return std::ranges::lower_bound(nodes_, path, PathOrder(), &Node::path);
    };
    for (auto node = find(move.from); node != nodes_.end() && is_within(node->path, move.from); ++node) {
      if (is_net_delete(*node->net)) {
        Node& copy = *find(rebased(node->path, move.from, move.to));
        node->copy = &copy;
        copy.original = &*node;
      }
    }
  }

  static void keep(Node& node, std::string_view reason) {
    node.target = node.present;
    node.stays = node.present != nullptr;
    node.reason = reason;
  }
  void withhold(Node& node) {
    keep(node, "an ACL hides its data or a password hash from you");
    plan_.withheld = node.path;
  }
  void add_conflict(Node& node, std::string_view reason) const {
    node.conflict = reason;
    if (!is_forced() || is_outside(node)) {
      keep(node, reason);
    }
  }

  // Returns the state to restore, which is normally the old znode. If the changes being undone did not touch the data,
  // the present data is kept. The same goes for the ACL.
  const Image* reverted(const Node& node) {
    const NetChange& net = *node.net;
    const Image* left = net.left();
    if (!net.before || left == nullptr || node.present == nullptr || !net.is_contested ||
        !differs(left, node.present)) {
      return address_of(net.before);
    }
    const auto merged = std::make_shared<Image>(*net.before);
    if (merged->has_data && !has_other_data(*merged, *left)) {
      copy_data(*node.present, *merged);
    }
    if (merged->acl == left->acl) {
      copy_acl(*node.present, *merged);
    }
    return plan_.merged.emplace_back(merged).get();
  }

  void choose_target(Node& node) {
    const NetChange& net = *node.net;
    const bool is_readable = !net.before || net.before->has_data;
    if (!net.is_selected || (net.is_contested && is_readable && !differs(address_of(net.before), net.left()))) {
      keep(node, "");
      return;
    }
    node.target = reverted(node);
    const bool is_wanted = differs(node.target, node.present);
    if (!options_.server_path.empty() && is_within(node.path, options_.server_path)) {
      keep(node, is_wanted ? "it belongs to the servers" : "");
    } else if (is_ephemeral_image(node.present)) {
      keep(node, is_wanted ? "it is ephemeral" : "");
    } else if (is_at_other_end(node) && node.original == nullptr) {
      keep(node, is_wanted ? "its subtree is not an equal copy of the deleted one" : "");
    } else if (is_ephemeral_image(node.target) && (node.present == nullptr || net.is_contested || net.is_uncertain)) {
      keep(node, was_ephemeral);
    } else if (is_withheld(node.present, node.target)) {
      withhold(node);
    } else if (is_ephemeral_image(node.target)) {
      node.target = nullptr;
      node.reason = was_ephemeral;
    } else if (is_wanted && net.is_uncertain) {
      add_conflict(node, is_at_other_end(node) ? "another session may have written this copy"
                                               : "an ACL hides whether this session has changed it");
    } else if (node.is_created()) {
      check_absent(node);
    } else if (is_wanted && !is_as_left(node)) {
      add_conflict(node, "another session has changed it since, or a later request has");
    }
  }

  // Whether the znode is unmodified since the changes being undone. Newer data is ignored if only the ACL is restored.
  // A newer ACL is never ignored, because it might expose the restored data.
  [[nodiscard]] static bool is_as_left(const Node& node) {
    const Image* left = node.net->left();
    if (left == nullptr) {
      return false;
    }
    const bool restores_only_acl = !node.must_go() && !has_other_data(*node.present, *node.target);
    return restores_only_acl ? left->acl == node.present->acl : !differs(left, node.present);
  }

  // Checks for conflicts before a missing znode is re-created. There is a conflict if, after the changes being undone,
  // a client deleted one of these: the znode itself, a newer znode at the same path, or the copy that a move made.
  void check_absent(Node& node) const {
    const NetChange& net = *node.net;
    const Node* copy = node.copy;
    const bool is_copy_gone = copy != nullptr && copy->present == nullptr;
    const Image* successor = net.is_contested && !is_ephemeral_image(net.deleted.get()) ? net.deleted.get() : nullptr;
    const std::int64_t returned_zxid =
        std::max(net.restored_zxid, successor == nullptr || is_path_absent_as_left_ ? 0 : successor->czxid);
    const bool is_moved_again = copy != nullptr && !is_copy_gone && copy->present->czxid > returned_zxid;
    // Clients create empty parents on demand. If the znode reappeared only as such a parent, its later deletion is no
    // conflict.
    const bool is_mere_parent =
        node.is_needed &&
        (node.target->data.empty() || (net.restored_zxid == 0 && successor != nullptr && successor->data.empty()));
    const bool is_gone = net.left() != nullptr || (returned_zxid != 0 && !is_moved_again && !is_mere_parent);
    if (is_gone && !net.is_reaped) {
      add_conflict(node, "a client has deleted it since");
    } else if (!is_gone && is_copy_gone && !copy->net->is_reaped) {
      add_conflict(node, "a client has deleted it at its new place");
    } else if (!is_gone && copy == nullptr &&
               (vanished_names_.contains(tree::name_of(node.path)) || vanished_values_.contains(node.target->data))) {
      add_conflict(node, "a client has deleted a znode that may have taken its place");
    } else if ((is_gone || is_copy_gone) && !node.is_needed && !is_forced()) {
      keep(node, reaped);
    }
  }

  void provide_for_children(Node& node) {
    const Image* last = node.net->deleted.get();
    if (node.is_needed && node.target == nullptr && node.present != nullptr) {
      keep(node, "a znode below it stays");
    } else if (node.is_needed && node.target == nullptr && node.reason.empty() && last != nullptr &&
               !is_ephemeral_image(last)) {
      node.target = last;
      node.is_ancestor = node.net->is_reaped;
      if (is_withheld(nullptr, last)) {
        withhold(node);
      } else if (!node.is_ancestor && (!node.net->is_selected || node.net->is_contested)) {
        add_conflict(node, is_outside(node) ? "a client has deleted this ancestor, which is outside the path"
                                            : "a client has deleted this ancestor");
      }
    }
    if (node.parent != nullptr && node.target != nullptr && !node.stays) {
      node.parent->is_needed = true;
    }
  }

  void check_removal(Node& node) {
    const Node* original = node.original;
    if (node.must_go()) {
      if (original != nullptr && differs(original->target, address_of(original->net->before))) {
        keep(node, "it was moved here, and its original is not restored");
      } else if (!is_at_other_end(node) && options_.has_hidden_deletes && !is_forced()) {
        keep(node, "it may be the only copy of a znode that the history does not show; only a forced undo deletes it");
        plan_.withheld = node.path;
      } else if (options_.above_exclusions.contains(node.path)) {
        keep(node, "history.exclude covers a path below it");
      }
    }
    if (node.parent == nullptr || !node.stays) {
      return;
    }
    node.parent->stays = true;
    if (node.parent->original != nullptr && original == nullptr && !is_ephemeral_image(node.present)) {
      node.conflict = node.reason = "it was added to the moved subtree, and stays there";
    }
  }

  void decide(Node& node) {
    node.is_removed =
        node.present != nullptr && !node.stays && (node.must_go() || (node.parent && node.parent->is_removed));
    if (node.is_removed) {
      plan_.removals.push_back({.path = node.path, .present = node.present});
    } else if (node.must_go() && node.target == nullptr) {
      keep(node, "a znode below it stays");
    } else if (node.must_go()) {
      node.reason = "it keeps its kind, because a znode below it stays";
    }
    if (node.target != nullptr && !is_ephemeral_image(node.target) && (node.is_created() || !is_outside(node))) {
      add_write(node, node.is_removed ? nullptr : node.present);
    }
  }

  void add_write(Node& node, const Image* present) {
    node.write = plan_.writes.size();
    plan_.writes.push_back({.path = node.path,
                            .present = present,
                            .target = node.target,
                            .sets_data = present != nullptr && has_other_data(*present, *node.target),
                            .sets_acl = present != nullptr && present->acl != node.target->acl,
                            .counter = node.target != present ? node.net->highest_counter : 0});
    if (present == nullptr && node.parent != nullptr && node.parent->write != no_write) {
      UndoAction& parent = plan_.writes[node.parent->write];
      parent.counter = node.parent->net->highest_counter;
      ++parent.children_created;
      parent.has_sequential_child = parent.has_sequential_child || looks_sequential(node.path);
    }
  }

  void report(const Node& node) {
    if (!node.conflict.empty()) {
      plan_.conflicts.push_back({node.path, node.conflict});
      const bool stops = options_.on_conflict == OnConflict::stop || (is_forced() && is_outside(node));
      if (stops && plan_.obstacle.path.empty()) {
        plan_.obstacle = plan_.conflicts.back();
      }
    } else if (!node.reason.empty()) {
      plan_.left_alone.push_back({node.path, node.reason});
    }
    if (!node.reason.empty() && node.reason != reaped && node.reason != was_ephemeral) {
      plan_.is_partial = true;
    }
    if (node.is_ancestor && node.is_created()) {
      plan_.ancestors.push_back(node.path);
    }
    if (is_outside(node)) {
      return;
    }
    const NetChange& net = *node.net;
    const Image* result = node.must_go() && !node.is_removed ? node.present : node.target;
    if (net.origin ? *net.origin != content_digest(result) : !node.reason.empty()) {
      const std::string_view cause = net.is_reaped && result == nullptr ? reaped : "it was changed outside the scope";
      plan_.differences.push_back({node.path, node.reason.empty() ? cause : node.reason});
    }
  }

  const PlanOptions& options_;
  // One Node per changed path. The nodes point to each other, so the vector must never reallocate.
  std::vector<Node> nodes_;
  // The names and values of znodes that the changes being undone created, and that clients have since deleted. Copies
  // made by a proven move are left out. The others may still have been the destination of a move, so restoring a znode
  // with the same name or value is reported as a conflict.
  std::set<std::string_view> vanished_names_;
  std::set<std::string_view> vanished_values_;
  // True if the changes being undone deleted `options_.path`, and that path does not exist now. The subtree may have
  // been replaced in between, and the replacement undone. Znodes with different data that existed in between therefore
  // cause no conflict.
  bool is_path_absent_as_left_ = false;
  UndoPlan plan_;
};

}  // namespace

UndoPlan plan_undo(const NetChanges& changes, const PlanOptions& options) {
  return UndoPlanner(changes, options).plan();
}

}  // namespace quorate::history
