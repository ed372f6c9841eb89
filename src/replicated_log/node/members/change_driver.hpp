#pragma once

// ChangeDriver carries out the membership change that a client has asked for.
//
// The request is an ordinary write that leaves a pending change in the replicated state. Each leader tries to carry
// that change out through Raft, so the change survives an election (F-502). The change ends when the final
// configuration or a leader's refusal is applied. This class's own state is not replicated, and reflects only the
// entries that were applied since the process started.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/node/common/server_list.hpp"
#include "replicated_log/node/members/address_matcher.hpp"
#include "replicated_log/node/writes/write_forwarder.hpp"

namespace quorate::node {

class ChangeDriver {
 public:
  ChangeDriver(raft::Core& core, const AppliedState& state, WriteForwarder& forwarder)
      : core_(core), state_(state), forwarder_(forwarder) {}

  // The application has executed a request to make `servers` the members. `leaving` holds the ids that the request
  // removes, which need not be members. `is_whole` is set if the request listed all members, and was not incremental.
  void on_requested(const ServerList& servers, std::vector<std::uint64_t> leaving, bool is_whole);
  // The application has executed a leader's refusal, which has ended the pending change.
  void on_refused();
  // The node calls these when it has applied a configuration, or installed a snapshot.
  void on_configuration();
  void on_installed();
  // Call it on each tick of a leader that has applied an entry of its term.
  void tick_as_leader(MonoTime now);
  // Raft has finished or aborted a membership change. If it aborted the pending change, the leader proposes a refusal.
  void on_change_ended(const raft::ChangeOutcome& outcome);

  // Records the incarnation of a non-member that has connected. A reconfig that adds this server id admits this
  // incarnation. Call this at any time, and as often as needed.
  void set_candidate(NodeId server, raft::Incarnation incarnation);
  // Sets whether a reconfig that a client submits here may leave only one voter (standaloneEnabled=false). The default
  // is false.
  void allow_single_voter(bool is_allowed) { allows_single_voter_ = is_allowed; }
  // Sets the groups and weights with which a new cluster begins. They come from the configuration file.
  void set_initial_groups(QuorumGroups groups) { initial_groups_ = std::move(groups); }
  // Without a lookup, the addresses in a reconfig are compared as text.
  void set_host_lookup(HostLookup lookup) { lookup_ = std::move(lookup); }
  // If this leader has refused a reconfig since the last call, returns the reason to be logged. Clients get only an
  // error code.
  [[nodiscard]] std::optional<std::string> take_change_refusal() { return std::exchange(refusal_, std::nullopt); }
  // Returns the servers in the pending reconfig or in the configuration that have never connected. The configuration
  // can contain such a server because an observer may be added before it first runs.
  [[nodiscard]] std::vector<formats::ServerLine> wanted_members() const;
  // The addresses of members that were removed because they had lost their disks, and not by a reconfig. A leader
  // admits them again. The list is not stored: it covers the removals that this process has applied.
  [[nodiscard]] const std::map<NodeId, std::string>& departed() const { return departed_; }
  // The servers that a refused reconfig would have added. They may catch up, but do not become voters until another
  // reconfig names them.
  [[nodiscard]] const std::set<NodeId>& refused_joiners() const { return refused_joiners_; }
  [[nodiscard]] bool allows_single_voter() const { return allows_single_voter_; }

 private:
  // This server's attempt, as the leader of `term`, to carry out the change that was requested at log index `asked`.
  struct Attempt {
    Term term{};
    Index asked{};
    MonoTime since{};
    bool is_begun = false;  // The change was passed to Raft, or a refusal is queued.
  };

  void forget_returned();
  void drive_change(const formats::PendingChange& change, MonoTime now);
  void refuse(std::string reason);
  [[nodiscard]] std::optional<std::vector<raft::Member>> target_members(const formats::PendingChange& change,
                                                                        AddressMatcher& matcher) const;
  [[nodiscard]] std::string find_shared_address(const formats::PendingChange& change, AddressMatcher& matcher) const;
  [[nodiscard]] std::string explain_absence(const AddressMatcher& matcher) const;
  [[nodiscard]] const raft::Incarnation* find_candidate(NodeId id) const;

  raft::Core& core_;
  const AppliedState& state_;
  WriteForwarder& forwarder_;
  bool allows_single_voter_ = false;
  // The ids that the request removes, including learners that are hidden from clients.
  std::vector<std::uint64_t> leaving_;
  QuorumGroups initial_groups_;
  Attempt attempt_;
  std::optional<std::string> refusal_;
  std::map<NodeId, raft::Incarnation> candidates_;
  std::map<NodeId, std::string> departed_;
  std::set<NodeId> refused_joiners_;
  HostLookup lookup_;
};

}  // namespace quorate::node
