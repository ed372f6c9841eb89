#include "replicated_log/node/common/pump.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <variant>

#include "support/base/ensure.hpp"

namespace quorate::node {
namespace {

template <class T>
void move_to(std::vector<T>& into, std::vector<T>& from) {
  if (into.empty()) {
    into.swap(from);
  } else {
    into.insert(into.end(), std::make_move_iterator(from.begin()), std::make_move_iterator(from.end()));
  }
  from.clear();
}

// Skips empty lists quickly, because most batches use only one or two of their lists.
template <class T>
void append_to(std::vector<T>& into, std::vector<T>& from) {
  if (!from.empty()) {
    move_to(into, from);
  }
}

void append_to(std::vector<formats::PeerEnvelope>& into, std::vector<raft::Envelope>& from) {
  for (raft::Envelope& envelope : from) {
    into.emplace_back(envelope.to, std::move(envelope.message));
  }
  from.clear();
}

// Overwrites `value` if `newer` is set.
template <class T>
void supersede(std::optional<T>& value, const std::optional<T>& newer) {
  if (newer) {
    value = newer;
  }
}

}  // namespace

void Output::clear() {
  hard_state.reset();
  append = {};
  token.reset();
  send.clear();
  reads.clear();
  refused_reads.clear();
  log_reads.clear();
  snapshot_reads.clear();
  snapshot_writes.clear();
  snapshot_install.reset();
  role.reset();
  change.reset();
  divergence.reset();
  can_apply = false;
}

void Output::swap(Output& other) noexcept {
  std::swap(hard_state, other.hard_state);
  std::swap(append, other.append);
  std::swap(token, other.token);
  std::swap(commit_hint, other.commit_hint);
  std::swap(configuration, other.configuration);
  send.swap(other.send);
  reads.swap(other.reads);
  refused_reads.swap(other.refused_reads);
  log_reads.swap(other.log_reads);
  snapshot_reads.swap(other.snapshot_reads);
  snapshot_writes.swap(other.snapshot_writes);
  std::swap(snapshot_install, other.snapshot_install);
  std::swap(role, other.role);
  std::swap(change, other.change);
  std::swap(divergence, other.divergence);
  std::swap(can_apply, other.can_apply);
}

bool Pump::has_batch() {
  pull(batch_);
  return has_batch_;
}

void Pump::take(Output& into) {
  into.clear();
  if (has_batch_) {
    into.swap(batch_);
  }
  pull(into);
  has_batch_ = false;
  into.commit_hint = core_.commit_index();
  into.configuration = core_.configuration_id();
  into.can_apply = has_committed();
}

void Pump::persisted(raft::PersistToken token) {
  core_.persisted(token);
  while (!promises_.empty() && promises_.front().token <= token) {
    std::vector<raft::Envelope>& messages = promises_.front().messages;
    // Drop the messages of an earlier term or of a candidacy that has ended. They may depend on entries that have been
    // replaced since, and no server waits for them.
    const bool is_candidate = core_.role() == raft::Role::candidate;
    std::erase_if(messages, [this, is_candidate](const raft::Envelope& envelope) {
      const bool asks_for_votes = std::holds_alternative<raft::VoteRequest>(envelope.message);
      return raft::term_of(envelope.message) < core_.term() || (asks_for_votes && !is_candidate);
    });
    append_to(batch_.send, messages);
    has_batch_ = true;
    promises_.pop_front();
  }
}

std::span<const raft::Entry> Pump::committed() {
  pull(batch_);
  return committed_.empty() ? std::span<const raft::Entry>{} : committed_.front();
}

void Pump::applied(std::size_t entries) {
  if (entries == 0) {
    return;
  }
  ensure(!committed_.empty() && entries <= committed_.front().size(),
         "only entries that committed() has returned are applied");
  raft::Entries& oldest = committed_.front();
  const Index last = oldest[entries - 1].index;
  oldest = oldest.from(entries);
  if (oldest.empty()) {
    committed_.pop_front();
  }
  core_.applied(last);
}

void Pump::snapshot_installed(const raft::SnapshotId& id, raft::Configuration configuration, WallTime time) {
  pull(batch_);
  core_.snapshot_installed(id, std::move(configuration), time);
  batch_.append = {};
  committed_.clear();
}

void Pump::pull(Output& batch) {
  if (!core_.has_output()) {
    return;
  }
  core_.take_output(from_core_);
  std::ranges::move(from_core_.apply, std::back_inserter(committed_));
  from_core_.apply.clear();
  has_batch_ = has_batch_ || !from_core_.empty();
  supersede(batch.hard_state, from_core_.hard_state);
  merge_append(batch.append, std::move(from_core_.append));
  supersede(batch.token, from_core_.token);  // The newest token covers the older ones.
  append_to(batch.send, from_core_.send);
  if (!from_core_.send_after_sync.empty()) {
    ensure(from_core_.token.has_value(), "messages that wait for a flush come with its token (R-102)");
    promises_.push_back(Promise{.token = *from_core_.token, .messages = std::exchange(from_core_.send_after_sync, {})});
  }
  append_to(batch.reads, from_core_.reads);
  append_to(batch.refused_reads, from_core_.refused_reads);
  append_to(batch.log_reads, from_core_.log_reads);
  append_to(batch.snapshot_reads, from_core_.snapshot_reads);
  append_to(batch.snapshot_writes, from_core_.snapshot_writes);
  supersede(batch.snapshot_install, from_core_.snapshot_install);
  supersede(batch.role, from_core_.role);
  supersede(batch.change, from_core_.change);
}

// Merges two appends into one disk write. Entries that `newer` replaces can be dropped, because they have not been
// passed to storage yet.
void Pump::merge_append(raft::Entries& batch, raft::Entries newer) {
  if (newer.empty()) {
    return;
  }
  if (batch.empty()) {
    batch = std::move(newer);
    return;
  }
  std::vector<raft::Entry> both(batch.begin(), batch.end());
  while (!both.empty() && both.back().index >= newer.front().index) {
    both.pop_back();
  }
  ensure(both.empty() || next(both.back().index) == newer.front().index, "a write's entries are contiguous");
  both.insert(both.end(), newer.begin(), newer.end());
  batch = std::move(both);
}

}  // namespace quorate::node
