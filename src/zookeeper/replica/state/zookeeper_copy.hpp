#pragma once

// ZooKeeperCopy applies the steps of a live migration for the StateMachine. It builds the tree from ZooKeeper's
// snapshot, applies ZooKeeper's transactions, maintains ZooKeeper's digest, and decides whether this cluster may take
// over from ZooKeeper.
//
// The payloads come from ZooKeeper and are not trusted. If a payload cannot be decoded or applied, copying stops and
// the error is stored in state().fault, identically on every replica. A switchover attempt ends exactly once, with
// either an abort or a take-over (M-306, M-307).

#include <cstdint>
#include <optional>
#include <string_view>

#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/migration/step.hpp"
#include "zookeeper/wire/migration/transaction.hpp"

namespace quorate::replica {

class ZooKeeperCopy {
 public:
  // What the StateMachine has to do after a step.
  struct Effect {
    std::optional<tree::Tree> new_tree = {};  // A tree that replaces the current one.
    std::optional<Zxid> own_zxid = {};        // The mirroring ends, and the cluster continues with this zxid.
    std::int64_t work = 0;                    // How many znodes and sessions the step has changed.
  };

  explicit ZooKeeperCopy(tree::Tree& tree) : tree_(tree) {}

  // Whether the tree has no user znodes, sessions or access rules, so that a migration may replace it.
  [[nodiscard]] static bool is_unused(const tree::Tree& tree);

  void load(const wire::MigrationState& state) { state_ = state; }
  [[nodiscard]] const wire::MigrationState& state() const { return state_; }
  // Applies a step that `leader` proposed at `time`. A step that is not valid in the current phase has no effect.
  [[nodiscard]] Effect apply(const wire::MigrationStep& step, NodeId leader, WallTime time);

 private:
  [[nodiscard]] std::optional<tree::Tree> reset(const wire::MigrationStep& step, WallTime time);
  void load_items(ByteView items);
  void apply_transactions(ByteView transactions);
  void apply_transaction(ByteView transaction);
  tree::Status apply_change(const wire::TransactionHeader& header, const wire::TransactionChange& change);
  tree::Status open_session(std::int64_t id, std::int32_t timeout_ms);
  void close_session(std::int64_t id);
  void compare_digest(std::uint64_t expected);
  void abort(std::string_view reason);
  [[nodiscard]] std::optional<Zxid> take_over(const wire::MigrationStep& step, WallTime time);
  // Runs `change`, and updates the digest for the znode and, if asked, for its parent.
  template <class Change>
  tree::Status with_digest(std::string_view path, bool changes_parent, Change change);
  void add_to_digest(std::string_view path, bool is_added);
  void survey(std::string_view path, ByteView data, tree::AclView acl, std::int64_t owner);

  tree::Tree& tree_;
  wire::MigrationState state_;
  NodeId leader_{};  // The leader that proposed the step that is being applied.
  std::int64_t work_ = 0;
};

}  // namespace quorate::replica
