#pragma once

#include <cstddef>
#include <optional>
#include <utility>

#include "zookeeper/subtree/import.hpp"
#include "zookeeper/subtree/quota_move.hpp"
#include "zookeeper/subtree/source.hpp"
#include "zookeeper/subtree/source_remover.hpp"

namespace quorate::subtree {

// Moves a subtree and its quotas (U-402 to U-404). It uses a single transaction if that fits into one request.
// Otherwise it copies first, and then deletes in batches. It never deletes a znode that differs from its copy.
class Move : Machine<void> {
 public:
  // The most znodes to move in a single multi. The limit exists because other clients wait while a multi is applied.
  static constexpr std::size_t atomic_znodes_max = 2500;

  Move(Context& context, CopyOptions options) : Machine(context), options_(std::move(options)) {}

  // Runs the move. Fails with any error of Source, Import or SourceRemover. After a failure, state() says what is left.
  void start(zk::Callback<void> done);

  [[nodiscard]] const MoveState& state() const { return state_; }
  // These are valid after the move has succeeded.
  [[nodiscard]] bool is_atomic() const { return is_atomic_; }
  [[nodiscard]] std::size_t requests() const;
  [[nodiscard]] std::size_t deleted_by_others() const { return remover_->deleted_by_others().size(); }
  [[nodiscard]] bool keeps_counters() const { return import_->keeps_counters(); }

 private:
  void read_source();
  void choose_way();
  [[nodiscard]] bool fits_into_one_request() const;
  void enter(MoveState::Stage stage);
  void move_atomically();
  void on_moved_atomically(zk::Result<void> moved);
  void delete_after_copy();
  void move_quotas();

  const CopyOptions options_;
  MoveState state_;
  int attempts_ = 0;
  bool is_atomic_ = false;
  std::optional<Source> source_;
  std::optional<Import> import_;
  std::optional<SourceRemover> remover_;
  std::optional<QuotaMove> quotas_;
};

}  // namespace quorate::subtree
