// simulate() with frozen views and attached files, and with slow and failing calls.

#include <cstdlib>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <quorate/rsm/simulate.hpp>

#include "programs/rsm/testing/run_store.hpp"

namespace quorate::rsm {
namespace {

using testing::RunStore;

std::string next_pair(Random& random) {
  const std::string key = "key" + std::to_string(random() % 12);
  return key + " " + std::to_string(random() % 1000);
}

template <class Store>
Report simulate_store(Seeds seeds) {
  const auto observe = [](const Store& store) {
    std::string text;
    for (const auto& [key, value] : store.values()) {
      text.append(key).append("=").append(value).append(" ");
    }
    return text;
  };
  return simulate<Store>(testing::make_store<Store>, seeds, next_pair, {}, observe);
}

std::uint64_t from_environment(const char* name, std::uint64_t otherwise) {
  const char* const text = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): no other thread runs.
  return text != nullptr ? std::stoull(text) : otherwise;
}

// ./check --long library runs 2,000 other seeds.
TEST(SimulateFiles, a_correct_store_holds_through_faults) {
  const std::uint64_t first = from_environment("QUORATE_FIRST_SEED", 1);
  const Report report = simulate_store<RunStore>({first, first + from_environment("QUORATE_SEEDS", 24) - 1});
  EXPECT_TRUE(report.passed) << report.message;
  EXPECT_GT(report.loads, report.runs / 2);
}

// A state this small makes runs cheap. It has a digest and no frozen view, unlike the store.
TEST(SimulateTasks, a_group_holds_through_slow_and_failing_calls) {
  struct Count : StateMachine {
    std::int64_t count = 0;
    std::string apply(const Command& /*command*/) override { return std::to_string(++count); }
    void save(RecordWriter& out) const override { out.write_number(count); }
    Result<void> load(RecordReader& in) override {
      count = in.read_number();
      return {};
    }
    [[nodiscard]] std::uint64_t digest() const override { return static_cast<std::uint64_t>(count); }
  };
  const std::uint64_t first = from_environment("QUORATE_FIRST_SEED", 1);
  const Report report = simulate<Count>({first, first + from_environment("QUORATE_SEEDS", 36) - 1}, next_pair);
  EXPECT_TRUE(report.passed) << report.message;
}

TEST(SimulateStore, finds_a_frozen_view_that_changes) {
  struct Live : RunStore {
    using RunStore::RunStore;
    struct Alias final : FrozenState {
      explicit Alias(const Live& live) : store(live) {}
      void save(RecordWriter& out) const override { store.save(out); }
      const Live& store;
    };
    [[nodiscard]] std::unique_ptr<FrozenState> freeze() const override { return std::make_unique<Alias>(*this); }
  };
  const Report report = simulate_store<Live>({});
  EXPECT_THAT(report.message, ::testing::HasSubstr("A view must not change"));
  EXPECT_EQ(std::ranges::count(report.message, '\n'), 2) << "one command shows it";
}

TEST(SimulateStore, finds_an_attached_file_that_is_written_again) {
  struct Appending : RunStore {
    using RunStore::RunStore;
    std::string apply(const Command& command) override {
      if (!runs().empty()) {
        std::ofstream(runs().back()->path, std::ios::app) << '\n';
      }
      return RunStore::apply(command);
    }
  };
  EXPECT_THAT(simulate_store<Appending>({}).message, ::testing::HasSubstr("has changed since it was attached"));
}

TEST(SimulateStore, needs_observe_and_refuses_files_without_a_directory) {
  EXPECT_THAT(simulate<RunStore>(testing::make_store<>, {}, next_pair).message, ::testing::HasSubstr("`observe`"));
  struct Attaching : RunStore {
    Attaching() : RunStore({}) {}
    void save(RecordWriter& out) const override { out.attach("/dev/null"); }
  };
  EXPECT_THAT(simulate<Attaching>({}, next_pair).message, ::testing::HasSubstr("a factory that takes a directory"));
}

}  // namespace
}  // namespace quorate::rsm
