#include "simulation/sim/registers/registers.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::sim {
Registers::Registers(RegisterStore store, Restart restart, const Surroundings& around, Counters& counters)
    : around_(around),
      counters_(counters),
      store_(std::move(store)),
      node_(*this, register_format, restart.config, std::move(restart.stored),
            Blob::copy(around.knobs.has_leases ? "1" : "0"), restart.prng) {}

// ---- The clients' side.

// A follower forwards half of the writes, and redirects the client to the leader for the rest, so both paths are
// tested.
bool Registers::write(const RegisterWrite& write, bool is_full, Reply reply) {
  const raft::Core& core = node_.core();
  const bool leads = core.role() == raft::Role::leader;
  const bool forwards = !leads && core.leader() != NodeId{} && write.mark % 2 == 1;
  const std::string body = encode(write, around_.knobs.padding);
  if (!(leads || forwards) || is_full || !node_.writes().has_room(body.size())) {
    counters_.refused_proposals += leads ? 1U : 0U;
    reply(Answer{.kind = Answer::Kind::refused, .leader = core.leader()});
    return false;
  }
  node_.writes().enqueue({.thread = 0, .connection = write.mark}, formats::opaque_kind, body);
  around_.judges.proposed(write.mark);
  writes_.emplace(write.mark,
                  WaitingWrite{.since = around_.scheduler.now(), .is_forwarded = forwards, .reply = std::move(reply)});
  return true;
}

void Registers::note_proposals(const node::Output& output) {
  const raft::Core& core = node_.core();
  for (const raft::Entry& entry : output.append) {
    if (core.role() == raft::Role::leader && entry.term == core.term() && entry.kind == raft::EntryKind::command) {
      around_.trace.propose(core.self(), raft::LogId{.term = entry.term, .index = entry.index});
    }
  }
}

void Registers::read(std::uint32_t key, MonoTime now, Reply reply) {
  const std::uint64_t id = ++last_read_;
  reads_.emplace(id, WaitingRead{.key = key, .reply = std::move(reply)});
  const std::uint64_t before = node_.core().reads_by_lease();
  counters_.early_reads += node_.core().role() == raft::Role::leader &&
                                   node_.core().log().term_at(node_.core().commit_index()) != node_.core().term()
                               ? 1U
                               : 0U;
  node_.read_index(id, now);
  counters_.reads_by_lease += node_.core().reads_by_lease() - before;
}

void Registers::read_here(std::uint32_t key, Index at_least, const Reply& reply) const {
  const Index index = node_.applied();
  if (index < at_least) {
    reply(Answer{.kind = Answer::Kind::refused, .leader = node_.core().leader()});
    return;
  }
  reply(Answer{.kind = Answer::Kind::done, .value = store_.value(key), .index = index});
}

void Registers::answer_reads(const node::Output& output) {
  for (const std::uint64_t id : output.reads) {
    const auto read = reads_.find(id);
    ensure(read != reads_.end(), "a read is answered once");
    read->second.reply(Answer{.kind = Answer::Kind::done,
                              .value = store_.value(read->second.key),
                              .leader = node_.core().leader(),
                              .index = node_.applied()});
    reads_.erase(read);
  }
  for (const std::uint64_t id : output.refused_reads) {
    ++counters_.refused_reads;
    const auto read = reads_.find(id);
    ensure(read != reads_.end(), "a read is refused once");
    read->second.reply(Answer{.kind = Answer::Kind::refused, .leader = node_.core().leader()});
    reads_.erase(read);
  }
}

// ---- The state.

bool Registers::execute(const node::Committed& committed) {
  const NodeId self = node_.core().self();
  const raft::Entry& entry = *committed.entry;
  const raft::LogId position{.term = entry.term, .index = entry.index};
  const std::optional<RegisterStore::Applied> applied = store_.apply(committed);
  around_.trace.apply(self, position);
  around_.judges.applied(node_.core(), entry.index, store_.digest());
  if (!applied) {
    return true;
  }
  around_.judges.committed_write(entry.index, applied->write.mark);
  const auto waiting = writes_.find(applied->write.mark);
  if (waiting != writes_.end()) {
    around_.judges.acknowledged(applied->write.mark);
    const std::int64_t waited_us = elapsed_us(waiting->second.since, around_.scheduler.now());
    const std::int64_t allowed_us = around_.knobs.answer_max_us() * (waiting->second.is_forwarded ? 2 : 1);
    if (around_.knobs.is_calm && around_.judges.checks("I-402") && waited_us > allowed_us) {
      around_.judges.violate("I-402", fmt::format("a write takes {} us in a run without faults", waited_us));
    }
    around_.trace.answer(self, position);
    waiting->second.reply(Answer{.kind = Answer::Kind::done,
                                 .value = applied->took_effect ? 1 : 0,
                                 .leader = node_.core().leader(),
                                 .index = entry.index});
    writes_.erase(waiting);
  }
  return true;
}

// A simulated bit flip (`state_flips_`) is carried into the snapshot, which then fails to load.
void Registers::begin_snapshot(formats::ItemWriter write) {
  store_.write_items(write, state_flips_);
  (void)step_check(0);
}

bool Registers::step_check(std::size_t /*items*/) {
  is_flip_found_ = state_flips_ != 0;
  return true;
}

std::unique_ptr<node::DetachedState> Registers::load() const {
  return std::make_unique<RegisterStore>(around_.knobs.keys + weak_keys);
}

void Registers::install(const formats::SnapshotHeader& /*header*/, node::DetachedState& state) {
  std::swap(store_, static_cast<RegisterStore&>(state));
}

}  // namespace quorate::sim
