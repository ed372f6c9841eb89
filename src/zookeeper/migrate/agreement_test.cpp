// The comparison of imported copies, and the agreement on one of them.

#include "zookeeper/migrate/agreement.hpp"

#include <algorithm>
#include <bit>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "zookeeper/migrate/copy.hpp"

namespace quorate::migrate {
namespace {

std::vector<NodeId> ids_up_to(std::uint64_t count) {
  std::vector<NodeId> ids;
  for (std::uint64_t id = 1; id <= count; ++id) {
    ids.push_back(NodeId{id});
  }
  return ids;
}

constexpr std::int64_t zxid_at(std::int64_t epoch, std::int64_t counter) {
  return epoch << 32 | counter;
}

Copy copy_of(std::uint64_t server, std::uint32_t epoch, std::int64_t zxid, std::uint64_t voters = 3) {
  Copy copy;
  copy.server = NodeId{server};
  copy.cluster = {.high = server, .low = static_cast<std::uint64_t>(zxid)};
  copy.current_epoch = epoch;
  copy.last_zxid = zxid;
  copy.voters = ids_up_to(voters);
  return copy;
}

// Returns the id of the server whose copy is chosen, 0 for "wait", or -1 for a refusal.
int winner_of(const std::vector<Copy>& copies, std::uint64_t voters = 3) {
  const Verdict verdict = compare(ids_up_to(voters), copies);
  return verdict.kind == Verdict::Kind::start    ? static_cast<int>(raw(verdict.origin->server))
         : verdict.kind == Verdict::Kind::refuse ? -1
                                                 : 0;
}

TEST(import_comparison, needs_a_majority_and_takes_the_highest) {
  EXPECT_EQ(winner_of({copy_of(1, 1, 9)}), 0);
  EXPECT_EQ(winner_of({copy_of(1, 1, 9), copy_of(3, 1, 8)}), 1);
  EXPECT_EQ(winner_of({copy_of(1, 1, 9, 4), copy_of(3, 1, 8, 4)}, 4), 0);
}

TEST(import_comparison, ranks_the_epoch_before_the_zxid) {
  // Server 1 led epoch 2 and logged a write alone. The leader of epoch 3 has committed a history without it.
  EXPECT_EQ(winner_of({copy_of(1, 2, zxid_at(2, 1)), copy_of(2, 3, zxid_at(1, 5))}), 2);
}

TEST(import_comparison, does_not_count_observers_empty_servers_or_losses) {
  const Copy voter = copy_of(1, 1, 5);
  EXPECT_EQ(winner_of({voter, copy_of(4, 1, 9)}), 0);
  EXPECT_EQ(winner_of({voter, copy_of(2, 0, 0)}), 0);
  Copy lossy = copy_of(2, 1, 9);
  lossy.has_loss = true;
  EXPECT_EQ(winner_of({voter, lossy}), 0);
  EXPECT_EQ(winner_of({voter, lossy, copy_of(3, 1, 4), copy_of(4, 1, 9)}), 1);
  EXPECT_EQ(winner_of({voter, copy_of(2, 1, 9, 2)}), 0);
}

TEST(import_comparison, follows_a_reconfig_that_the_server_lines_miss) {
  Copy reconfigured = copy_of(2, 1, 9);
  reconfigured.recorded_voters = {NodeId{2}, NodeId{4}, NodeId{5}};
  EXPECT_EQ(winner_of({copy_of(1, 1, 5), reconfigured}), 0);
}

TEST(import_comparison, refuses_copies_of_different_ensembles) {
  std::vector<Copy> copies{copy_of(1, 1, 9), copy_of(2, 1, 8), copy_of(3, 1, 7)};
  copies[0].marks = {{1, 100}, {4, 400}};
  copies[2].marks = {{2, 200}, {4, 400}};
  EXPECT_EQ(winner_of(copies), 1);
  copies[2].marks.back().time = 401;
  EXPECT_EQ(winner_of(copies), -1);
  EXPECT_TRUE(find_objection(copies[2], copies[0]));
}

TEST(import_comparison, does_not_start_from_a_copy_that_no_majority_shares_a_transaction_with) {
  std::vector<Copy> copies{copy_of(1, 7, zxid_at(7, 9)), copy_of(2, 1, 8), copy_of(3, 1, 7)};
  copies[0].marks = {{zxid_at(7, 9), 900}};
  copies[1].marks = {{4, 400}, {8, 800}};
  copies[2].marks = {{4, 400}};
  EXPECT_EQ(winner_of({copies[0], copies[1]}), 0);
  EXPECT_EQ(winner_of(copies), 2);
  copies[0].marks.clear();  // An ensemble that has had many elections and no client.
  EXPECT_EQ(winner_of(copies), 2);
  copies[1].marks.clear();  // --trust-ensemble
  EXPECT_EQ(winner_of(copies), 1);
}

TEST(import_comparison, counts_a_partial_copy_but_never_starts_from_it) {
  Copy ahead = copy_of(3, 1, 9);
  ahead.is_partial = true;
  const Copy partial = decode_copy(encode_copy(ahead).view()).value_or(Copy{});
  EXPECT_EQ(winner_of({copy_of(1, 1, 9), partial}), 1);
  EXPECT_EQ(winner_of({copy_of(1, 1, 8), partial}), 0);
  EXPECT_EQ(winner_of({copy_of(1, 1, 8), copy_of(2, 1, 7), partial}), 1);
}

TEST(import_comparison, gives_up_unacknowledged_writes_but_not_those_of_a_later_epoch) {
  const Copy origin = copy_of(1, 2, zxid_at(2, 5));
  EXPECT_FALSE(find_objection(copy_of(3, 2, zxid_at(2, 6)), origin));
  EXPECT_FALSE(find_objection(copy_of(3, 3, zxid_at(2, 6)), origin));
  EXPECT_FALSE(find_objection(copy_of(3, 3, zxid_at(3, 0)), origin));
  EXPECT_TRUE(find_objection(copy_of(3, 3, zxid_at(3, 1)), origin));
}

TEST(import_comparison, samples_overlap_however_far_one_log_lags) {
  const auto sampled = [](std::int64_t last, std::int64_t clock) {
    Loaded loaded;
    loaded.tree = std::make_unique<DataTree>(0);
    for (std::int64_t counter = 2; counter <= last; ++counter) {
      loaded.history.push_back({.zxid = zxid_at(1, counter), .time = clock + counter});
    }
    Copy copy = copy_of(1, 1, last);
    copy.marks = sample_history(loaded);
    return copy;
  };
  for (const std::int64_t last : {4990, 4000, 2500}) {
    EXPECT_FALSE(find_conflict(sampled(5000, 0), sampled(last, 0)));
    EXPECT_TRUE(find_conflict(sampled(5000, 0), sampled(last, 1))) << last;
  }
}

// A model of Zab. In each epoch, the most up-to-date server of a random majority leads, and some followers adopt its
// history. If these form a majority, the leader proposes writes, each of which reaches some of them.
class ZabEnsemble {
 public:
  ZabEnsemble(std::uint64_t count, Prng& prng) : servers_(count) {
    for (std::uint32_t epoch = 1; epoch <= 4; ++epoch) {
      std::vector<Server*> quorum;
      for (Server& server : servers_) {
        if (prng.next_u64() % 4 != 0) {
          quorum.push_back(&server);
        }
      }
      if (quorum.size() > count / 2) {
        lead(epoch, quorum, prng);
      }
    }
  }

