// The lab's protocol `raft`: a cluster of production cores, with its commands and its description.

#include "simulation/lab/framework/protocol.hpp"

#include <algorithm>
#include <iterator>
#include <tuple>
#include <utility>

#include "replicated_log/raft/testing/cluster.hpp"
#include "simulation/lab/framework/commands.hpp"
#include "simulation/lab/raft/server.hpp"
#include "simulation/sim/cluster/message_fields.hpp"

namespace quorate::lab {
namespace raft_lab {
namespace {

// In the order of enum Variant, after `none`.
std::vector<Named> wrong_variants() {
  return {
      {"forget-vote", "A server does not remember its vote after a restart."},
      {"ack-before-sync", "A server votes and acknowledges entries before they are on its disk."},
      {"vote-by-index", "A voter compares only the lengths of the logs, not the terms of their last entries."},
      {"commit-old-terms",
       "A leader commits an entry of an earlier term once a majority stores it (figure 8). It sends one entry a "
       "message."},
      {"local-reads", "A server answers reads from its own state, without asking a majority."},
      {"reply-early", "The leader acknowledges a write as soon as it has appended it to its own log."},
      {"campaign-once", "A candidate has no timeout, so it waits for ever after an election without a winner."},
  };
}

Variant variant_of(const Setup& setup) {
  const std::vector<Named> variants = wrong_variants();
  const auto found = std::ranges::find(variants, setup.variant, &Named::name);
  return found == variants.end() ? Variant::none : static_cast<Variant>(found - variants.begin() + 1);
}

class RaftCluster final : public Cluster {
 public:
  RaftCluster(World& world, const Setup& setup)
      : world_(world),
        options_{.variant = variant_of(setup),
                 .snapshot_interval = static_cast<std::uint64_t>(setup.number("snapshot"))},
        checker_(world, options_.variant == Variant::commit_old_terms),
        disks_(setup.servers) {
    config_.timing.heartbeat_us = setup.number("heartbeat");
    config_.timing.election_us = setup.number("election");
    config_.has_pre_vote = setup.is_on("pre-vote");
    config_.has_check_quorum = setup.is_on("check-quorum");
    config_.has_stickiness = setup.is_on("stickiness");
    config_.has_leases = setup.is_on("leases");
    config_.has_term_check = false;  // The course teaches the ReadIndex of the dissertation.
    // commit-old-terms sends one entry per message. Otherwise the new leader's no-op would usually arrive together with
    // the old entries, and hide the mistake.
    config_.limits.message_entries_max =
        options_.variant == Variant::commit_old_terms ? 1 : static_cast<std::size_t>(setup.number("batch"));
    config_.limits.snapshot_parts_max = 1;  // One chunk at a time is easier to follow on screen.
    config_.limits.tail_entries_max = SIZE_MAX;
    config_.limits.tail_bytes_max = SIZE_MAX;
    config_.codec = raft::testing::test_codec();
    std::vector<Id> voters;
    for (Id id = 1; id <= setup.servers - setup.number("spares"); ++id) {
      voters.push_back(id);
    }
    for (const Id id : voters) {
      disks_[id - 1].snapshot.configuration.configuration.members = raft::testing::voters(voters);
    }
  }

  [[nodiscard]] std::vector<NodeInfo> nodes() const override { return std::vector<NodeInfo>(disks_.size()); }

  [[nodiscard]] std::unique_ptr<Node> boot(Id id) override {
    config_.self = node_id(id);
    return std::make_unique<Server>(world_, id, config_, options_, disks_[id - 1], checker_);
  }

  void check(Id id) override {
    if (world_.is_up(id)) {
      checker_.observe(id, server(id).core(), server(id).commit());
      watch_leader(id);
    } else {
      checker_.observe_crash(id, server(id).core());
    }
  }

  void requested(Id id, const Request& request) override { checker_.replies().requested(id, request); }
  void replied(std::uint64_t request, bool is_ok, std::string_view result) override {
    checker_.replies().replied(request, is_ok, result);
  }

