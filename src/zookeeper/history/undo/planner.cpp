#include "zookeeper/history/undo/planner.hpp"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include "zookeeper/tree/common/path.hpp"

namespace quorate::history {
namespace {

using Image = zk::ZnodeImage;
using NameAndValue = std::pair<std::string_view, std::string_view>;

// Whether hidden data or password hashes keep the caller from replacing `present` by `target`.
bool is_withheld(const Image* present, const Image* target) {
  if ((present != nullptr && !present->has_data) || (target != nullptr && !target->has_data)) {
    return true;
  }
  return target != nullptr && has_hidden_hash(target->acl) &&
         (present == nullptr || present->acl != target->acl || has_other_kind(*present, *target));
}

// A running client creates missing parents on demand. Such an empty znode holds nothing that an undo could lose.
bool is_parent_on_demand(const Image& image) {
  return image.data.empty() && image.version == 0 && image.wide_counter() > 0;
}

// Whether the selected changes have deleted `from` and created `to`, and the two subtrees have the same names, data,
// ACLs and kinds.
bool is_proven_move(const NetChanges& changes, std::string_view from, std::string_view to) {
  const auto images_within = [&changes](std::string_view top, bool (*fits)(const NetChange&)) {
    std::vector<std::pair<std::string_view, const Image*>> images;
    for (auto at = changes.paths().find(top); at != changes.paths().end() && is_within(at->first, top); ++at) {
      if (const NetChange& net = at->second; fits(net)) {
        images.emplace_back(std::string_view(at->first).substr(top.size()), net.before ? &*net.before : net.left());
      }
    }
    return images;
  };
  const auto is_equal = [](const auto& one, const auto& other) {
    return one.first == other.first && one.second->has_data && other.second->has_data &&
           !differs(one.second, other.second);
  };
  const auto originals = images_within(from, is_net_delete);
  return !originals.empty() && originals.front().first.empty() &&
         std::ranges::equal(originals, images_within(to, is_net_create), is_equal);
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
    is_move_proven_ = !options.moved_to.empty() && is_proven_move(changes, options.path, options.moved_to);
    std::ranges::for_each(nodes_, [this](const Node& node) { compare_with_present(node); });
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
  static constexpr std::string_view replaced = "it was created again, and only deletes are undone";

  [[nodiscard]] bool is_forced() const { return options_.on_conflict == OnConflict::force; }
  [[nodiscard]] bool is_at_other_end(const Node& node) const {
    return !options_.moved_to.empty() && is_within(node.path, options_.moved_to);
  }
  [[nodiscard]] bool is_outside(const Node& node) const {
    return !is_within(node.path, options_.path) && !is_at_other_end(node);
  }

  void compare_with_present(const Node& node) {
    const NetChange& net = *node.net;
    const Image* left = net.left();
    if (!net.is_selected || is_ephemeral_image(left) || is_ephemeral_image(node.present) || net.is_reaped) {
      return;
    }
    const bool is_only_parent = left == nullptr && node.present != nullptr && is_parent_on_demand(*node.present);
    is_disturbed_ = is_disturbed_ ||
                    (differs(left, node.present) && !is_only_parent && net.contested_zxid > options_.deletes_through);
    if (is_net_create(net) && node.present != nullptr) {
      surviving_.emplace(tree::name_of(node.path), left->data);
      surviving_values_.insert(left->data);
    } else if (is_net_create(net)) {
      vanished_.emplace(tree::name_of(node.path), left->data);
      vanished_values_.insert(left->data);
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
    } else if (is_at_other_end(node) && !(is_move_proven_ && is_net_create(net))) {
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
    } else if (is_wanted && net.is_contested && net.contested_zxid <= options_.deletes_through && !is_forced()) {
      keep(node, replaced);
    } else if (is_wanted && !is_as_left(node)) {
      add_conflict(node, "another session has changed it since, or a later request has");
    } else if (is_wanted && net.returned_zxid > net.last_zxid && net.left() != nullptr &&
               has_other_data(*node.present, *node.target)) {
      add_conflict(node, repeated_conflict);  // A job's state may have been set back, and the job finished since.
    }
  }

  // Whether the znode is unmodified since the changes being undone. Newer data is ignored if only the ACL is restored.
  // A newer ACL is never ignored, because it might expose the restored data.
  [[nodiscard]] bool is_as_left(const Node& node) const {
    const Image* left = node.net->left();
    if (left == nullptr) {
      const Image& present = *node.present;
      return options_.deletes_through == 0 && node.target != nullptr && is_parent_on_demand(present) &&
             (present.acl == node.target->acl || present.acl == zk::Acl{zk::AclEntry{}});
    }
    const bool restores_only_acl = !node.must_go() && !has_other_data(*node.present, *node.target);
    return restores_only_acl ? left->acl == node.present->acl : !differs(left, node.present);
  }

  // Whether the scope has created something like this znode, which a client has deleted since. That may be a job that
  // was moved and then finished, and must not return unasked.
  [[nodiscard]] bool may_be_finished(const Node& node) const {
    const NameAndValue own(tree::name_of(node.path), node.target->data);
    const auto namesake = vanished_.lower_bound({own.first, ""});
    const bool is_alike =
        (namesake != vanished_.end() && namesake->first == own.first) || vanished_values_.contains(own.second);
    // A parent may have been renamed.
    const bool has_survived = node.is_needed ? surviving_values_.contains(own.second) : surviving_.contains(own);
    return vanished_.contains(own) || (is_alike && !has_survived);
  }

  // Whether the deleted znode has been back, and a client has deleted it again. It may be a job that is finished now.
  // Clients create empty parents on demand, and any child of one has a conflict of its own.
  [[nodiscard]] bool has_come_and_gone(const Node& node) const {
    const NetChange& net = *node.net;
    const bool has_returned = net.returned_zxid > (options_.is_open_ended ? 0 : net.last_zxid);
    const bool is_parent = node.is_needed && node.target->data.empty();
    return has_returned && !net.is_reaped && !is_parent;
  }

  // Checks for conflicts before a missing znode is created again.
  void check_absent(Node& node) const {
    const NetChange& net = *node.net;
    const Image* successor = net.is_contested && !is_ephemeral_image(net.deleted.get()) ? net.deleted.get() : nullptr;
    // Clients create empty parents on demand, so the delete of one says nothing about the znode.
    const bool had_successor = successor != nullptr && !(node.is_needed && successor->data.empty());
    const bool is_gone = net.left() != nullptr || (had_successor && is_disturbed_);
    if (is_gone && !net.is_reaped) {
      add_conflict(node, "a client has deleted it since");
    } else if (has_come_and_gone(node)) {
      add_conflict(node, repeated_conflict);
    } else if (!is_gone && may_be_finished(node)) {
      add_conflict(node, "a client has deleted a znode that may have taken its place");
    } else if (is_gone && !node.is_needed && !is_forced()) {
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
    if (const auto kept = options_.kept.find(node.path);
        kept != options_.kept.end() && node.present != nullptr && node.target != node.present) {
      keep(node, kept->second);
      node.conflict = kept->second == only_copy_conflict ? kept->second : node.conflict;
    }
    if (node.parent == nullptr || !node.stays) {
      return;
    }
    node.parent->stays = true;
    if (is_move_proven_ && is_at_other_end(node) && !node.net->is_selected && node.parent->net->is_selected &&
        !is_ephemeral_image(node.present)) {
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
      parent.has_sequential_child = parent.has_sequential_child || looks_sequential(node.path, parent.counter);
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
    if (!node.reason.empty() && node.reason != reaped && node.reason != was_ephemeral && node.reason != replaced) {
      plan_.is_partial = true;
      if (node.net->before) {
        plan_.unrestored.push_back(node.path);
      }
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
  bool is_move_proven_ = false;
  // Some znode is not as the scope has left it. If all are, as after the undo of the newer entries, then another
  // znode that has had the same path in between is no conflict.
  bool is_disturbed_ = false;
  // The znodes that the scope has created: those that still exist, and those that clients have deleted since.
  std::set<NameAndValue> surviving_;
  std::set<std::string_view> surviving_values_;
  std::set<NameAndValue> vanished_;
  std::set<std::string_view> vanished_values_;
  UndoPlan plan_;
};

}  // namespace

UndoPlan plan_undo(const NetChanges& changes, const PlanOptions& options) {
  return UndoPlanner(changes, options).plan();
}

}  // namespace quorate::history
