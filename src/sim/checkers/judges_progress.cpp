// The judges' part in liveness: that followers catch up in few steps (I-404), that nothing is said when nothing is
// asked (I-405), and that every queue keeps to its bound (I-406).

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <variant>

#include "raft/describe.hpp"
#include "sim/checkers/judges.hpp"

namespace quorate::sim {
namespace {

constexpr std::size_t read_bytes_max = 1U << 20;  // Of entries that come back from the disk for one message.

bool is_heartbeat(const raft::Message& message) {
  return std::holds_alternative<raft::Heartbeat>(message) || std::holds_alternative<raft::HeartbeatReply>(message);
}

std::size_t bytes_of(const raft::Entry& entry) {
  return sizeof(raft::Entry) + entry.command.size();
}

// The last index in [low, high] for which it holds: it does so up to there, and at `low`.
template <class Holds>
Index last_that(Index low, Index high, Holds holds) {
  while (low < high) {
    const Index middle{raw(high) - (raw(high) - raw(low)) / 2};
    holds(middle) ? low = middle : high = previous(middle);
  }
  return low;
}

}  // namespace

void Judges::accuse_of_excess(NodeId id, std::string_view what, std::size_t found, std::size_t limit) {
  violate("I-406", fmt::format("{} has {} {}, and may have {}", name(id), found, what, limit));
}

void Judges::judge_bounds(const raft::Core& core) {
  const raft::Limits& limits = core.config().limits;
  const NodeId id = core.self();
  const Index last = core.log().last().index;
  const std::size_t waiting = raw(last) - raw(core.applied_index());
  judge_limit(id, "entries in memory", core.log().size(), limits.tail_entries_max + waiting);
  if (core.log().bytes() > limits.tail_bytes_max) {
    std::size_t applied_bytes = core.log().bytes();
    for (Index index = std::max(next(core.applied_index()), core.log().first()); index <= last; index = next(index)) {
      applied_bytes -= bytes_of(core.log().at(index));
    }
    judge_limit(id, "bytes in memory that are applied", applied_bytes, limits.tail_bytes_max);
  }
  judge_limit(id, "reads on their way", core.reads().forwarded().size(), limits.waiting_reads_max);
  const auto* leader = std::get_if<raft::Leader>(&core.role_state());
  if (leader == nullptr) {
    return;
  }
  judge_limit(id, "reads that wait for a round", core.unconfirmed_reads(), limits.waiting_reads_max);
  // A configuration may stand beside the commands; and one command is taken whatever its size.
  const std::size_t uncommitted = raw(last) - raw(std::max(core.commit_index(), leader->term_start));
  judge_limit(id, "uncommitted entries", uncommitted, limits.uncommitted_entries_max + 1);
  if (uncommitted > 0 && !excuses("I-406", unless("one-large-command", uncommitted <= 2))) {
    judge_limit(id, "uncommitted bytes", core.uncommitted_bytes(), limits.uncommitted_bytes_max);
  }
  std::size_t transfers = 0;
  for (const raft::Progress& peer : leader->peers) {
    transfers += peer.snapshot && peer.snapshot->has_begun ? 1U : 0U;
    // What is on its way is below its limit when one message more goes.
    judge_limit(id, "bytes on their way to one server", peer.inflight_bytes(),
                limits.inflight_bytes_max + std::max(limits.message_bytes_max, read_bytes_max));
  }
  judge_limit(id, "snapshots on their way", transfers, limits.snapshot_sends_max);
}

// ---- I-405.

void Judges::judge_quiet(NodeId from, NodeId to, const raft::Message& message) {
  const auto is_quiet = [this](NodeId id) { return std::ranges::find(quiet_, id) != quiet_.end(); };
  if (is_quiet(from) && is_quiet(to) && checks("I-405") && !is_heartbeat(message)) {
    violate("I-405", fmt::format("{} tells server {}, though nobody asks for anything: {}", name(from), raw(to),
                                 raft::describe(message)));
  }
}

// ---- I-404.

// How many terms stand behind the last position that two logs share, in both together. What a log does not hold any
// more is committed.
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

// each refusal leaps over a term at least, so there are few of them, however long the logs are. A message that
// comes late or twice, or was overtaken by those sent after it, is refused once more, and leads nowhere else.
void Judges::judge_search(NodeId id, NodeId leader, const raft::AppendReply& reply) {
  Search& search = server_of(id).search;
  if (reply.is_accepted || reply.sequence == 0) {
    search = Search{};
    return;
  }
  const Server& other = server_of(leader);
  if (excuses("I-404", unless("later-term", other.newest.term != reply.term))) {
    return;  // It does not lead any more, and its log may be another one by now.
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
            fmt::format("{} refuses {} appends of server {} in term {}, and {} should lead to where the logs part",
                        name(id), search.refusals, raw(leader), raw(reply.term), search.refusals_max));
  }
}

}  // namespace quorate::sim
