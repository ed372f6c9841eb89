// The liveness checks. Followers catch up in few steps (I-404), an idle cluster sends only heartbeats (I-405), and
// every queue stays within its limit (I-406).

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <variant>

#include "replicated_log/raft/describe.hpp"
#include "simulation/sim/checkers/judges.hpp"

namespace quorate::sim {
namespace {

constexpr std::size_t read_bytes_max = 1U << 20;  // The most bytes of entries that are read from disk for one message.

bool is_heartbeat(const raft::Message& message) {
  return std::holds_alternative<raft::Heartbeat>(message) || std::holds_alternative<raft::HeartbeatReply>(message);
}

std::size_t bytes_of(const raft::Entry& entry) {
  return sizeof(raft::Entry) + entry.command.size();
}

// Finds the last index in [low, high] for which `holds` is true, by binary search. `holds` must be true for a prefix of
// the range, and false for the rest.
template <class Holds>
Index last_that(Index low, Index high, Holds holds) {
  while (low < high) {
    const Index middle{raw(high) - (raw(high) - raw(low)) / 2};
    if (holds(middle)) {
      low = middle;
    } else {
      high = previous(middle);
    }
  }
  return low;
}

}  // namespace

void Judges::accuse_of_excess(NodeId id, std::string_view what, std::size_t found, std::size_t limit) {
  violate("I-406", fmt::format("{} has {} {}, and may have {}", name(id), found, what, limit));
}

// the entry at `index` is not on this server's disk yet.
bool Judges::may_be_applied_ahead(const raft::Core& core, Index index) {
  return core.config().limits.ahead_bytes_max > 0 && core.log().at(index).kind != raft::EntryKind::configuration;
}

void Judges::judge_lead_over_disk(const raft::Core& core) {
  const std::size_t bytes_max = core.config().limits.ahead_bytes_max;
  if (core.log().bytes() <= bytes_max) {
    return;
  }
  std::size_t bytes = 0;
  for (Index index = next(core.durable_index()); index <= core.applied_index(); index = next(index)) {
    bytes += bytes_of(core.log().at(index));
  }
  judge_limit(core.self(), "bytes that are applied and not flushed", bytes, bytes_max);
}

void Judges::judge_bounds(const raft::Core& core) {
  judge_lead_over_disk(core);
  const raft::Limits& limits = core.config().limits;
  const NodeId id = core.self();
  const Index last = core.log().last().index;
  const Index done = std::min(core.applied_index(), core.durable_index());
  const std::size_t waiting = raw(last) - raw(done);
  judge_limit(id, "entries in memory", core.log().size(), limits.tail_entries_max + waiting);
  if (core.log().bytes() > limits.tail_bytes_max) {
    std::size_t applied_bytes = core.log().bytes();
    for (Index index = std::max(next(done), core.log().first()); index <= last; index = next(index)) {
      applied_bytes -= bytes_of(core.log().at(index));
    }
    judge_limit(id, "bytes in memory that are applied and flushed", applied_bytes, limits.tail_bytes_max);
  }
  judge_limit(id, "reads on their way", core.reads().forwarded().size(), limits.waiting_reads_max);
  const auto* leader = std::get_if<raft::Leader>(&core.role_state());
  if (leader == nullptr) {
    return;
  }
  judge_limit(id, "reads that wait for a round", core.unconfirmed_reads(), limits.waiting_reads_max);
  // The leader may exceed its limits by one configuration entry. It also accepts a single command of any size.
  const std::size_t uncommitted = raw(last) - raw(std::max(core.commit_index(), leader->term_start));
  judge_limit(id, "uncommitted entries", uncommitted, limits.uncommitted_entries_max + 1);
  if (uncommitted > 0 && !excuses("I-406", unless("one-large-command", uncommitted <= 2))) {
    judge_limit(id, "uncommitted bytes", core.uncommitted_bytes(), limits.uncommitted_bytes_max);
  }
  std::size_t transfers = 0;
  for (const raft::Progress& peer : leader->peers) {
    transfers += peer.snapshot && peer.snapshot->has_begun ? 1U : 0U;
    // The leader checks the limit before it sends, so the bytes in flight may exceed it by one message.
    judge_limit(id, "bytes on their way to one server", peer.inflight_bytes(),
                limits.inflight_bytes_max + std::max(limits.message_bytes_max, read_bytes_max));
  }
  judge_limit(id, "snapshots on their way", transfers, limits.snapshot_sends_max);
}

// ---- An idle cluster: I-405.

void Judges::judge_quiet(NodeId from, NodeId to, const raft::Message& message) {
  const auto is_quiet = [this](NodeId id) { return std::ranges::find(quiet_, id) != quiet_.end(); };
  if (is_quiet(from) && is_quiet(to) && checks("I-405") && !is_heartbeat(message)) {
    violate("I-405", fmt::format("{} sends server {} a message although the cluster is idle: {}", name(from), raw(to),
                                 raft::describe(message)));
  }
}

// ---- Catching up: I-404.

// Counts the terms in each log after the last entry that both share, and returns the sum. Compacted entries are looked
// up in the committed log.
std::size_t Judges::terms_apart(const LogModel& a, const LogModel& b) const {
  const auto position = [this](const LogModel& log, Index index) {
    const std::optional<Position> held = log.at(index);
    return held ? *held : canon_.at(index).value_or(Position{});
  };
  const Index shared = last_that(Index{}, std::min(a.last(), b.last()),
                                 [&](Index index) { return position(a, index) == position(b, index); });
  std::size_t terms = 0;
  for (const LogModel* log : {&a, &b}) {
    for (Index index = next(shared); index <= log->last(); index = next(index), ++terms) {
      const Term term = position(*log, index).term;
      index = last_that(index, log->last(), [&](Index other) { return position(*log, other).term == term; });
    }
  }
  return terms;
}

// each rejected append skips at least one term, so there are few rejections however long the logs are.
// Rejections of late, duplicated or reordered messages do not advance the search, and are not counted.
void Judges::judge_search(NodeId id, NodeId leader, const raft::AppendReply& reply) {
  Search& search = server_of(id).search;
  if (reply.is_accepted || reply.sequence == 0) {
    search = Search{};
    return;
  }
  const Server& other = server_of(leader);
  if (excuses("I-404", unless("later-term", other.newest.term != reply.term))) {
    return;  // The leader has moved on to a later term, so its log may have changed.
  }
  if (search.term != reply.term) {
    search = Search{.term = reply.term,
                    .hint = reply.hint.index,
                    .sequence = reply.sequence,
                    .refusals = 1,
                    .refusals_max = 1 + terms_apart(server_of(id).memory, other.memory)};
  } else if (reply.hint.index < search.hint && reply.sequence > search.sequence) {
    search.hint = reply.hint.index;
    search.sequence = reply.sequence;
    ++search.refusals;
  }
  if (checks("I-404", unless_rolled_back()) && search.refusals > search.refusals_max) {
    violate("I-404",
            fmt::format("{} refuses {} appends of server {} in term {}, but {} should find where the logs diverge",
                        name(id), search.refusals, raw(leader), raw(reply.term), search.refusals_max));
  }
}

}  // namespace quorate::sim
