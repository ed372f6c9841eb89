#include "zookeeper/subtree/source_remover.hpp"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "zookeeper/subtree/step_writer.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::subtree {
namespace {

bool is_equal_copy(const client::WholeZnode& copy, const zk::ZnodeImage& wanted, bool knows_kinds) {
  const auto is_same_entry = [](const zk::AclEntry& shown, const zk::AclEntry& entry) {
    const bool is_masked = history::has_hidden_hash({shown});
    return shown.permissions == entry.permissions && shown.scheme == entry.scheme &&
           (is_masked ? entry.id.starts_with(shown.id.substr(0, shown.id.size() - 1)) : shown.id == entry.id);
  };
  const bool is_same_kind =
      copy.is_container == (wanted.kind == zk::ZnodeKind::container) && copy.ttl_ms == wanted.ttl_ms;
  return copy.data.bytes == wanted.data && copy.data.is_null == wanted.is_null && copy.data.stat.ephemeral_owner == 0 &&
         (is_same_kind || !knows_kinds) && std::ranges::equal(copy.acl, wanted.acl, is_same_entry);
}

}  // namespace

client::Guard guard_of(std::string_view path, const zk::Stat& stat) {
  return {.path = std::string(path),
          .czxid = stat.czxid,
          .mzxid = stat.mzxid,
          .aversion = stat.aversion,
          .cversion = stat.cversion};
}

// The permission to delete depends on the parent's ACL, so this tests one child of each parent. The test is a multi
// whose last operation always fails.
void check_may_delete(Context& context, std::span<const Source::Znode> znodes, zk::Callback<void> done) {
  std::set<std::string_view> settled;
  const auto tried = std::make_shared<std::vector<const Source::Znode*>>();
  for (const Source::Znode& znode : znodes) {
    if (settled.insert(tree::parent_of(znode.path)).second) {
      tried->push_back(&znode);
    }
    if (znode.is_open && znode.stat.num_children > 0) {
      settled.insert(znode.path);
    }
  }
  using Results = std::vector<zk::OpResult>;
  context.host().begin_step("checking permissions", "", 0);
  context.read_each<Results>(
      tried->size(),
      [&context, tried](std::size_t at, auto one) {
        const std::string& path = (*tried)[at]->path;
        context.scope().multi({zk::Op::remove(path), zk::Op::check(path)}, std::move(one));
      },
      [tried](std::size_t at, const zk::Result<Results>& trial) -> zk::Result<void> {
        const std::string& path = (*tried)[at]->path;
        if (code_of(trial) == zk::Code::no_auth && trial.error().failed_operation == 0U) {
          return zk::error(zk::Code::no_auth,
                           path + " may not be deleted, because of the ACL of " + std::string(tree::parent_of(path)));
        }
        return trial || trial.error().failed_operation ? zk::Result<void>()
                                                       : zk::error(trial.error().code, trial.error().message);
      },
      std::move(done));
}

zk::Result<void> SourceRemover::compare(const Source::Znode& read, const zk::Stat& now) {
  if (now.czxid != read.stat.czxid) {
    return context_.refuse_recreated(read.path);
  }
  if (now.mzxid != read.stat.mzxid || now.aversion != read.stat.aversion) {
    return zk::error(
        zk::Code::bad_version,
        read.path + " got " + (now.mzxid != read.stat.mzxid ? "other data" : "another ACL") + " during the move");
  }
  if (now.num_children > read.stat.num_children) {
    return zk::error(zk::Code::not_empty, read.path + " got a child during the move");
  }
  return {};
}

void SourceRemover::check_unchanged(zk::Callback<void> done) {
  using Found = std::optional<zk::Stat>;
  context_.host().begin_step("checking", "znodes", znodes_.size());
  context_.read_each<Found>(
      znodes_.size(), [this](std::size_t at, auto one) { context_.scope().exists(znodes_[at].path, std::move(one)); },
      [this](std::size_t at, const zk::Result<Found>& now) {
        context_.host().advance();
        return now && *now ? compare(znodes_[at], **now) : outcome_of(now);
      },
      std::move(done));
}

std::size_t SourceRemover::batch_before(std::size_t end, std::size_t request_bytes_max) const {
  std::size_t begin = end;
  for (std::size_t bytes = empty_multi_bytes; begin > 0 && end - begin < pipeline_depth; --begin) {
    bytes += 2 * (guard_bytes + small_operation_bytes + (2 * context_.chroot_bytes()) + znodes_[begin - 1].path.size() +
                  copies_[begin - 1].path.size());
    if (begin < end && bytes > request_bytes_max) {
      break;
    }
  }
  return begin;
}

std::size_t SourceRemover::requests(std::size_t request_bytes_max) const {
  std::size_t count = 0;
  for (std::size_t end = znodes_.size(); end > 0; end = batch_before(end, request_bytes_max)) {
    ++count;
  }
  return count;
}

void SourceRemover::remove(std::size_t request_bytes_max, bool with_counters, zk::Callback<void> done) {
  done_ = std::move(done);
  request_bytes_max_ = request_bytes_max;
  with_counters_ = with_counters;
  remaining_ = znodes_.size();
  context_.host().begin_step("deleting", "znodes", znodes_.size());
  next_batch();
}