  void check_liveness() override {
    if (leader() == 0) {
      world_.violate("liveness", "there is no leader");
      return;
    }
    const raft::Core& core = server(leader()).core();
    for (const raft::Member& member : core.configuration().members) {
      const Index commit = server(static_cast<Id>(raw(member.id))).commit();
      if (commit != core.log().last().index) {
        world_.violate("liveness", fmt::format("{} has committed {} of the leader's {} entries",
                                               server_name(raw(member.id)), raw(commit), raw(core.log().last().index)));
      }
    }
  }

  [[nodiscard]] Id leader() const override {
    return newest_leader(
        world_.size(), [this](Id id) { return world_.is_up(id) && server(id).core().role() == raft::Role::leader; },
        [this](Id id) { return server(id).core().term(); });
  }

  // Reads come from random_fault(), so that a run without faults has writes only.
  [[nodiscard]] std::string random_fault(Prng& random) override {
    const auto one = random.between(1, world_.size());
    const auto other = random.between(1, world_.size());
    switch (random.below(5)) {
      case 0:
        return fmt::format("transfer leader {}", one);
      case 1:  // Firing a timer early acts like a fast clock, which leases do not tolerate.
        return config_.has_leases ? "read leader" : fmt::format("campaign {},{}", one, other);
      case 2:
        return "unseat";
      default:
        return fmt::format("read {}", one);
    }
  }

  Result<void> command(const Words& words) override {
    if (words[0] == "campaign") {
      return campaign(words[1]);
    }
    if (words[0] == "snapshot") {
      return snapshot(words[1]);
    }
    if (words[0] == "unseat") {
      return unseat();
    }
    const auto id = world_.parse_node(words[1]);
    if (!id) {
      return std::unexpected(id.error());
    }
    if (words[0] == "disk") {
      return set_disk(*id, words);
    }
    if (words[0] == "drop-reply") {
      if (world_.is_up(*id)) {
        server(*id).drop_next_reply();
      }
      return {};
    }
    const auto targets = parse_nodes(world_, words[2]);
    if (!targets || (words[0] == "transfer" && targets->size() != 1)) {
      return targets ? invalid("leadership goes to one server") : std::unexpected(targets.error());
    }
    if (!world_.is_running(*id) || checker_.is_broken()) {
      return invalid(fmt::format("{} is not running", server_name(*id)));
    }
    if (words[0] == "transfer") {
      server(*id).transfer_leadership(targets->front());
    } else {
      server(*id).change_members(*targets);
    }
    check(*id);
    return {};
  }

 private:
  // The state of the `unseat` command, which cuts off several leaders in a row. That leaves conflicting entries of
  // several terms in the logs, as in figure 8 of the Raft paper. Faults at random moments almost never do that.
  struct Unseating {
    Time until = 0;
    Term term{};  // The term of the last leader that was cut off.
    bool waits_for_commit = false;
  };

  [[nodiscard]] Server& server(Id id) const { return static_cast<Server&>(world_.node(id)); }

  Result<void> campaign(const std::string& word) {
    const auto ids = parse_nodes(world_, word);
    if (!ids) {
      return std::unexpected(ids.error());
    }
    for (const Id id : *ids) {
      if (world_.is_up(id) && server(id).core().role() != raft::Role::leader && !checker_.is_broken()) {
        world_.say("The election timer of {} runs out.", server_name(id));
        std::ignore = world_.execute("campaign", fmt::format("timeout {}", id));
      }
    }
    return {};
  }

  Result<void> snapshot(const std::string& word) {
    const auto ids = parse_nodes(world_, word);
    if (!ids) {
      return std::unexpected(ids.error());
    }
    for (const Id id : *ids) {
      if (world_.is_running(id) && !checker_.is_broken()) {
        server(id).take_snapshot();
      }
    }
    return {};
  }

  Result<void> unseat() {
    const Id id = leader();
    if (id == 0 || world_.size() < 2 || checker_.is_broken()) {
      return invalid("there is no leader with followers");
    }
    unseating_ = Unseating{.until = world_.now() + seconds(2), .term = {}, .waits_for_commit = false};
    cut_off(id);
    return world_.execute("unseat", fmt::format("write {} lonely", id));
  }

