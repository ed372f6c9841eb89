#include "zookeeper/subtree/move.hpp"

#include <ranges>
#include <span>
#include <string>

#include "zookeeper/subtree/copy.hpp"

namespace quorate::subtree {

void Move::start(zk::Callback<void> done) {
  done_ = std::move(done);
  read_source();
}

// Reads the source and runs all checks.
void Move::read_source() {
  source_.emplace(context_, options_, /*is_move=*/true);
  source_->read(then([this] {
    if (zk::Result<void> upgraded = context_.check_upgraded(); !upgraded) {
      finish(std::move(upgraded));
      return;
    }
    state_.znodes = source_->znodes().size();
    check_may_delete(context_, source_->znodes(), then([this] {
                       import_.emplace(context_, source_->take_copies(), options_.import);
                       import_->prepare(then([this] { choose_way(); }));
                     }));
  }));
}

void Move::choose_way() {
  const Destination& destination = import_->destination();
  const std::span<const PlannedZnode> writes = destination.plan().writes;
  state_.first_parent = destination.missing_parents() > 0 ? writes.front().path : "";
  remover_.emplace(context_, source_->znodes(), writes.subspan(destination.missing_parents()), !options_.with_acls,
                   state_);
  is_atomic_ = fits_into_one_request();
  if (options_.import.is_dry_run) {
    finish({});
    return;
  }
  if (attempts_++ == 0) {
    warn_of_unknown_kinds(context_);
    if (!context_.has_guards()) {
      context_.host().warn(
          "a new ACL, or a znode that is created again, is lost if that happens just before the znode is deleted. "
          "Only Quorate can check that in a transaction. Stop the clients that write here");
    }
  }
  if (!is_atomic_) {
    enter(MoveState::Stage::copying);
    import_->write([this](zk::Result<void> copied) {
      if (!copied && !import_->has_written()) {
        enter(MoveState::Stage::untouched);
      }
      if (copied) {
        delete_after_copy();
      } else {
        finish(std::move(copied));
      }
    });
  } else if (context_.has_guards()) {
    move_atomically();
  } else {
    remover_->check_unchanged([this](zk::Result<void> same) {
      if (same) {
        move_atomically();
      } else {
        on_moved_atomically(std::move(same));
      }
    });
  }
}

bool Move::fits_into_one_request() const {
  const StepWriter& writer = import_->writer();
  if (writer.steps().size() != 1 || state_.znodes > atomic_znodes_max) {
    return false;
  }
  const bool is_guarded = context_.has_guards();
  // request_bytes_of() may have measured a single create outside a multi, so add the overhead of a multi.
  std::size_t bytes = request_bytes_of(writer.steps().front(), writer.options()) + empty_multi_bytes + 1;
  for (const Source::Znode& znode : source_->znodes()) {
    const std::size_t path_bytes = context_.chroot_bytes() + znode.path.size();
    bytes += small_operation_bytes + path_bytes + (is_guarded ? guard_bytes + path_bytes : 0);
  }
  return bytes <= writer.options().request_bytes_max;
}

std::size_t Move::requests() const {
  const StepWriter& writer = import_->writer();
  return is_atomic_ ? 1 : writer.steps().size() + remover_->requests(writer.options().request_bytes_max);
}

void Move::enter(MoveState::Stage stage) {
  state_.stage = stage;
  context_.host().on_move(state_);
}

void Move::move_atomically() {
  Transaction transaction = transaction_of(import_->writer().steps().front(), import_->writer().options());
  for (const Source::Znode& znode : std::views::reverse(source_->znodes())) {
    if (context_.has_guards()) {
      transaction.guards.push_back(guard_of(znode.path, znode.stat));
    }
    transaction.operations.push_back(zk::Op::remove(znode.path, znode.stat.version));
  }
  enter(MoveState::Stage::unconfirmed);
  send_transaction(context_, transaction, [this](zk::Result<void> moved) { on_moved_atomically(std::move(moved)); });
}

// If the transaction failed because the source has changed, it wrote nothing. The move then reads the source again and
// retries.
void Move::on_moved_atomically(zk::Result<void> moved) {
  constexpr int attempts_max = 3;
  if (moved) {
    state_.deleted = state_.znodes;
    import_->warn_of_losses();
    move_quotas();
    return;
  }
  if (moved.error().outcome == zk::Outcome::not_executed) {
    enter(MoveState::Stage::untouched);
  }
  const zk::Code code = moved.error().code;
  const bool has_changed = code == zk::Code::bad_version || code == zk::Code::no_node || code == zk::Code::not_empty;
  const bool may_repeat = attempts_ < attempts_max && context_.cause() == Cause::other;
  if (has_changed && may_repeat) {
    read_source();
  } else {
    finish(std::move(moved));
  }
}

// Checks the whole source before the first delete, so that a change during the copy leaves the source intact.
void Move::delete_after_copy() {
  enter(MoveState::Stage::copied);
  remover_->check_unchanged(then([this] {
    enter(MoveState::Stage::deleting);
    const bool with_counters = options_.import.with_counters && context_.has_counters();
    remover_->remove(import_->writer().options().request_bytes_max, with_counters, [this](zk::Result<void> removed) {
      if (const std::vector<std::string>& gone = remover_->deleted_by_others(); !gone.empty()) {
        context_.host().warn("znodes that others deleted during the move, such as " + gone.front() + ": " +
                             std::to_string(gone.size()) + ". Their copies in " + options_.to + " stay");
      }
      if (!removed && state_.deleted == 0 && !state_.may_have_deleted) {
        enter(MoveState::Stage::copied);
      }
      if (removed) {
        move_quotas();
      } else {
        finish(std::move(removed));
      }
    });
  }));
}

void Move::move_quotas() {
  enter(MoveState::Stage::moved);
  quotas_.emplace(context_, options_.from, options_.to);
  quotas_->start([this](const zk::Result<void>& moved) {
    if (!moved) {
      context_.host().warn("a quota on " + options_.from + " or below it was not moved, and no longer limits the " +
                           "znodes: " + moved.error().message);
    }
    finish({});
  });
}

}  // namespace quorate::subtree
