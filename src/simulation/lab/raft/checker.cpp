#include "simulation/lab/raft/checker.hpp"

#include <algorithm>
#include <variant>

namespace quorate::lab::raft_lab {

void Checker::violate(std::string_view invariant, std::string details, bool is_in_cores) {
  is_broken_ = is_broken_ || is_in_cores;
  world_.violate(invariant, std::move(details));
}

void Checker::observe(Id id, const raft::Core& core, Index commit) {
  check_log(id, core.log());
  check_commit(id, core, commit);
  if (core.role() == raft::Role::leader) {
    check_leader(id, core);
  }
  replies_.check();
}

// Checks that entries with the same term and index have the same command and the same preceding term. By induction,
// logs that share an entry are then equal up to it.
void Checker::check_log(Id id, const raft::Log& log) {
  Seen& seen = seen_[id];
  const Index first = log.holds(seen.last) ? next(seen.last.index) : log.first();
  for (Index index = first; index <= log.last().index; index = next(index)) {
    const raft::Entry& entry = log.at(index);
    const std::pair content(log.term_at(previous(index)).value_or(Term{}), std::string(entry.command.view()));
    if (entries_.try_emplace(raft::LogId{.term = entry.term, .index = index}, content).first->second != content) {
      violate("log-matching",
              fmt::format("two logs have an entry of term {} at index {} but differ up to it; one is {}'s",
                          raw(entry.term), raw(index), server_name(id)));
    }
  }
  seen.last = log.last();
}

void Checker::check_commit(Id id, const raft::Core& core, Index commit) {
  Seen& seen = seen_[id];
  // The entry at the old commit index is checked again: it may have been overwritten.
  for (Index index = std::max(seen.commit, core.log().first()); index <= commit; index = next(index)) {
    const Term term = core.log().term_at(index).value_or(Term{});
    const raft::Entry entry = index <= core.log().last().index ? core.log().at(index) : raft::Entry{};
    const std::string command(entry.command.view());
    if (index > committed()) {
      committed_.push_back(Committed{.term = term, .committed_in = core.term(), .command = command});
      replies_.committed(entry.kind == raft::EntryKind::command ? std::optional(command) : std::nullopt);
    } else if (const Committed& first = committed_[raw(index) - 1]; first.term != term || first.command != command) {
      violate("state-machine-safety",
              fmt::format("{} commits an entry of term {} at index {}, where another one of term {} was committed",
                          server_name(id), raw(term), raw(index), raw(first.term)),
              !commits_outside_core_);
    }
  }
  seen.commit = commit;
}

void Checker::check_leader(Id id, const raft::Core& core) {
  if (std::exchange(seen_[id].led, core.term()) == core.term()) {
    return;
  }
  if (const auto [first, is_new] = leaders_.try_emplace(core.term(), id); !is_new) {
    violate("election-safety", fmt::format("{} is elected in term {}, in which {} was elected before", server_name(id),
                                           raw(core.term()), server_name(first->second)));
  }
  for (Index index = core.log().first(); index <= committed(); index = next(index)) {
    const Committed& entry = committed_[raw(index) - 1];
    if (entry.committed_in < core.term() && core.log().term_at(index) != entry.term) {
      violate("leader-completeness",
              fmt::format("{} leads term {} without the entry of term {} that was committed at index {}",
                          server_name(id), raw(core.term()), raw(entry.term), raw(index)),
              !commits_outside_core_);
      return;
    }
  }
}

// Only a leader of a later term may replace what a server has acknowledged.
void Checker::observe_crash(Id id, const raft::Core& recovered) {
  const raft::LogId acknowledged = seen_[id].acknowledged;
  const Index last = recovered.log().last().index;
  if (recovered.term() < acknowledged.term || (recovered.term() == acknowledged.term && last < acknowledged.index)) {
    violate("durability",
            fmt::format("{} acknowledged index {} in term {}, but its disk has {} entries and term {}", server_name(id),
                        raw(acknowledged.index), raw(acknowledged.term), raw(last), raw(recovered.term())));
  }
  seen_[id] = Seen{.last = {}, .commit = {}, .led = {}, .acknowledged = acknowledged};
}

void Checker::observe_message(Id from, Id to, const raft::Message& message) {
  if (const auto* reply = std::get_if<raft::AppendReply>(&message); reply != nullptr && reply->is_accepted) {
    raft::LogId& acknowledged = seen_[from].acknowledged;
    acknowledged = std::max(acknowledged, raft::LogId{.term = reply->term, .index = reply->match});
  }
  const auto* request = std::get_if<raft::VoteRequest>(&message);
  const auto* vote = std::get_if<raft::VoteReply>(&message);
  const bool is_own_vote = request != nullptr && !request->is_pre;
  if (!is_own_vote && (vote == nullptr || vote->is_pre || !vote->is_granted)) {
    return;
  }
  const Term term = raft::term_of(message);
  const Id chosen = is_own_vote ? from : to;
  if (const Id first = votes_.try_emplace({from, term}, chosen).first->second; first != chosen) {
    violate("one-vote-per-term",
            fmt::format("{} votes for {} in term {}, after voting for {}", server_name(from), server_name(chosen),
                        raw(term), server_name(first)),
            false);
  }
}

void Checker::observe_read(Id id, Index needed, Index applied) {
  if (applied < needed) {
    world_.violate("linearizable-reads",
                   fmt::format("{} answers a read from index {}, but index {} was committed before the read began",
                               server_name(id), raw(applied), raw(needed)));
  }
}

}  // namespace quorate::lab::raft_lab