  // During `unseat`, cuts off each new leader, alternately right after its election and at its first commit.
  void watch_leader(Id id) {
    const raft::Core& core = server(id).core();
    if (world_.now() >= unseating_.until || core.role() != raft::Role::leader || core.term() <= unseating_.term) {
      return;
    }
    if (elected_.first != core.term()) {
      elected_ = {core.term(), server(id).commit()};
    }
    if (!unseating_.waits_for_commit || server(id).commit() > elected_.second) {
      unseating_.waits_for_commit = !unseating_.waits_for_commit;
      cut_off(id);
    }
  }

  void cut_off(Id id) {
    unseating_.term = server(id).core().term();
    world_.after(0, [this, id] { std::ignore = world_.execute("unseat", fmt::format("cut {} all", id)); });
    world_.after(ms(500), [this, id] { std::ignore = world_.execute("unseat", fmt::format("heal {} all", id)); });
  }

  Result<void> set_disk(Id id, const Words& words) {
    const auto is_fresh = [this](Id one) { return server(one).core().role() == raft::Role::follower; };
    for (Id one = 1; one <= disks_.size(); ++one) {
      if (world_.now() > 0 || !is_fresh(one)) {
        return invalid("disks are set at the start, before any time has passed and before any election");
      }
    }
    constexpr std::int64_t term_max = 1'000'000;
    const auto term = parse_in_range(words[2], 0, term_max);
    if (!term) {
      return std::unexpected(term.error());
    }
    std::vector<raft::Entry> entries;
    for (const std::string& word : words.size() > 3 ? split_at(words[3], ',') : Words()) {
      const auto low = static_cast<std::int64_t>(entries.empty() ? 1 : raw(entries.back().term));
      const auto entry_term = parse_in_range(word, low, *term);
      if (!entry_term) {
        return invalid(entry_term.error().message + ": terms rise along the log, up to the server's term");
      }
      raft::Entry& entry = entries.emplace_back();
      entry.term = Term{static_cast<std::uint64_t>(*entry_term)};
      entry.index = Index{entries.size()};
    }
    disks_[id - 1].hard_state = raft::HardState{.term = Term{static_cast<std::uint64_t>(*term)}, .vote = {}};
    disks_[id - 1].entries = std::move(entries);
    world_.reload(id);
    return {};
  }

