#pragma once

// Membership managed by configuration files, for clusters that run without reconfig. Operators and supervisors
// remove a server by deleting its server line and stopping it. The leader collects what each reachable member's file
// lists, and retires the members that none of them lists, so that dead voters do not pile up. A running member lists
// itself, unless it has reloaded a file without its line. Roles, groups and weights follow the files in the
// same way.
//
// Invariant: a member is retired, or gets the role in its line, only if the files of every reachable member, and of a
// quorum of the voters, are known to say so. The demotion of dropped voters needs the same reports, but not
// their agreement. A missing report therefore delays a change and never causes one. An observer whose own file keeps it
// an observer has no say about the voters: its file only keeps its own role, and the observers that it lists.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "replicated_log/formats/peer/listed_servers.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "replicated_log/node/members/dropped_voters.hpp"
#include "replicated_log/node/members/joiners.hpp"
#include "replicated_log/paxos/cluster.hpp"
#include "replicated_log/raft/common/configuration.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// How long a member must be without a link before it counts as unreachable. It covers the time that links need to come
// up after a restart or an election.
inline constexpr std::int64_t unreachable_after_ms = 1000;
// How long a voter that is to stay may be without a link before dropped voters are demoted without its report. They
// keep their votes during its restart, so that the cluster survives one more failure.
inline constexpr std::int64_t kept_voter_restart_ms = 5000;
// With reloaded lines, how long a running voter is spared a demotion. Its own file may have dropped it too, which it
// reports only after load balancers have had time to stop routing to it.
inline constexpr std::int64_t leaving_voter_notice_ms = 15'000;

// What the leader knows about another member at this moment.
struct MemberReport {
  bool is_linked = false;
  bool has_acknowledged = false;  // The member has acknowledged an entry from this leader in the current term.
  // The member has acknowledged entries, and is so close behind that the leader still has all the rest in memory.
  bool has_caught_up = false;
  // The servers that the member's file lists. Null if the member has not reported them, because it has reconfig
  // enabled, or has only just connected.
  const formats::ListedServers* listed = nullptr;
};

class Listings {
 public:
  // `own` holds the server lines of this server's file, and must outlive this object.
  Listings(NodeId self, std::span<const formats::ServerLine> own, QuorumGroups groups = {})
      : self_(self), own_(own), own_groups_(std::move(groups)) {}

  // Replaces `own`. Call observe() before the next query.
  void set_own(std::span<const formats::ServerLine> own, QuorumGroups groups = {}) {
    own_ = own;
    own_groups_ = std::move(groups);
  }

  // Says that the servers reload their lines without a restart.
  void set_reloading(bool is_reloading) { is_reloading_ = is_reloading; }

  // The leader calls this several times a second. The other queries answer as of the latest call.
  void observe(const raft::Configuration& current, const std::function<MemberReport(NodeId)>& report_of, MonoTime now);
  // This server no longer leads, or leads a new term: earlier observations do not count.
  void reset();

  // Returns the change that retires one member, or nullopt if none qualifies. Unreachable members are retired first,
  // because that never weakens the quorum. Voters are retired before observers, and the leader last.
  [[nodiscard]] std::optional<Joiners::Step> retire(const raft::Configuration& current) const;

  struct DemotionStep {
    Joiners::Step step;
    QuorumGroups groups;
  };
  // Returns the change that makes observers of the dropped voters on which the cluster depends, and voters of the
  // observers that replace them.
  [[nodiscard]] std::optional<DemotionStep> demote_dropped(const raft::Configuration& current) const;

  // Returns the change that gives one member the role on which all configuration files agree, or nullopt if none is
  // due. Promotions of members that have caught up come first. A voter is demoted only if there are more voters than
  // the files list, or the limit of seven is reached. Unreachable voters are demoted first, and the leader last.
  [[nodiscard]] std::optional<Joiners::Step> change_role(const raft::Configuration& current) const;

  // Returns whether the files of all reachable voters have the same groups and weights as this server's.
  [[nodiscard]] bool agree_on_groups() const { return is_complete_ && !are_groups_disputed_; }

  // Returns the servers in `departed` (ChangeDriver::departed) that a reachable member still lists, and that may
  // therefore return. Each gets its address and role from this server's file if it is listed there.
  [[nodiscard]] std::map<NodeId, std::string> still_listed(const std::map<NodeId, std::string>& departed) const;

  // Returns the removed incarnations whose ids are in this server's configuration file again. They are told to set
  // their data aside and rejoin. That cannot be undone, so pass only a committed configuration. If a newer member has
  // the same id, the old incarnation is returned only if it is in `at_address`, the servers found at members'
  // addresses.
  [[nodiscard]] paxos::Seats recalled(const raft::Configuration& committed, const paxos::Seats& at_address) const;

 private:
  void note_demotion(const raft::Configuration& current, const ReachableFiles& files, MonoTime now);
  void note_observers_file(const raft::Configuration& current, NodeId observer, const formats::ListedServers& listed);
  void note_voters_file(const formats::ListedServers& listed);

  NodeId self_;
  std::span<const formats::ServerLine> own_;
  QuorumGroups own_groups_;
  bool are_groups_disputed_ = false;
  std::map<NodeId, MonoTime> unlinked_since_;
  std::set<NodeId> listed_;    // The ids that the file of this server or of a connected member keeps.
  std::set<NodeId> disputed_;  // The ids that a connected member omits, or lists in another role than this server does.
  std::set<NodeId> caught_up_;
  bool is_reloading_ = false;
  std::optional<MonoTime> dropped_since_;  // Since when the files have called for a demotion.
  std::optional<Demotion> demotion_;       // The part of it that need not wait any longer.
  bool is_complete_ = false;  // Every member has reported or is unreachable, and the reports include a quorum.
};

// Returns the lines that a running server uses after its file has changed from `before` to `file`, both ascending by
// id. Added and deleted lines take effect. An edited line keeps its old value, because a new address needs a restart
//
[[nodiscard]] std::vector<formats::ServerLine> reloaded_lines(std::span<const formats::ServerLine> before,
                                                              std::span<const formats::ServerLine> file);

[[nodiscard]] std::vector<NodeId> listed_ids(std::span<const formats::ServerLine> lines);
[[nodiscard]] formats::ListedServers report_of_lines(std::span<const formats::ServerLine> lines,
                                                     const QuorumGroups& groups = {});

}  // namespace quorate::node
