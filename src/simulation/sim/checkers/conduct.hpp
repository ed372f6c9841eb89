#pragma once

// Checks that one server reacts to its inputs as Raft requires. Breaking some rules loses no data at once, so the
// invariant checkers (Judges) would hardly ever notice. This class checks such rules directly, by watching the core's
// inputs, outputs and public state. All times are on the server's own clock.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "replicated_log/node/common/pump.hpp"
#include "replicated_log/raft/core.hpp"
#include "simulation/sim/checkers/judges.hpp"
#include "simulation/sim/checkers/leader_conduct.hpp"
#include "support/base/ids.hpp"

namespace quorate::sim {

class Conduct {
 public:
  explicit Conduct(Judges& judges) : judges_(&judges), leader_(judges) {}

  // ---- The lifetime of a process.
  // Call this when the process starts. `may_lack_last` is true if the log's last record may have been lost.
  // Other log damage does not set that flag. The simulator sets `may_have_lost` if the server's disk may have
  // lost a write.
  void begins(const raft::Core& core, bool may_lack_last, bool may_have_lost);
  // Call this at each tick at which the server takes clients, which shows that it has caught up with a leader.
  void serves() { life_.has_served = true; }
  void ends(const raft::Core& core) { ended_in_doubt_ = life_.may_lack_last && core.is_in_doubt(); }
  void ticks(const raft::Core& core, MonoTime now);  // Call it right before the core's tick().

  // ---- Inputs. Call hears() before the core handles a message, and has_heard() afterwards.
  void hears(const raft::Core& core, NodeId from, const raft::Message& message, MonoTime now);
  void has_heard(const raft::Core& core, bool is_refused);
  void learns_of_death(const raft::Core& core, NodeId peer);

  // ---- Outputs. Call obeys() for each output, says() for each sent message, and rests() when no output is left.
  void obeys(const raft::Core& core, const node::Output& output) { leader_.obeys(core, output); }
  void says(const raft::Core& core, NodeId to, const raft::Message& message);
  void rests(const raft::Core& core, MonoTime now);

 private:
  // The core's state before it handles a message.
  struct Before {
    Term term{};
    NodeId vote{};
    NodeId leader{};
    raft::Role role{};
    MonoTime deadline{};  // The election deadline, if the server is a follower.
    bool is_in_doubt = false;
  };
  // The leader from which this server last heard.
  struct Heard {
    NodeId leader{};
    MonoTime at{};
    bool is_gone = false;  // The leader's process has exited, or it has told this server to campaign.
  };
  // A reply that this server owes. `to` has sent a message in the old `term`, and must be told the newer one.
  struct Debt {
    NodeId to{};
    Term term{};
  };
  // The state that is reset whenever the process restarts.
  struct Life {
    std::optional<MonoTime> began = {};  // The time of the first tick.
    MonoTime tick{};                     // The time of the latest tick.
    MonoTime tick_before_message{};
    Term first_term{};
    Index needed{};         // The cluster's highest commit index when the process started.
    raft::LogId longest{};  // The last entry of the most up-to-date log that any voter has reported in a vote request.
    // The vote requests that the server is allowed to answer, as pairs of candidate and campaign number. Requests that
    // must be ignored because of leader stickiness or a lease are left out.
    std::set<std::pair<NodeId, std::uint64_t>> askers = {};
    bool may_lack_last = false;
    bool is_in_doubt = false;
    bool may_have_lost = false;
    bool has_served = false;
    Heard heard = {};
    bool is_ordered = false;  // The leader has told this server to campaign at once.
    std::optional<Debt> debt = {};
    std::uint64_t campaign = 0;  // The number of the server's latest campaign.
    Term called{};               // The term of the latest election that the server started.
    std::size_t lost = 0;        // The number of consecutive elections that the server has started without result.
    MonoTime patience{};         // The earliest time at which the server may start its next election.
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
  std::set<std::uint64_t> campaigns_;  // The campaign numbers used so far, across restarts.
  Life life_;
  NodeId from_{};  // The sender of the message that the core is handling.
  Term term_{};
  // The message being handled. Appends, heartbeats and snapshot chunks are not stored here.
  std::optional<raft::Message> message_;
  bool is_contradicted_ = false;  // The message conflicts with an entry that is committed here.
  MonoTime now_{};
  Before before_;  // The core's state before the message.
};

}  // namespace quorate::sim