  [[nodiscard]] Copy copy(std::size_t index) const {
    return copy_of(index + 1, servers_[index].epoch, servers_[index].last(), servers_.size());
  }
  [[nodiscard]] bool has_all_acknowledged(NodeId id) const {
    return std::ranges::includes(servers_[raw(id) - 1].log, acknowledged_);
  }

 private:
  struct Server {
    std::uint32_t epoch = 0;
    std::set<std::int64_t> log;
    [[nodiscard]] std::int64_t last() const { return log.empty() ? 0 : *log.rbegin(); }
  };

  void lead(std::uint32_t epoch, std::vector<Server*> followers, Prng& prng) {
    const Server* leader =
        std::ranges::max(followers, {}, [](const Server* s) { return std::pair(s->epoch, s->last()); });
    const auto drop_some = [&] {
      std::erase_if(followers, [&](const Server* s) { return s != leader && prng.next_u64() % 5 == 0; });
    };
    drop_some();
    for (Server* follower : followers) {
      *follower = Server{.epoch = epoch, .log = leader->log};
    }
    if (followers.size() <= servers_.size() / 2) {
      return;
    }
    acknowledged_ = leader->log;
    for (std::int64_t counter = 1; prng.next_u64() % 3 != 0; ++counter) {
      drop_some();
      std::ranges::for_each(followers, [&](Server* follower) { follower->log.insert(zxid_at(epoch, counter)); });
      if (followers.size() > servers_.size() / 2) {
        acknowledged_.insert(zxid_at(epoch, counter));
      }
    }
  }

