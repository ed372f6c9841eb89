// Clients, faults and time by chance: whatever happens, every answered write is there once, those of a connection that
// broke are there up to some point, and all servers agree (I-202, I-205, I-301).

#include <algorithm>
#include <gtest/gtest.h>
#include <map>
#include <string>
#include <vector>

#include "support/base/prng.hpp"
#include "zookeeper/replica/testing/cluster.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

constexpr unsigned servers = 3;
constexpr int timeout_ms = 4000;

// A client that creates sequential znodes, each under a prefix of its own: a repetition would make a second one.
class Worker {
 public:
  Worker(Cluster& cluster, std::string name) : cluster_(cluster), name_(std::move(name)) {}

  void act(Prng& prng) {
    if (!client_) {
      connect(prng);
    } else if (client_->is_closed() || !cluster_.machine(server_).is_up) {
      leave();
    } else if (!has_session_) {
      greet();
    } else {
      collect();
      if (prng.below(4) == 0) {
        asked_.push_back(++made_);
        client_->post(Opcode::create, create_body("/s/" + prefix(made_), "", 2));
      }
    }
  }
  void leave() {
    if (client_ && has_session_) {
      collect();
      unknown_.push_back(asked_);
    }
    asked_.clear();
    has_session_ = false;
    client_.reset();
  }

  // `found`: how often each prefix is there.
  void judge(const std::map<std::string, int>& found) const {
    const auto count = [&](int number) {
      const auto at = found.find(prefix(number));
      return at == found.end() ? 0 : at->second;
    };
    for (const int number : answered_) {
      EXPECT_EQ(count(number), 1) << prefix(number) << " was answered";
    }
    for (const std::vector<int>& row : unknown_) {
      const bool is_ordered = std::ranges::is_sorted(row, std::ranges::greater(), count);
      EXPECT_TRUE(is_ordered) << "a later write of " << name_ << " is there without an earlier one";
      EXPECT_TRUE(std::ranges::all_of(row, [&](int number) { return count(number) <= 1; })) << name_;
    }
  }
  [[nodiscard]] std::size_t answered() const { return answered_.size(); }
  [[nodiscard]] std::size_t lost_connections() const { return unknown_.size(); }

 private:
  [[nodiscard]] std::string prefix(int number) const { return name_ + "-" + std::to_string(number) + "-"; }

  void connect(Prng& prng) {
    server_ = 1 + static_cast<unsigned>(prng.below(servers));
    if (cluster_.machine(server_).is_up) {
      client_.emplace(cluster_.server(server_));
      client_->send(
          connect_frame(timeout_ms, session_.session, session_.password.empty() ? no_password() : session_.password));
    }
  }
  static std::string no_password() { return std::string(16, '\0'); }

  void greet() {
    if (const auto connected = client_->take_connected()) {
      session_ = *connected;  // All zero: expired; the next one is new.
      has_session_ = connected->session != 0;
      if (!has_session_) {
        session_.password.clear();
      }
    }
  }
  void collect() {
    while (const auto reply = client_->take()) {
      ASSERT_FALSE(asked_.empty());
      EXPECT_EQ(reply->error, 0) << prefix(asked_.front());
      answered_.push_back(asked_.front());
      asked_.erase(asked_.begin());
    }
  }

  Cluster& cluster_;
  std::string name_;
  unsigned server_ = 0;
  std::optional<Client> client_;
  Connected session_;
  bool has_session_ = false;
  int made_ = 0;
  std::vector<int> asked_;
  std::vector<int> answered_;
  std::vector<std::vector<int>> unknown_;  // Of each connection that ended, in the order in which they were asked.
};

// One fault begins or ends.
void disturb(Cluster& cluster, Prng& prng) {
  const unsigned id = 1 + static_cast<unsigned>(prng.below(servers));
  switch (prng.below(4)) {
    case 0:
      if (cluster.machine(id).is_up) {
        cluster.kill(id);
      }
      break;
    case 1:
      if (!cluster.machine(id).is_up) {
        cluster.restart(id);
      }
      break;
    case 2:
      cluster.cut(id);
      break;
    default:
      cluster.heal();
      break;
  }
}

void calm_down(Cluster& cluster) {
  cluster.copies = nullptr;
  cluster.is_late = nullptr;
  cluster.heal();
  for (unsigned id = 1; id <= servers; ++id) {
    if (!cluster.machine(id).is_up) {
      cluster.restart(id);
    }
  }
  cluster.settle();
  cluster.run_ms(1500);
  // After losses, the leader waits several election timeouts before it repeats a part of a snapshot.
  const auto applied = [&cluster](unsigned id) { return cluster.replica(id).applied(); };
  cluster.run_until([&] { return applied(1) == applied(2) && applied(2) == applied(3); }, 4000);
}

// How many writes were answered.
std::size_t live(std::uint64_t seed) {
  SCOPED_TRACE("seed " + std::to_string(seed));
  Prng prng(seed);
  ServerOptions options;
  options.timing = {.heartbeat_us = 20'000, .election_us = 200'000};
  options.limits.tail_entries_max = 20 + prng.below(200);
  Cluster cluster(servers, options);
  cluster.settle();
  Client::with_session(cluster.server(1)).create("/s");

  const std::uint64_t loss = prng.below(20);
  cluster.copies = [&prng, loss](const Packet&) {
    const std::uint64_t drawn = prng.below(100);
    return drawn < loss ? 0U : drawn < 2 * loss ? 2U : 1U;
  };
  cluster.is_late = [&prng, loss](const Packet&) { return prng.below(100) < loss; };
  std::vector<Worker> workers;
  for (int i = 0; i < 5; ++i) {
    workers.emplace_back(cluster, "w" + std::to_string(i));
  }
  for (int step = 0; step < 4000; ++step) {
    if (prng.below(300) == 0) {
      disturb(cluster, prng);
    }
    const unsigned id = 1 + static_cast<unsigned>(prng.below(servers));
    if (prng.below(500) == 0 && cluster.machine(id).is_up) {
      cluster.take_snapshot(id);
    }
    std::ranges::for_each(workers, [&prng](Worker& worker) { worker.act(prng); });
    cluster.step();
  }
  calm_down(cluster);
  cluster.expect_equal_states();

  std::map<std::string, int> found;
  cluster.replica(1).tree().for_each_child("/s", [&found](std::string_view name) {
    ++found[std::string(name.substr(0, name.size() - 10))];  // Without the sequence number.
  });
  std::size_t answered = 0;
  for (Worker& worker : workers) {
    worker.leave();
    worker.judge(found);
    answered += worker.answered();
  }
  return answered;
}

TEST(ClusterByChance, every_answered_write_is_there_once_and_all_servers_agree) {  // I-205, I-301
  std::size_t answered = 0;
  for (std::uint64_t seed = 1; seed <= 60 && !HasFailure(); ++seed) {
    answered += live(seed);
  }
  EXPECT_GT(answered, 10'000U);
}

}  // namespace
}  // namespace quorate::replica::testing
