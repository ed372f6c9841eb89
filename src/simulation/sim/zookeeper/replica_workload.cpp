#include "simulation/sim/zookeeper/replica_workload.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "simulation/sim/history/linearizability.hpp"
#include "zookeeper/replica/common/lock_hold.hpp"

namespace quorate::sim {

ReplicaWorkload::ReplicaWorkload(const Surroundings& around, std::uint64_t seed)
    : around_(around),
      seed_(seed),
      chronicle_(around.judges),
      society_{.around = around, .servers = servers_, .chronicle = chronicle_},
      times_(around, servers_, fork(seed, 724)) {
  if (around_.knobs.lock_hold_ms > 0) {
    chronicle_.begin_with_lock_hold(around_.knobs.lock_hold_ms);
  }
  around_.judges.tell_of_commits([this](const raft::Entry& entry) {
    const Written& written = chronicle_.committed(entry);
    times_.committed(entry, written);
    if (written.kind == wire::CommandKind::expire_session && !written.is_void) {
      judge_expiry(entry.term, written);
    }
    if (chronicle_.find_session(replica::lock_hold_session) != nullptr) {
      judge_held_write(written);
    }
    level_rises_ += around_.knobs.scenario == Scenario::upgrade && written.level > around_.knobs.held_level ? 1U : 0U;
    keeper_writes_ += written.is_extension ? 1U : 0U;
    subtrees_removed_ += written.opcode == wire::Opcode::remove_recursive && written.changes.size() > 1 ? 1U : 0U;
  });
}

// I-206, R-716: a server may expire a session only after it has been the leader for at least the session's timeout.
void ReplicaWorkload::judge_expiry(Term term, const Written& written) {
  const Judges::Reign reign = around_.judges.reign(term);
  const std::int64_t waited_us = elapsed_us(reign.since, around_.scheduler.now());
  const bool has_drifted = servers_[raw(reign.leader) - 1]->clock().has_drifted();
  if (around_.judges.checks("I-206", unless("drifted-clock", has_drifted)) &&
      waited_us < std::int64_t{written.timeout_ms} * 1000) {
    around_.judges.violate(
        "I-206", fmt::format("server {} expires session {:x} after leading for only {} ms of its {} ms timeout",
                             raw(reign.leader), raw(written.session), waited_us / 1000, written.timeout_ms));
  }
  society_.expired.emplace(written.session, Society::Expiry{.at = around_.scheduler.now(), .by = reign.leader});
}

// the hold on locks keeps ephemeral creates back, and no other write.
void ReplicaWorkload::judge_held_write(const Written& written) {
  writes_during_hold_ += written.changes.empty() ? 0U : 1U;
  for (const ZnodeChange& change : written.changes) {
    const ZnodeVersion* const znode = chronicle_.find(change.path, chronicle_.last());
    if (around_.judges.checks("R-432") && znode != nullptr &&
        chronicle_.find_session(SessionId{znode->stat.ephemeral_owner}) != nullptr) {
      around_.judges.violate("R-432", change.path + " is created as an ephemeral znode during the hold (R-445)");
    }
  }
}

ReplicaWorkload::~ReplicaWorkload() = default;

std::unique_ptr<Server> ReplicaWorkload::make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                                     std::uint64_t seed) {
  auto server = std::make_unique<ReplicaServer>(id, around_, founding, is_founder, seed, servers_, chronicle_);
  servers_.push_back(server.get());
  server->check_time(times_);
  times_.add(*server);
  return server;
}

void ReplicaWorkload::begin() {
  Prng seeds = fork(seed_, 4);
  for (unsigned number = 1; number <= around_.knobs.users; ++number) {
    users_.push_back(std::make_unique<User>(society_, number, Prng(seeds.next_u64())));
    users_.back()->begin();
  }
  society_.has_caps = CappedNeighbour::is_in_run(seed_);
  if (society_.has_caps) {
    neighbour_ = std::make_unique<CappedNeighbour>(society_, Prng(seeds.next_u64()), [this] {
      return std::ranges::any_of(users_, [](const auto& user) { return user->is_waiting(); });
    });
  }
  for (ReplicaServer* server : servers_) {
    readers_.push_back(std::make_unique<ReadOnlyClient>(society_, *server, Prng(seeds.next_u64())));
  }
}

std::int64_t ReplicaWorkload::answer_lag_us() const {
  return 10 * around_.knobs.loop_lag_us + (society_.has_caps ? CappedNeighbour::visitor_delay_us : 0);
}

std::string ReplicaWorkload::what_waits() const {
  const auto waiting = std::ranges::count_if(users_, [](const auto& user) { return user->is_waiting(); });
  if (waiting > 0) {
    return fmt::format("{} users wait", waiting);
  }
  if (neighbour_ != nullptr && !neighbour_->has_left()) {
    return "the capped client waits";
  }
  if (changes_members()) {
    return "a user's reconfig is still in progress";
  }
  // Wait for orphaned sessions to expire. Their clients have crashed, or never got the reply that created the session.
  const auto left = std::ranges::find_if(chronicle_.sessions(), [this](const auto& session) {
    return std::ranges::none_of(users_, [&session](const auto& user) { return raw(user->session()) == session.first; });
  });
  if (left != chronicle_.sessions().end()) {
    return fmt::format("session {:x} lives on without a user", left->first);
  }
  return chronicle_.has_passing_znodes() ? "containers or TTL znodes await cleanup" : times_.what_waits();
}