  World& world_;
  ShellOptions options_;
  Checker checker_;
  raft::Config config_;
  std::vector<Disk> disks_;
  Unseating unseating_;
  std::pair<Term, Index> elected_;  // The newest leader's term, and its commit index at its election.
};

Result<std::unique_ptr<Cluster>> create_raft_cluster(World& world, const Setup& setup) {
  if (setup.number("election") < 2 * setup.number("heartbeat")) {
    return invalid("the parameter election must be at least twice the parameter heartbeat");
  }
  if (setup.number("spares") >= setup.servers) {
    return invalid("the parameter spares must be less than the number of servers");
  }
  if (setup.is_on("leases") && !(setup.is_on("check-quorum") && setup.is_on("stickiness"))) {
    return invalid("the parameter leases needs the parameters check-quorum and stickiness");
  }
  return std::make_unique<RaftCluster>(world, setup);
}

std::vector<LegendEntry> raft_legend() {
  return {
      {"vote", "RequestVote", "A candidate asks for a vote, and names the last entry of its log."},
      {"vote-reply", "RequestVote reply", "Grants or refuses the vote."},
      {"append", "AppendEntries",
       "The leader sends entries, the index and term of the one before them, and its commit index."},
      {"append-reply", "AppendEntries reply", "Says how far the logs agree, or where the leader should try next."},
      {"heartbeat", "",
       "Keeps followers from starting an election. The paper uses an empty AppendEntries; a separate message need not "
       "wait behind large entries."},
      {"heartbeat-reply", "", "Confirms that the sender still follows this leader."},
      {"commit", "",
       "An empty AppendEntries that announces a new commit index at once, and gets no reply. In the paper, that news "
       "waits for the next AppendEntries."},
      {"snapshot", "InstallSnapshot", "Carries a part of the snapshot to a follower that needs deleted entries."},
      {"snapshot-reply", "InstallSnapshot reply", "Names the byte that the follower wants next."},
      {"pre-vote", "PreVote", "A trial RequestVote that changes no term. The dissertation adds it."},
      {"pre-vote-reply", "PreVote reply", "Says whether the server would grant its vote."},
      {"timeout-now", "TimeoutNow", "The leader tells its successor to start an election. The dissertation adds it."},
      {"read-index", "ReadIndex",
       "A follower asks how far it must apply the log before it answers a read. The dissertation adds it."},
      {"read-index-reply", "ReadIndex reply", "Names that index, once the leader is sure that it still leads."},
  };
}

}  // namespace
}  // namespace raft_lab

Protocol raft_protocol() {
  Protocol protocol;
  protocol.name = "raft";
  protocol.summary = "Raft: the consensus core that Quorate's servers run";
  protocol.promises = {
      "All servers apply the same writes in the same order, and an acknowledged write is never lost.",
      "Reads are linearizable at any server: the leader confirms each with a majority (ReadIndex).",
      "Safety does not depend on timing, or on how many servers are down.",
      "Writes succeed while a majority is up and can exchange messages well within the election timeout.",
  };
  protocol.limits = {
      "A minority cannot commit anything, so its clients wait or fail.",
      "Two servers can both believe that they lead, in different terms. Only the newer one can commit.",
      "A write that was not acknowledged may still be committed. A client that retries needs deduplication.",
      "With leases=on, a read can be stale if a clock stands still or a timer fires early.",
      "It does not survive servers that lie, or disks that lose synced data.",
  };
  protocol.message_types = sim::raft_message_types();
  protocol.legend = raft_lab::raft_legend();
  protocol.invariants = {
      {"election-safety", "Election Safety: at most one leader is elected in a term."},
      {"one-vote-per-term", "A server votes for at most one candidate in a term."},
      {"log-matching",
       "Log Matching: logs that have an entry with the same index and term are identical up to that entry."},
      {"leader-completeness", "Leader Completeness: a leader has every entry that was committed in an earlier term."},
      {"state-machine-safety", "State Machine Safety: no two servers commit different entries at the same index."},
      {"durability", "An entry that a server has acknowledged survives its crash."},
  };
  std::ranges::copy(ReplyChecker::invariants(ReplyChecker::Reads::linearizable),
                    std::back_inserter(protocol.invariants));
  protocol.invariants.push_back(
      {"liveness", "After the faults end, there is a leader and every member commits its whole log."});
  protocol.liveness = "liveness";
  protocol.variants = raft_lab::wrong_variants();
  protocol.parameters = {
      {"heartbeat", "50ms", "1ms..10s", "The interval between heartbeats."},
      {"election", "300ms", "2ms..60s", "Election timeouts are drawn from this duration to twice as much."},
      {"batch", "64", "1..16384", "The most entries in one append message."},
      {"pre-vote", "on", "on|off", "A server asks whether it could win before it starts an election."},
      {"check-quorum", "on", "on|off", "A leader steps down when it has not heard from a majority."},
      {"stickiness", "on", "on|off", "A server ignores candidates while it hears from a leader."},
      {"leases", "off", "on|off", "A leader that a majority has just confirmed answers reads without asking again."},
      {"spares", "0", "0..8", "The last servers that start outside the configuration."},
      {"snapshot", "0", "0..1000000", "A server takes a snapshot after this many entries; 0 means never."},
  };
  protocol.commands = {
      {"campaign", "NODES", "The election timers of these servers run out now."},
      {"members", "NODE VOTERS", "Asks this server to change the set of voters."},
      {"transfer", "NODE TARGET", "Asks this server to transfer its leadership."},
      {"snapshot", "NODES", "These servers take a snapshot now, and delete the entries that it covers."},
      {"drop-reply", "NODE", "This server does not send its next answer to a write that it has appended."},
      {"unseat", "", "Cuts off the leader with a new write, and each leader of the next 2 s, for 500 ms each."},
      {"disk", "NODE TERM [TERMS]", "At the start: sets a server's term and the terms of its log, such as 1,1,4."},
  };
  protocol.servers = 5;
  protocol.survives = {
      .loss = true, .duplication = true, .delay = true, .partition = true, .crash = true, .pause = true};
  protocol.create = raft_lab::create_raft_cluster;
  return protocol;
}

}  // namespace quorate::lab