  std::vector<Server> servers_;
  std::set<std::int64_t> acknowledged_;
};

TEST(import_comparison, keeps_every_acknowledged_write_whichever_servers_take_part) {
  int starts = 0;
  for (std::uint64_t seed = 0; seed < 600; ++seed) {
    Prng prng(seed);
    const std::uint64_t count = 3 + seed % 3;
    const ZabEnsemble ensemble(count, prng);
    for (unsigned subset = 1; subset < 1U << count; ++subset) {
      std::vector<Copy> copies;
      for (unsigned rest = subset; rest != 0; rest &= rest - 1) {
        copies.push_back(ensemble.copy(static_cast<std::size_t>(std::countr_zero(rest))));
        copies.back().is_partial = prng.next_u64() % 8 == 0;
      }
      if (const Verdict verdict = compare(ids_up_to(count), copies); verdict.kind == Verdict::Kind::start) {
        ++starts;
        ASSERT_FALSE(verdict.origin->is_partial) << "seed " << seed;
        ASSERT_TRUE(ensemble.has_all_acknowledged(verdict.origin->server)) << "seed " << seed;
        for (std::size_t other = 0; other < count; ++other) {
          ASSERT_FALSE(find_objection(ensemble.copy(other), *verdict.origin)) << "seed " << seed;
        }
      }
    }
  }
  EXPECT_GT(starts, 2500);
}

// Servers that exchange messages with loss, delay and restarts. One that has decided answers offers, as a server does.
class ImportNetwork {
 public:
  ImportNetwork(const std::vector<Copy>& copies, std::uint64_t seed) : prng_(seed) {
    for (const Copy& copy : copies) {
      disks_[copy.server].copy = copy;
      restart(copy.server);
    }
  }

  void run(int turns, bool has_faults) {
    for (int turn = 0; turn < turns && !is_decided(); ++turn) {
      now_ = after_ms(now_, 40);
      for (const auto& [from, envelope] : std::exchange(in_flight_, {})) {
        const std::uint64_t fate = has_faults ? prng_.next_u64() % 4 : 3;
        if (fate == 1) {
          in_flight_.emplace_back(from, envelope);
        } else if (fate > 1 && disks_.contains(envelope.to) && (!has_faults || is_linked(from, envelope.to))) {
          deliver(from, envelope);
        }
      }
      for (auto& [id, disk] : disks_) {
        if (!disk.decree.chosen) {
          step(id, has_faults);
        }
      }
    }
  }

  [[nodiscard]] bool is_decided() const {
    return std::ranges::all_of(disks_, [](const auto& each) { return each.second.decree.chosen.has_value(); });
  }
  [[nodiscard]] std::set<NodeId> origins() const {
    std::set<NodeId> origins;
    for (const auto& [id, disk] : disks_) {
      if (const std::optional<Copy> origin = disk.origin()) {
        origins.insert(origin->server);
      }
    }
    return origins;
  }

  void restart(NodeId id) {
    std::vector<NodeId> peers = ids_up_to(5);
    std::erase(peers, id);
    running_.insert_or_assign(id, Agreement(disks_[id], peers, Prng(prng_.next_u64())));
  }
  ImportRecord& disk(NodeId id) { return disks_[id]; }
  const Agreement& running(NodeId id) { return running_.at(id); }

 private:
  // The servers are linked in a ring, so that each sees a different majority.
  static bool is_linked(NodeId a, NodeId b) { return (raw(a) + 6 - raw(b)) % 5 <= 2; }

  void deliver(NodeId from, const paxos::FoundingEnvelope& envelope) {
    const std::optional<Copy> origin = disks_[envelope.to].origin();
    if (!origin) {
      running_.at(envelope.to).receive(from, envelope.message, now_);
    } else if (!disks_[from].decree.chosen) {
      const paxos::ImportNote note{encode_note({.kind = Note::Kind::decision, .copy = *origin})};
      in_flight_.emplace_back(envelope.to, paxos::FoundingEnvelope{.to = from, .message = {{}, note}});
    }
  }

