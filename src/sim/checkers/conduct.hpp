#pragma once

// What a server does, held against what it was told: rules of the core whose breach loses nothing at once, so that the
// judges of the invariants would need the rarest of chances to see it. It sees what comes in, what goes out, and what
// the core shows of itself. All times are of the server's own clock.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/ids.hpp"
#include "node/common/pump.hpp"
#include "raft/core.hpp"
#include "sim/checkers/judges.hpp"
#include "sim/checkers/leader_conduct.hpp"

namespace quorate::sim {

class Conduct {
 public:
  explicit Conduct(Judges& judges) : judges_(&judges), leader_(judges) {}

  // ---- A process.
  // `may_lack_last`: its doubt is that of R-123, and not only that of a loss that it knows.
  void begins(const raft::Core& core, bool may_lack_last);
  void ends(const raft::Core& core) { ended_in_doubt_ = life_.may_lack_last && core.is_in_doubt(); }
  void ticks(const raft::Core& core, MonoTime now);  // Right before its core does.

  // ---- What it is told: before and behind the core's step.
  void hears(const raft::Core& core, NodeId from, const raft::Message& message, MonoTime now);
  void has_heard(const raft::Core& core, bool is_refused);
  void learns_of_death(const raft::Core& core, NodeId peer);

  // ---- What it makes of that: each batch, each message that leaves, and when it has nothing more to do.
  void obeys(const raft::Core& core, const node::Output& output) { leader_.obeys(core, output); }
  void says(const raft::Core& core, NodeId to, const raft::Message& message);
  void rests(const raft::Core& core, MonoTime now);

 private:
  // What a step may change.
  struct Before {
    Term term{};
    NodeId vote{};
    NodeId leader{};
    raft::Role role{};
    MonoTime deadline{};  // Of a follower.
    bool is_in_doubt = false;
  };
  // The leader that spoke last.
  struct Heard {
    NodeId leader{};
    MonoTime at{};
    bool is_gone = false;  // Its process is known to have ended, or it has asked this server to lead.
  };
  // Who speaks in an older term is to hear of a newer one.
  struct Debt {
    NodeId to{};
    Term term{};
  };
  // Of one process.
  struct Life {
    std::optional<MonoTime> began = {};  // Its first tick.
    MonoTime tick{};                     // The newest one.
    MonoTime tick_before_message{};
    Term first_term{};
    Index needed{};         // Committed anywhere when it began.
    raft::LogId longest{};  // The longest log that another voter has offered since.
    // Whom it may answer, and in which campaigns: they asked when it had promised nobody its patience.
    std::set<std::pair<NodeId, std::uint64_t>> askers = {};
    bool may_lack_last = false;
    bool is_in_doubt = false;
    Heard heard = {};
    bool is_ordered = false;  // To campaign at once.
    std::optional<Debt> debt = {};
    std::uint64_t campaign = 0;  // The newest one,
    Term called{};               // and the term of the newest election that it called;
    std::size_t lost = 0;        // so many of them in a row came to nothing,
    MonoTime patience{};         // and the next one comes no sooner.
  };

  void violate(const raft::Core& core, const char* rule, std::string_view words);
  [[nodiscard]] bool is_patient(const raft::Core& core, const Before& then, NodeId candidate, MonoTime now) const;
  [[nodiscard]] static Before look_at(const raft::Core& core);
  void judge_term(const raft::Core& core);
  void has_heard_leader(const raft::Core& core);
  void judge_answer(const raft::Core& core, const raft::VoteRequest& request);
  void judge_vote_in_doubt(const raft::Core& core, const raft::VoteRequest& request);
  void judge_campaign(const raft::Core& core, const raft::Candidate& candidate, MonoTime now);
  void judge_haste(const raft::Core& core, const raft::Candidate& candidate);
  void judge_doubt(const raft::Core& core);

  Judges* judges_;
  LeaderConduct leader_;
  bool ended_in_doubt_ = false;
  std::set<std::uint64_t> campaigns_;  // Of all its lives.
  Life life_;
  NodeId from_{};  // Whose message is taken now,
  Term term_{};
  std::optional<raft::Message> message_;  // none: it is a leader's word, whose term says enough,
  bool is_contradicted_ = false;          // It names another history than the one that is committed here.
  MonoTime now_{};
  Before before_;  // and what was before.
};

}  // namespace quorate::sim
