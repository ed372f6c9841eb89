// simulate() against a correct state machine, and against the mistakes that it has to find.

#include <chrono>
#include <ctime>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <map>
#include <quorate/rsm/simulate.hpp>
#include <stdexcept>

namespace quorate::rsm {
namespace {

// A command is the name of a queue, and its reply is the next ticket there and the count of all tickets.
struct Tickets : StateMachine {
  std::map<std::string, std::int64_t> next;
  std::int64_t total = 0;

  std::string apply(const Command& command) override {
    return std::to_string(++next[std::string(command.bytes)]) + " of " + std::to_string(++total);
  }
  void save(RecordWriter& out) const override {
    out.write_number(total);
    save_queues(out);
  }
  Result<void> load(RecordReader& in) override {
    total = in.read_number();
    return load_queues(in);
  }
  void save_queues(RecordWriter& out) const {
    for (const auto& [name, number] : next) {
      out.write(name);
      out.write_number(number);
    }
  }
  Result<void> load_queues(RecordReader& in) {
    while (!in.at_end()) {
      const std::string name = in.read();
      next[name] = in.read_number();
    }
    return {};
  }
};

std::string next_queue(Random& random) {
  return "queue " + std::to_string(random() % 4);
}

template <class Machine>
std::string failure_of(Seeds seeds = {}, const std::function<bool(const Machine&)>& invariant = {},
                       const std::function<std::string(const Machine&)>& observe = {}) {
  const Report report = simulate<Machine>(seeds, next_queue, invariant, observe);
  EXPECT_FALSE(report.passed);
  EXPECT_THAT(report.message, ::testing::StartsWith("seed " + std::to_string(report.seed) + " failed"));
  return report.message;
}

TEST(Simulate, a_correct_machine_holds_through_faults_and_snapshots) {
  const Report report = simulate<Tickets>({1, 12}, next_queue, [](const Tickets& state) { return state.total >= 0; });
  EXPECT_TRUE(report.passed) << report.message;
  EXPECT_EQ(report.runs, 12U);
  EXPECT_GT(report.commands, 1000U);
  EXPECT_GT(report.faults, 12U);
  EXPECT_GT(report.loads, 0U);
}

TEST(Simulate, finds_a_field_that_save_leaves_out) {
  struct Forgetful : Tickets {
    void save(RecordWriter& out) const override { save_queues(out); }
    Result<void> load(RecordReader& in) override { return load_queues(in); }
  };
  const std::string message = failure_of<Forgetful>();
  EXPECT_THAT(message, ::testing::HasSubstr("of 1\" instead of"));
  EXPECT_THAT(message, ::testing::HasSubstr("missing from save()"));
  EXPECT_EQ(std::ranges::count(message, '\n'), 3) << "two commands show it";
}

TEST(Simulate, finds_an_unsaved_field_that_only_reads_see) {
  struct Remembering : Tickets {
    std::string last;
    std::string apply(const Command& command) override { return Tickets::apply((last = command.bytes, command)); }
  };
  EXPECT_THAT(failure_of<Remembering>({}, {}, [](const Remembering& state) { return state.last; }),
              ::testing::HasSubstr("is observed as \"\" instead of \"queue"));
}

TEST(Simulate, finds_a_wrong_load) {
  struct Narrow : Tickets {
    Result<void> load(RecordReader& in) override {
      total = in.read_number() % 128;
      return load_queues(in);
    }
  };
  struct Lazy : Tickets {
    Result<void> load(RecordReader& in) override {
      total = in.read_number();
      return {};
    }
  };
  EXPECT_THAT(failure_of<Narrow>(), ::testing::HasSubstr("saves \"0\" as record 1, instead of \"128\""));
  EXPECT_THAT(failure_of<Lazy>(), ::testing::HasSubstr("leaves records unread"));
}

TEST(Simulate, finds_a_clock_in_apply_even_if_it_counts_seconds) {
  struct Fine : Tickets {
    std::string apply(const Command& command) override {
      total = std::chrono::steady_clock::now().time_since_epoch().count();
      return Tickets::apply(command).substr(0, 1);
    }
  };
  struct Coarse : Tickets {
    std::string apply(const Command& /*command*/) override { return std::to_string(std::time(nullptr)); }
  };
  EXPECT_THAT(failure_of<Fine>(), ::testing::HasSubstr("a clock"));
  EXPECT_THAT(failure_of<Coarse>({1, 1}), ::testing::HasSubstr("repl"));
}

TEST(SimulateClocks, finds_a_deadline_that_is_compared_with_the_real_clock) {
#ifdef __clang__
#if __has_feature(thread_sanitizer) || __has_feature(address_sanitizer)
  GTEST_SKIP() << "Clang's sanitizers define clock_gettime(), so simulate() cannot skew the clock";
#endif
#endif
  struct Leasing : Tickets {
    std::string apply(const Command& command) override {
      return std::chrono::system_clock::now() < command.time + std::chrono::seconds(5) ? "live" : "expired";
    }
  };
  EXPECT_THAT(failure_of<Leasing>({1, 1}), ::testing::HasSubstr("\"expired\" and \"live\""));
}

TEST(Simulate, finds_a_static_variable) {
  struct Sharing : Tickets {
    std::string apply(const Command& /*command*/) override {
      static int issued = 0;
      return std::to_string(++issued);
    }
  };
  EXPECT_THAT(failure_of<Sharing>(), ::testing::HasSubstr("a static variable"));
}

TEST(Simulate, finds_a_broken_invariant_and_an_exception) {
  const auto has_few = [](const Tickets& state) { return state.next.size() < 3; };
  const std::string message = failure_of<Tickets>({}, has_few);
  EXPECT_THAT(message, ::testing::HasSubstr("the invariant does not hold"));
  EXPECT_EQ(std::ranges::count(message, '\n'), 4) << "three commands show it";
  EXPECT_EQ(failure_of<Tickets>({}, has_few), message) << "a seed replays its run";
  struct Throwing : Tickets {
    std::string apply(const Command& /*command*/) override { throw std::runtime_error("no tickets"); }
  };
  EXPECT_THAT(failure_of<Throwing>(), ::testing::HasSubstr("threw: no tickets"));
}

TEST(Simulate, finds_an_unsaved_field_behind_a_long_lease) {
  struct Job : Tickets {
    bool is_retry = false;
    std::string apply(const Command& command) override {
      const std::int64_t now = command.time.time_since_epoch().count();
      if (now < total || is_retry) {
        return now < total ? "taken" : "given up";
      }
      is_retry = std::exchange(total, now + 86'400'000) != 0;
      return "yours";
    }
  };
  EXPECT_THAT(failure_of<Job>(), ::testing::HasSubstr("given up"));
}

// This bug appears only in a member that keeps running after a load, so the check that reloads before each command
// cannot find it.
TEST(Simulate, finds_what_goes_wrong_only_long_after_a_load) {
  struct Delayed : Tickets {
    int applied_since_load = -1'000'000;
    std::string apply(const Command& command) override {
      return ++applied_since_load == 3 ? "wrong" : Tickets::apply(command);
    }
    Result<void> load(RecordReader& in) override {
      applied_since_load = 0;
      return Tickets::load(in);
    }
  };
  EXPECT_THAT(failure_of<Delayed>(), ::testing::ContainsRegex("member [0-9] replies \"wrong\""));
}

}  // namespace
}  // namespace quorate::rsm
