// What a write costs, to the microsecond: links and disks here take exactly as long as they are told to (RAFT-26,
//

#include <algorithm>
#include <cstdint>
#include <functional>
#include <gtest/gtest.h>
#include <map>
#include <numeric>
#include <vector>

#include "replicated_log/raft/core.hpp"
#include "replicated_log/raft/testing/cluster.hpp"

namespace quorate::raft {
namespace {

constexpr std::int64_t link_us = 700;  // One way.
constexpr std::int64_t disk_us = 300;  // One write.
constexpr std::int64_t tick_us = 10'000;

struct Pace {
  std::int64_t link = link_us;  // Of all that comes and goes here.
  std::int64_t disk = disk_us;
};

// The first server leads.
class Clockwork {
 public:
  explicit Clockwork(std::vector<Pace> paces) : paces_(std::move(paces)), disk_free_(paces_.size(), 0) {
    std::vector<unsigned> ids(paces_.size());
    std::iota(ids.begin(), ids.end(), 1U);
    for (const unsigned id : ids) {
      Recovered recovered;
      recovered.configuration.members = testing::voters(ids);
      cores_.emplace_back(
          Config{.self = NodeId{id}, .priority = id == 1 ? priority_default : 1U, .codec = testing::test_codec()},
          std::move(recovered), Blob(), Prng(id));
    }
    beat();
    while (leader().commit_index() < Index{1}) {
      run(tick_us);
    }
    run(1'000'000);  // The slowest has heard of it too.
  }

  Core& leader() { return cores_.front(); }

  // Until when each server has applied the next write, from the moment on at which its leader gets it.
  std::vector<std::int64_t> write() {
    const Blob command = Blob::copy("x");
    const std::int64_t start = now_;
    const Result<Index> index = leader().propose({&command, 1}, WallTime{});
    EXPECT_TRUE(index.has_value());
    pump(leader());
    applied_.clear();
    run(1'000'000);
    std::vector<std::int64_t> times;
    for (const Core& core : cores_) {
      const auto found = applied_.find({raw(core.self()), *index});
      times.push_back(found == applied_.end() ? 0 : found->second - start);
    }
    return times;
  }

 private:
  void at(std::int64_t time, std::function<void()> action) { events_.emplace(time, std::move(action)); }

  void run(std::int64_t microseconds) {
    const std::int64_t end = now_ + microseconds;
    while (!events_.empty() && events_.begin()->first <= end) {
      auto event = events_.extract(events_.begin());
      now_ = event.key();
      event.mapped()();
    }
    now_ = end;
  }

  void beat() {
    for (Core& core : cores_) {
      core.tick(MonoTime{now_});
      pump(core);
    }
    at(now_ + tick_us, [this] { beat(); });
  }

  [[nodiscard]] Pace& pace(NodeId id) { return paces_[raw(id) - 1]; }

  void send(NodeId from, const std::vector<Envelope>& envelopes) {
    for (const Envelope& envelope : envelopes) {
      at(now_ + std::max(pace(from).link, pace(envelope.to).link), [this, from, envelope] {
        Core& to = cores_[raw(envelope.to) - 1];
        EXPECT_TRUE(to.step(from, envelope.message).has_value());
        pump(to);
      });
    }
  }

  void pump(Core& core) {
    while (core.has_output()) {
      Output output;
      core.take_output(output);
      send(core.self(), output.send);
      if (output.token) {
        std::int64_t& free = disk_free_[raw(core.self()) - 1];
        free = std::max(free, now_) + pace(core.self()).disk;
        at(free, [this, &core, token = *output.token, promises = output.send_after_sync] {
          send(core.self(), promises);
          core.persisted(token);
          pump(core);
        });
      }
      for (const Entries& row : output.apply) {
        for (const Entry& entry : row) {
          applied_.emplace(std::pair{raw(core.self()), entry.index}, now_);
        }
        core.applied(row.back().index);
      }
    }
  }

  std::vector<Pace> paces_;
  std::vector<std::int64_t> disk_free_;
  std::vector<Core> cores_;
  std::int64_t now_ = 0;
  std::multimap<std::int64_t, std::function<void()>>
      events_;  // Those of one moment in the order in which they were made.
  std::map<std::pair<std::uint32_t, Index>, std::int64_t> applied_;
};

constexpr std::int64_t answered_us = 2 * link_us + disk_us;  // A round trip, and one write at a follower.
constexpr std::int64_t followed_us = answered_us + link_us;  // The others are told in the turn that learns it.
constexpr Pace slow_pace{.link = 100 * link_us, .disk = 100 * disk_us};  // At one hundredth of the speed.

TEST(Latency, of_a_lone_write_is_a_round_trip_and_one_disk_write) {  // RAFT-26, RAFT-27, R-104, R-311
  for (const std::size_t voters : {3U, 5U, 7U}) {
    Clockwork cluster{std::vector<Pace>(voters)};
    std::vector<std::int64_t> expected(voters, followed_us);
    expected.front() = answered_us;
    EXPECT_EQ(cluster.write(), expected) << voters << " voters";
  }
}

// The leader's own write goes on meanwhile, so it costs nothing until it takes longer than all the rest.
TEST(Latency, hides_the_leaders_own_disk) {
  for (const std::int64_t own_us : {std::int64_t{1}, disk_us, answered_us, answered_us + 1, 3 * answered_us}) {
    Clockwork cluster({Pace{.disk = own_us}, Pace{}, Pace{}});
    // By default, the core does not apply ahead of its disk.
    EXPECT_EQ(cluster.write().front(), std::max(answered_us, own_us)) << own_us;
  }
}

TEST(Latency, is_the_majoritys_however_slow_the_others_are) {  // RAFT-26, R-610
  for (const std::size_t voters : {3U, 5U}) {
    std::vector<Pace> paces(voters);
    for (std::size_t slow_ones = 1; slow_ones <= voters / 2; ++slow_ones) {
      paces[voters - slow_ones] = slow_pace;
      Clockwork cluster(paces);
      for (int write = 0; write < 50; ++write) {
        ASSERT_EQ(cluster.write().front(), answered_us) << slow_ones << " slow of " << voters << ", write " << write;
      }
    }
    // One more, and the rest has to wait for the quickest of them.
    paces[voters - voters / 2 - 1] = slow_pace;
    EXPECT_EQ(Clockwork(paces).write().front(), 2 * slow_pace.link + slow_pace.disk) << voters;
  }
}

}  // namespace
}  // namespace quorate::raft
