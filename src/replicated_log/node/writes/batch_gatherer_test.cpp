//
#include "replicated_log/node/writes/batch_gatherer.hpp"

#include <algorithm>
#include <deque>
#include <gtest/gtest.h>
#include <set>
#include <utility>
#include <vector>

#include "support/base/prng.hpp"

namespace quorate::node {
namespace {

struct GatherLoad {
  int writers = 0;  // Each waits for its reply, and pauses for up to `pause_us`.
  std::int64_t pause_us = 0;
  std::uint64_t arrivals_a_second = 0;  // These come at random, whether or not earlier ones are answered.
  std::int64_t link_us = 100;
};

// A leader in virtual time, whose disk runs one flush at a time.
class GatheringLeader {
 public:
  static constexpr std::int64_t flush_us = 2000;

  explicit GatheringLeader(bool may_gather) { gatherer_.set_flush_time(may_gather ? flush_us : 0); }

  // Returns the mean time from a write's arrival until its commit.
  double run(const GatherLoad& load, std::int64_t duration_ms = 6000) {
    constexpr std::int64_t step_us = 50;
    const std::size_t committed_before = commit_;
    waited_us_ = 0;
    returns_.clear();
    for (std::int64_t writer = 0; writer < load.writers; ++writer) {
      returns_.insert(now_ + (writer * 2 * flush_us / load.writers));
    }
    for (const std::int64_t end = now_ + (1000 * duration_ms); now_ < end; now_ += step_us) {
      if (prng_.chance(load.arrivals_a_second * step_us, 1'000'000)) {
        arrived_.push_back(now_);
      }
      step(load);
    }
    return static_cast<double>(waited_us_) / static_cast<double>(std::max<std::size_t>(1, commit_ - committed_before));
  }

  [[nodiscard]] std::int64_t longest_hold_us() const { return longest_hold_us_; }

 private:
  void step(const GatherLoad& load) {
    for (; !flushes_.empty() && flushes_.front().first <= now_; flushes_.pop_front()) {
      for (; commit_ < flushes_.front().second; ++commit_) {
        waited_us_ += now_ - arrived_[commit_];
        if (load.writers > 0) {
          returns_.insert(now_ + prng_.between(100, 400 + load.pause_us));
        }
      }
    }
    for (; !returns_.empty() && *returns_.begin() <= now_; returns_.erase(returns_.begin())) {
      arrived_.push_back(now_);
    }
    if (gatherer_.holds(MonoTime{now_}, arrived_.size() - last_, Index{commit_}, Index{last_})) {
      longest_hold_us_ = std::max(longest_hold_us_, raw(gatherer_.deadline().value()) - arrived_[last_]);
    } else if (last_ < arrived_.size()) {
      last_ = arrived_.size();
      gatherer_.on_proposed(MonoTime{now_}, Index{last_});
    }
    if (now_ >= disk_free_ && std::exchange(flushed_, last_) != last_) {
      disk_free_ = now_ + flush_us;
      flushes_.emplace_back(disk_free_ + load.link_us, last_);
    }
  }

  BatchGatherer gatherer_;
  Prng prng_{1};
  std::int64_t now_ = 0;
  std::multiset<std::int64_t> returns_;
  std::vector<std::int64_t> arrived_;
  std::deque<std::pair<std::int64_t, std::size_t>> flushes_;  // The time of each commit, and its last index.
  std::size_t last_ = 0;
  std::size_t flushed_ = 0;
  std::size_t commit_ = 0;
  std::int64_t disk_free_ = 0;
  std::int64_t waited_us_ = 0;
  std::int64_t longest_hold_us_ = 0;
};

double wait_with_gathering(const GatherLoad& load) {
  return GatheringLeader(true).run(load) / GatheringLeader(false).run(load);
}

TEST(BatchGatherer, waiting_writers_share_one_flush) {
  for (const int writers : {2, 4, 16}) {
    EXPECT_LT(wait_with_gathering({.writers = writers}), 0.67) << writers;
  }
}

TEST(BatchGatherer, a_lone_writer_is_never_held) {
  GatheringLeader leader(true);
  leader.run({.writers = 1});
  EXPECT_EQ(leader.longest_hold_us(), 0);
}

TEST(BatchGatherer, it_turns_itself_off_where_waiting_does_not_pay) {
  for (const std::uint64_t rate : {50U, 300U, 2000U}) {
    EXPECT_LT(wait_with_gathering({.arrivals_a_second = rate}), 1.05) << rate;
  }
  EXPECT_LT(wait_with_gathering({.writers = 4, .pause_us = 8000}), 1.05);
  EXPECT_LT(wait_with_gathering({.writers = 4, .link_us = 20'000}), 1.05);
}

TEST(BatchGatherer, it_follows_a_change_of_the_load) {
  GatheringLeader leader(true);
  const GatherLoad random{.arrivals_a_second = 2000};
  leader.run({.writers = 8});
  leader.run(random, 3000);
  EXPECT_LT(leader.run(random), 1.05 * GatheringLeader(false).run(random));
  leader.run({.writers = 8}, 3000);
  EXPECT_LT(leader.run({.writers = 8}), 1.4 * GatheringLeader::flush_us);
}

// Both loads have about as many writes pending, so only the pause between them shows that the clients have changed.
TEST(BatchGatherer, it_soon_tries_again_after_a_pause) {
  for (const std::int64_t first_ms : {2000, 2300, 2600}) {
    GatheringLeader leader(true);
    leader.run({.arrivals_a_second = 1000}, first_ms);
    leader.run({}, 300);
    leader.run({.writers = 8}, 600);
    EXPECT_LT(leader.run({.writers = 8}, 500), 1.4 * GatheringLeader::flush_us) << first_ms;
  }
}

TEST(BatchGatherer, writes_are_released_although_nothing_commits) {
  GatheringLeader leader(true);
  leader.run({.writers = 4}, 1000);
  leader.run({.arrivals_a_second = 300, .link_us = 10'000'000}, 1000);
  EXPECT_GT(leader.longest_hold_us(), GatheringLeader::flush_us);
  EXPECT_LE(leader.longest_hold_us(), 4 * GatheringLeader::flush_us);
}

}  // namespace
}  // namespace quorate::node