void SourceRemover::next_batch() {
  batch_.clear();
  attempts_ = 0;
  for (const std::size_t begin = batch_before(remaining_, request_bytes_max_); remaining_ > begin;) {
    batch_.push_back({.position = --remaining_});
    context_.host().advance();
  }
  if (batch_.empty()) {
    finish({});
  } else {
    read_batch();
  }
}

void SourceRemover::read_batch() {
  const auto send = [this] {
    zk::Result<Transaction> transaction = transaction_of_batch();
    if (!transaction) {
      finish(outcome_of(transaction));
    } else if (batch_.empty()) {
      next_batch();
    } else {
      send_transaction(context_, *transaction,
                       [this, sent = *transaction](zk::Result<void> removed) { on_removed(sent, std::move(removed)); });
    }
  };
  // If the server cannot check stats inside the multi, the following reads are the only full check. Sync first, so that
  // they are not stale.
  if (!context_.has_guards()) {
    context_.scope().sync("/", {});
  }
  context_.read_each<void>(
      2 * batch_.size(), [this](std::size_t index, auto done) { read_pair(index, std::move(done)); },
      [](std::size_t, const zk::Result<void>& read) { return read; }, then(send));
}

// All copies are read before the sources, to shorten the time between reading a source and deleting it.
void SourceRemover::read_pair(std::size_t index, zk::Callback<void> done) {
  Pair& pair = batch_[index % batch_.size()];
  if (index >= batch_.size()) {
    context_.scope().exists(znodes_[pair.position].path, [&pair, done = std::move(done)](const auto& stat) mutable {
      pair.source = stat.value_or(std::nullopt);
      done(outcome_of(stat));
    });
    return;
  }
  const PlannedZnode& copy = copies_[pair.position];
  context_.read_znode(std::string(copy.path), /*with_acl=*/true,
                      [this, &pair, &copy, done = std::move(done)](const auto& found) mutable {
                        // An inherited ACL may make the copy unreadable. Assume that such a copy is equal, because the
                        // server confirmed its create.
                        const bool is_hidden = code_of(found) == zk::Code::no_auth;
                        pair.copy = found ? std::optional(found->data.stat) : std::nullopt;
                        pair.has_equal_copy = found ? is_equal_copy(*found, *copy.target, context_.knows_kinds())
                                                    : is_hidden && hides_copies_;
                        done(is_hidden || code_of(found) == zk::Code::no_node ? zk::Result<void>() : outcome_of(found));
                      });
}

zk::Result<Transaction> SourceRemover::transaction_of_batch() {
  for (const Pair& pair : batch_) {
    // Record the source znodes that other clients have deleted. Containers and TTL znodes are left out, because the
    // servers delete those by themselves.
    if (!pair.source && copies_[pair.position].target->kind == zk::ZnodeKind::persistent) {
      deleted_by_others_.push_back(znodes_[pair.position].path);
    }
  }
  attempts_ = std::erase_if(batch_, [](const Pair& pair) { return !pair.source; }) > 0 ? 0 : attempts_;
  Transaction transaction;
  for (const Pair& pair : batch_) {
    const Source::Znode& read = znodes_[pair.position];
    const std::string copy(copies_[pair.position].path);
    if (const zk::Result<void> same = compare(read, *pair.source); !same) {
      return std::unexpected(same.error());
    }
    if (!pair.has_equal_copy) {
      return zk::error(zk::Code::bad_version,
                       copy + " was changed or deleted during the move, so " + read.path + " was not deleted");
    }
    if (context_.has_guards()) {
      transaction.guards.push_back(guard_of(read.path, *pair.source));
    }
    if (pair.copy && context_.has_guards()) {
      transaction.guards.push_back(guard_of(copy, *pair.copy));
      transaction.guards.back().cversion = -1;
    } else if (pair.copy) {
      transaction.operations.push_back(zk::Op::check(copy, pair.copy->version));
    }
    // A stat tells only the low 31 bits of the counter, which is enough to see how far it has risen.
    const std::int64_t counter = read.counter + ((history::counter_of(*pair.source) - read.counter) & INT32_MAX);
    if (with_counters_ && counter > read.counter && (counter <= INT32_MAX || context_.facts().widens_counters)) {
      transaction.operations.push_back(zk::Op::raise_counter(copy, counter));
    }
    transaction.operations.push_back(zk::Op::remove(read.path, read.stat.version));
  }
  return transaction;
}

// If the multi failed because a znode has changed, the batch is read and compared again to find out what changed.
void SourceRemover::on_removed(const Transaction& sent, zk::Result<void> removed) {
  constexpr int attempts_max = 5;
  if (removed) {
    state_.deleted += batch_.size();
    next_batch();
    return;
  }
  const zk::Error& error = removed.error();
  const std::size_t failed = error.failed_operation.value_or(0);
  const bool is_raise = error.failed_operation && failed >= sent.guards.size() &&
                        sent.operations.at(failed - sent.guards.size()).kind == zk::Op::Kind::raise_counter;
  if (is_raise && error.code == zk::Code::no_auth) {
    context_.host().warn("a sequence counter has risen during the move, and its copy is lower: " + error.message);
    with_counters_ = false;
    read_batch();
  } else if ((error.code == zk::Code::bad_version || error.code == zk::Code::no_node) && ++attempts_ < attempts_max) {
    read_batch();
  } else {
    state_.may_have_deleted = error.outcome == zk::Outcome::unknown;
    finish(std::move(removed));
  }
}

}  // namespace quorate::subtree
