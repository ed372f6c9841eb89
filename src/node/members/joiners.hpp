#pragma once

// Who asks to join, and what a leader does about it (R-118; design chapter 5): a server that is listed is taken in; one
// that lost its disk comes back as another, and its former self goes first. Nothing is remembered of a change under
// way: as long as the configuration is not as it should be, the next step is asked for again. Pure.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "formats/server_line.hpp"
#include "paxos/cluster.hpp"
#include "raft/common/configuration.hpp"

namespace quorate::node {

class Joiners {
 public:
  // What this server's files list, ascending by id, and the cluster's election timeout.
  Joiners(std::span<const formats::ServerLine> listed, std::int64_t election_ms)
      : listed_(listed), election_ms_(election_ms) {}

  void set_listed(std::span<const formats::ServerLine> listed) { listed_ = listed; }

  // A server that belongs to no cluster asked this one, whoever leads. `is_twin`: while the member of its id, another
  // one, was connected here.
  void asked(const paxos::Seat& seat, bool is_twin, MonoTime now);

  // It asked so for long, and replaces nobody (F-702).
  [[nodiscard]] bool is_twin(const paxos::Seat& seat) const {
    const auto twin = twins_.find(seat.id);
    return twin != twins_.end() && twin->second == seat.incarnation;
  }

  // Whether a removed member waits to be admitted again with a new data directory.
  [[nodiscard]] bool has_returning(const raft::Configuration& current) const;

  // Members that went without a client's asking, with their addresses (ChangeDriver::departed).
  void set_departed(std::map<NodeId, std::string> departed) { departed_ = std::move(departed); }
  void set_refused(std::set<NodeId> refused) { refused_ = std::move(refused); }  // From ChangeDriver.

  // Where the member of this id should be, this one answers: as a proof that the member is not there any more.
  void found_at_home(const paxos::Seat& seat) { at_home_[seat.id] = seat.incarnation; }

  struct Step {
    std::vector<raft::Member> target;  // For Core::change_members().
    std::string words;                 // What it does, for the log.
    bool is_warning = false;
  };
  // The leader's, several times a second. `is_connected`: a link with the member of this id stands. nullopt: nobody
  // waits, or has to wait longer.
  [[nodiscard]] std::optional<Step> next(const raft::Configuration& current,
                                         const std::function<bool(NodeId)>& is_connected, MonoTime now);
  // Where clients move no members (reconfigEnabled, reconfigMovesServers) the files say where everybody is: what it
  // takes for /zookeeper/config to say so too.
  [[nodiscard]] std::optional<Step> follow_files(const raft::Configuration& current) const;
  // For a cluster that is forming (Node::is_forming()): the members with every listed participant as a voter. Those
  // that have not joined are awaited.
  [[nodiscard]] std::vector<raft::Member> with_listed_voters(const raft::Configuration& current) const;
  // While it is forming, next() promotes nobody: two voters of five would be a majority.
  void set_forming(bool is_forming) { is_forming_ = is_forming; }
  // The core did not take the last step: another one is next, so that who cannot be admitted holds up nobody.
  void put_off();
  // Another server leads: what was seen of links counts no more when this one leads again.
  void pause() {
    unseen_since_.clear();
    unlinked_since_.clear();
    at_home_.clear();
  }

 private:
  struct Joiner {
    paxos::Seat seat;
    MonoTime asked{};
    std::optional<MonoTime> twin_since = {};  // Asked beside the member without a break.
  };
  [[nodiscard]] std::optional<Step> step_for(const raft::Configuration& current, const Joiner& joiner,
                                             const std::function<bool(NodeId)>& is_connected, MonoTime now);
  [[nodiscard]] static Step welcome(const raft::Configuration& current, const Joiner& joiner);
  [[nodiscard]] Step admit(const raft::Configuration& current, const Joiner& joiner,
                           const formats::ServerLine& line) const;
  [[nodiscard]] std::optional<Step> promote(const raft::Configuration& current,
                                            const std::function<bool(NodeId)>& is_connected);
  [[nodiscard]] std::string address_of(const raft::Member& member) const;
  void make_way(std::vector<raft::Member>& members, const std::string& address) const;
  [[nodiscard]] std::optional<Step> replace(const raft::Configuration& current, const raft::Member& former,
                                            const paxos::Incarnation& successor,
                                            const std::function<bool(NodeId)>& is_connected, MonoTime now);

  std::span<const formats::ServerLine> listed_;
  std::int64_t election_ms_;
  std::map<NodeId, Joiner> joiners_;
  std::map<NodeId, std::string> departed_;  // Listed nowhere if a client had admitted them (reconfig).
  std::set<NodeId> refused_;
  bool is_forming_ = false;
  bool was_promotion_ = false;      // The last step that was told.
  bool is_promotion_next_ = false;  // Before the joiners.
  NodeId last_{};                   // Whose step was told last.
  NodeId begin_behind_{};           // Whom the next look begins behind.
  NodeId promoted_before_{};
  NodeId promoted_{};  // Who was to get its vote last.
  std::map<NodeId, paxos::Incarnation> at_home_;
  std::map<NodeId, paxos::Incarnation> twins_;  // F-702: of members that were there all the same.
  std::map<NodeId, MonoTime> unseen_since_;     // Members whose successors wait: since when no link with them stands.
  std::map<NodeId, MonoTime> unlinked_since_;   // The same for every member, whether or not a successor waits.
};

}  // namespace quorate::node
