#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

// The latest leader changes that one server has seen, each with the cause as far as this server could tell. It only
// watches the consensus core, and has no influence on it.
class LeaderHistory {
 public:
  static constexpr std::size_t changes_max = 64;

  struct Observation {
    Term term{};
    NodeId leader{};
    bool has_voted = false;  // This server has voted in `term`.
    MonoTime contact{};      // The last contact with the leader or, on the leader, with a quorum.
    MonoTime now{};
    std::uint64_t wall_ms = 0;
  };

  LeaderHistory(NodeId self, std::int64_t election_ms) : self_(self), election_ms_(election_ms) {}

  // Call this in every iteration of the event loop.
  void observe(const Observation& seen);
  void note_abdication(const Abdication& abdication, MonoTime now);
  void note_process_ended(NodeId server, MonoTime now);

  [[nodiscard]] const std::vector<LeaderChange>& changes() const { return changes_; }  // Oldest first.
  // How many changes since the start had a failure as their cause, or no known cause.
  [[nodiscard]] std::uint64_t unplanned() const { return unplanned_; }
  // The change that is under way, if the last leader has been lost.
  [[nodiscard]] std::optional<LeaderChange> vacancy() const;

 private:
  // What is known about the term of the latest leader.
  struct Reign {
    Term term{};
    NodeId leader{};
    MonoTime contact{};
    std::optional<MonoTime> lost = {};
    std::optional<MonoTime> process_ended = {};
    Abdication abdication = {};
    MonoTime abdicated{};
    MonoTime pause_began{};  // The latest long pause of this server's process while it led.
    MonoTime pause_ended{};
  };
  [[nodiscard]] LeaderChange change_to(NodeId successor) const;

  NodeId self_;
  std::int64_t election_ms_;
  std::optional<Term> first_term_;
  Observation last_;
  Reign reign_;
  std::vector<LeaderChange> changes_;
  std::uint64_t unplanned_ = 0;
};

// One change for each term, newest first, with the best explanation that any member has.
[[nodiscard]] std::vector<LeaderChange> merge_leader_changes(const Survey& survey);
// The best explanation of why there is no leader; nullopt if no member has lost one.
[[nodiscard]] std::optional<LeaderChange> merge_vacancies(const Survey& survey);

[[nodiscard]] std::string_view name_of(LeaderCause cause);
// One sentence, such as "The process of server 2 ended."
[[nodiscard]] std::string explain(const LeaderChange& change);
// Returns a text such as "40 ms" or "1.5 s".
[[nodiscard]] std::string duration_text(std::uint64_t milliseconds);

}  // namespace quorate::admin