  void step(NodeId id, bool has_faults) {
    Agreement::Output output = running_.at(id).turn(now_);
    if (has_faults && prng_.next_u64() % 40 == 0) {
      restart(id);
      return;
    }
    if (output.must_persist) {
      disks_[id] = running_.at(id).record();
    }
    for (paxos::FoundingEnvelope& envelope : output.send) {
      in_flight_.emplace_back(id, std::move(envelope));
    }
  }

  Prng prng_;
  MonoTime now_{};
  std::map<NodeId, ImportRecord> disks_;
  std::map<NodeId, Agreement> running_;
  std::vector<std::pair<NodeId, paxos::FoundingEnvelope>> in_flight_;
};

TEST(import_agreement, chooses_one_copy_although_servers_see_different_majorities) {
  std::set<NodeId> chosen;
  for (std::uint64_t seed = 0; seed < 40; ++seed) {
    std::vector<Copy> copies;
    for (const NodeId id : ids_up_to(5)) {
      copies.push_back(copy_of(raw(id), 1, static_cast<std::int64_t>(raw(id)), 5));
    }
    ImportNetwork network(copies, seed);
    network.run(150, true);
    network.run(500, false);
    ASSERT_TRUE(network.is_decided()) << "seed " << seed;
    ASSERT_EQ(network.origins().size(), 1U) << "seed " << seed;
    chosen.merge(network.origins());
  }
  EXPECT_GE(*chosen.begin(), NodeId{3});  // Write 3 reached a majority, so the chosen copy must have it.
  EXPECT_GT(chosen.size(), 1U);
}

TEST(import_agreement, waits_for_a_majority_and_tells_the_observer) {
  ImportNetwork minority({copy_of(1, 1, 5), copy_of(2, 0, 0), copy_of(4, 1, 5)}, 1);
  minority.run(200, false);
  EXPECT_TRUE(minority.origins().empty());
  ImportNetwork majority({copy_of(1, 1, 5), copy_of(2, 1, 4), copy_of(4, 1, 5)}, 1);
  majority.run(200, false);
  EXPECT_TRUE(majority.is_decided());
  EXPECT_EQ(majority.origins(), std::set{NodeId{1}});
}

TEST(import_agreement, does_not_revive_a_choice_from_before_zookeeper_ran_again) {
  ImportNetwork network({copy_of(1, 2, zxid_at(2, 1)), copy_of(3, 1, zxid_at(1, 5))}, 1);
  ImportRecord& stale = network.disk(NodeId{3});
  stale.decree.promised = {.counter = 1, .proposer = NodeId{2}};
  stale.decree.accepted = paxos::Proposal{.ballot = stale.decree.promised, .value = encode_copy(stale.copy)};
  network.restart(NodeId{3});
  network.run(200, false);
  EXPECT_TRUE(network.origins().empty());
  EXPECT_THAT(network.running(NodeId{1}).objection().value_or(""), ::testing::HasSubstr("ZooKeeper has run since"));
}

TEST(import_comparison, needs_a_quorum_under_zookeepers_weights) {
  const QuorumGroups heavy{{NodeId{1}, 1, 1}, {NodeId{2}, 1, 1}, {NodeId{3}, 1, 10}};
  std::vector copies{copy_of(1, 1, 5), copy_of(2, 1, 5), copy_of(3, 1, 9)};
  const std::string plain(encode_copy(copies[0]).view());
  for (Copy& copy : copies) {
    copy.recorded_voters = copy.voters;
    copy.recorded_groups = heavy;
  }
  EXPECT_EQ(winner_of({copies[0], copies[1]}), 0) << "only /zookeeper/config has the weights";
  for (Copy& copy : copies) {
    copy.recorded_voters.clear();
    copy.groups = std::exchange(copy.recorded_groups, {});
  }
  EXPECT_EQ(compare(ids_up_to(3), std::span(copies).first(2), heavy).kind, Verdict::Kind::wait);
  EXPECT_EQ(compare(ids_up_to(3), std::span(copies).last(1), heavy).kind, Verdict::Kind::start);

  const std::string sample = '\x02' + plain.substr(1) + "\x03\x01\x01\x01\x02\x01\x01\x03\x01\x0a" + '\0';
  EXPECT_EQ(encode_copy(copies[0]).view(), sample);
  EXPECT_EQ(decode_copy(sample).value().groups, heavy);
}

}  // namespace
}  // namespace quorate::migrate