bool ReplicaWorkload::changes_members() const {
  return chronicle_.members().is_changing() || society_.has_wishes();
}

void ReplicaWorkload::try_write(NodeId at, std::function<void()> on_success) {
  probes_.try_write(*servers_[raw(at) - 1], std::move(on_success));
}

void ReplicaWorkload::ask_all(NodeId /*leader*/, const std::vector<NodeId>& members) {
  for (const NodeId id : members) {
    visitors_.push_back(std::make_unique<Visitor>(around_.scheduler, *servers_[raw(id) - 1]));
  }
}

std::vector<std::string> ReplicaWorkload::unanswered() const {
  return unanswered_of(visitors_);
}

void ReplicaWorkload::judge() {
  const bool has_read =
      std::ranges::any_of(servers_, [](const ReplicaServer* server) { return server->counters().reads_by_lease > 0; });
  if (!around_.knobs.asks_for_leases && around_.judges.checks("R-702") && has_read) {
    around_.judges.violate("R-702", "a read relied on a leader's lease, although no client asked for lease reads");
  }
  for (const auto& user : users_) {
    user->judge_refusals();
  }
  const SearchLimits limits{.steps = around_.knobs.second_search_steps, .seen_bytes = 512U << 20};
  const Linearizability found = check_linearizable(society_.history, limits);
  if (around_.judges.checks("I-203", unless("undecided-history", found.verdict == Verdict::gave_up)) &&
      found.verdict == Verdict::broken) {
    around_.judges.violate("I-203", describe(society_.history, found));
  }
  undecided_histories_ += found.verdict == Verdict::gave_up ? 1U : 0U;
}

void ReplicaWorkload::go_on_after_loss(bool is_needed, const std::function<void(std::int64_t)>& run_for) {
  loss_trial_.run(is_needed, run_for);
}

void ReplicaWorkload::add_to(Report& report) const {
  loss_trial_.add_to(report);
  report.answered += society_.answered;
  report.unanswered += society_.unanswered;
  report.undecided_histories += undecided_histories_;
  report.goals["sessions given"] += society_.sessions.size();
  report.goals["sessions resumed"] += society_.resumed;
  report.goals["sessions found expired"] += society_.lost;
  report.goals["sessions left without a word"] += society_.left;
  report.goals["expiries made void by a resume"] += chronicle_.outlived();
  report.goals["steps of wall clocks"] += times_.steps();
  report.goals["TTLs checked against the true time"] += times_.checked_ttls();
  report.goals["rises of the feature level"] += level_rises_;
  report.goals["writes during a hold on locks"] += writes_during_hold_;
  report.goals["watch events"] += society_.events;
  for (const auto& reader : readers_) {
    report.goals["reads in read-only sessions"] += reader->reads();
    report.goals["reads in read-only sessions after a repair or resync"] += reader->reads_after_loss();
  }
  for (const ReplicaServer* server : servers_) {
    const Counters& counters = server->counters();
    const auto [admissions, retirements, address_updates, first_voters, roles, groups, demotions] =
        counters.membership_changes;
    report.goals["syncs and linearizable reads that went with a write"] += server->barriers_saved();
    report.goals["requests delayed by a cap"] += server->delayed_requests();
    report.goals["new sessions delayed by a cap"] += server->delayed_sessions();
    report.goals["writes refused for memory"] += counters.refused_for_memory;
    report.goals["servers let in, or their former selves removed"] += admissions;
    report.goals["members retired because no file lists them"] += retirements;
    report.goals["members that left while they ran"] += counters.running_members_retired;
    report.goals["logged addresses updated from the files"] += address_updates;
    report.goals["roles changed by the files"] += roles;
    report.goals["demotions of dropped voters"] += demotions;
    report.goals["groups changed by the files"] += groups;
    report.goals["first voters added in one change"] += first_voters;
    report.goals["restarts to load a snapshot"] += counters.reloads;
    report.goals["removed servers recalled and reset"] += counters.resets;
    report.goals["rounds of a relocated server"] += counters.relocated_rounds;
    report.goals["rounds with a member reached at its logged address"] += counters.logged_address_rounds;
    report.goals["rounds of a sole voter that waits"] += counters.forming_rounds;
    report.goals["rounds of evicting clients from a full disk"] += counters.eviction_rounds;
  }
  const auto answered = [this](tree::Status status) {
    const auto found = society_.members_answered.find(status);
    return found == society_.members_answered.end() ? 0 : found->second;
  };
  report.goals["members changed by users"] += answered(tree::Status::ok);
  report.goals["users' changes of members: one at a time"] += answered(tree::Status::reconfig_in_progress);
  report.goals["users' changes of members: overtaken"] += answered(tree::Status::bad_version);
  report.goals["users' changes of members: given up"] += answered(tree::Status::new_config_no_quorum);
  report.goals["writes refused"] += society_.refused;
  report.goals["Keeper's writes"] += keeper_writes_;
  report.goals["Keeper's writes: subtrees removed"] += subtrees_removed_;
  for (const auto& user : users_) {
    report.goals["Keeper's reads"] += user->witness().keeper_reads();
  }
}

}  // namespace quorate::sim
