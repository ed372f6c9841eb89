// Members in one process, whose user's code blocks or fails.

#include <algorithm>
#include <array>
#include <atomic>
#include <gmock/gmock.h>
#include <thread>

#include "programs/rsm/testing/group.hpp"

namespace quorate::rsm::testing {
namespace {

enum class Site : std::uint8_t { none, apply, digest, freeze, save, reader, callback, status, log, view, load };

// Makes one member's code block or throw at one site.
struct Trap {
  void pass(Site site) {
    if (site < Site::log) {
      pid_t first = 0;
      EXPECT_TRUE(thread.compare_exchange_strong(first, ::gettid()) || first == ::gettid()) << "a second thread";
    }
    if (throws == site) {
      throw std::runtime_error("no space for the copy");
    }
    while (blocks == site) {
      caught = site;
      ::poll(nullptr, 0, 2);
    }
  }

  std::atomic<Site> blocks = Site::none;
  std::atomic<Site> caught = Site::none;
  std::atomic<Site> throws = Site::none;
  std::atomic<pid_t> thread = 0;
};

struct Trapped : Lines {
  struct View final : FrozenState {
    explicit View(Trap& given) : trap(given) {}
    void save(RecordWriter& out) const override {
      out.write("a part");
      trap.pass(Site::view);
      throw std::runtime_error("no space for the copy");
    }
    Trap& trap;
  };
  explicit Trapped(Trap& given) : trap(given) {}

  std::string apply(const Command& command) override {
    trap.pass(Site::apply);
    return Lines::apply(command);
  }
  [[nodiscard]] std::uint64_t digest() const override {
    trap.pass(Site::digest);
    return lines.size();
  }
  [[nodiscard]] std::unique_ptr<FrozenState> freeze() const override {
    trap.pass(Site::freeze);
    return trap.throws == Site::view || trap.blocks == Site::view ? std::make_unique<View>(trap) : nullptr;
  }
  void save(RecordWriter& out) const override {
    trap.pass(Site::save);
    Lines::save(out);
  }
  Result<void> load(RecordReader& in) override {
    while (trap.blocks == Site::load && !in.at_end()) {
      trap.caught = Site::load;
      ::poll(nullptr, 0, 2);
    }
    for (int counted = 0; in.is_abandoned() && counted < 100; ++counted) {
      EXPECT_NO_THROW((void)in.read());
    }
    return Lines::load(in);
  }

  Trap& trap;
};

class SlowCode : public Group {
 protected:
  void TearDown() override {
    for (Trap& trap : traps_) {
      trap.blocks = Site::none;
    }
    group_.clear();
    Group::TearDown();
  }

  void start_one(std::uint32_t id, const Members& members, Timeout stall_timeout = {}) {
    group_.erase(id);
    Trap& trap = traps_.at(id);
    trap.thread = 0;
    Options given = options(id, members);
    given.stall_timeout = stall_timeout;
    given.command_memory_bytes = command_memory_bytes_;
    given.on_status = [&trap](const Status& /*status*/) { trap.pass(Site::status); };
    given.log = [&trap, log = given.log](Level level, std::string_view line) {
      trap.pass(Site::log);
      log(level, line);
    };
    group_.emplace(id, Member<Trapped>::open(given, [&trap] { return std::make_unique<Trapped>(trap); }).value());
  }
  void start(const Members& members, Timeout stall_timeout = {}) {
    for (const auto& [id, address] : members) {
      start_one(id, members, stall_timeout);
    }
    for (auto& [id, each] : group_) {
      ASSERT_TRUE(each.write("first", 60s));
    }
  }
  Member<Trapped>& member(std::uint32_t id) { return group_.at(id); }
  bool elects(std::uint32_t id) {
    return becomes_true([&] {
      const std::uint32_t leader = member(id).status().leader;
      return leader != 0 && member(leader).transfer_leadership(id);
    });
  }
  void send(std::uint32_t id, int writes) {
    for (int each = 0; each < writes; ++each) {
      ASSERT_TRUE(
          member(id).write_async("a", [this, id](auto&& /*reply*/) { traps_.at(id).pass(Site::callback); }, 60s));
    }
  }
  // Writes until these members have released the beginning of their logs.
  void compact(std::initializer_list<std::uint32_t> ids) {
    for (int each = 0; each < 4; ++each) {
      ASSERT_TRUE(member(1).write(std::string(600'000, 'x'), 60s));
    }
    const auto has_first_segment = [this](std::uint32_t id) {
      return std::filesystem::exists(options(id, {}).directory / "log/00000000000000000001.log");
    };
    ASSERT_TRUE(
        becomes_true([&] { return member(1).write("a", 60s) && std::ranges::none_of(ids, has_first_segment); }));
  }

  std::size_t command_memory_bytes_ = 0;
  std::array<Trap, 4> traps_;
  std::map<std::uint32_t, Member<Trapped>> group_;
};

// Among two members, every write and every election needs the blocked one.
TEST_F(SlowCode, a_blocked_member_votes_acknowledges_and_leads) {
  using enum Site;
  start(list({1, 2}), Timeout::max());
  for (const Site site : {apply, digest, freeze, save, reader, callback, status, log}) {
    SCOPED_TRACE(static_cast<int>(site));
    ASSERT_TRUE(elects(2));
    traps_[1].blocks = site;
    ASSERT_TRUE(elects(1));
    ASSERT_TRUE(member(1).read_async([this](auto&& /*state*/) { traps_[1].pass(reader); }, 60s));
    send(1, site == digest ? 512 : 1);
    ASSERT_TRUE(becomes_true([&] { return member(2).write("a", 60s) && traps_[1].caught == site; }));
    ASSERT_EQ(message_of(member(2).write("under the blocked leader", 60s)), "no error");
    ASSERT_TRUE(elects(2));
    ASSERT_EQ(message_of(member(2).write("with the blocked follower", 60s)), "no error");
    traps_[1].blocks = none;
    ASSERT_TRUE(member(1).write("last", 60s));
    EXPECT_EQ(member(1).read(&Lines::lines, 60s).value(), member(2).read(&Lines::lines, 60s).value());
  }
}

TEST_F(SlowCode, a_stuck_leader_hands_over_to_the_member_that_is_ahead) {
  start(list({1, 2, 3}), 300ms);
  traps_[1].blocks = traps_[2].blocks = Site::apply;
  ASSERT_TRUE(member(3).write("a", 60s));
  // On a loaded machine, an ordinary election may come first.
  EXPECT_TRUE(becomes_true([this] {
    const bool has_moved = elects(1) && becomes_true([this] { return member(1).status().leader != 1; });
    const std::scoped_lock lock(mutex_);
    return has_moved && log_.contains("1: handing over to member 3");
  }));
  EXPECT_TRUE(becomes_true([this] { return message_of(member(1).write("b", 20ms)).contains("busy with apply()"); }));
}

TEST_F(SlowCode, no_snapshot_begins_during_a_command) {
  start(list({1}));
  traps_[1].blocks = Site::apply;
  send(1, 1);
  ASSERT_TRUE(becomes_true([this] { return traps_[1].caught == Site::apply; }));
  std::atomic<bool> is_saved = false;
  ASSERT_TRUE(member(1).snapshot_async([&is_saved](const Result<void>& saved) { is_saved = saved.has_value(); }));
  EXPECT_TRUE(elects(1)) << "this call follows the other one, so the member has seen both";
  traps_[1].blocks = Site::none;
  EXPECT_TRUE(becomes_true([&is_saved] { return is_saved.load(); }));
  start_one(1, list({1}));
  EXPECT_EQ(member(1).read(&Lines::lines, 60s).value().size(), 2U);
}

TEST_F(SlowCode, writes_go_on_beyond_the_memory_limit_during_a_background_save) {
  command_memory_bytes_ = 16U << 20;
  traps_[1].blocks = Site::view;
  start(list({1}));
  for (int each = 0; each < 40; ++each) {
    ASSERT_EQ(message_of(member(1).write(std::string(600'000, 'x'), 60s)), "no error");
  }
  EXPECT_TRUE(becomes_true([this] { return traps_[1].caught == Site::view; }));
}

TEST_F(SlowCode, a_failed_save_is_reported_and_costs_only_its_snapshot) {
  start(list({1}));
  for (const Site site : {Site::freeze, Site::save, Site::view}) {
    traps_[1].throws = site;
    ASSERT_TRUE(member(1).write("a", 60s));
    EXPECT_THAT(message_of(member(1).snapshot()), ::testing::HasSubstr("threw: no space for the copy"));
    EXPECT_THAT(member(1).status().snapshot_failure.value_or(""), ::testing::HasSubstr("no space"));
  }
  EXPECT_TRUE(has_logged("snapshot failed; retrying"));
  traps_[1].throws = Site::none;
  EXPECT_EQ(message_of(member(1).snapshot()), "no error");
  EXPECT_EQ(member(1).status().snapshot_failure, std::nullopt);
  start_one(1, list({1}));
  EXPECT_EQ(member(1).read(&Lines::lines, 60s).value().size(), 4U);
}

TEST_F(SlowCode, the_first_open_of_a_lone_member_returns_the_error_of_its_factory) {
  const auto make = []() -> std::unique_ptr<Lines> { throw std::runtime_error("no database"); };
  const auto tells = [&] {  // On a very slow disk, open() may return before the start has ended.
    std::filesystem::remove_all(options(1, {}).directory);
    return message_of(Member<Lines>::open(options(1, list({1})), make)).contains("constructor threw: no database");
  };
  EXPECT_TRUE(becomes_true(tells));
}

TEST_F(SlowCode, a_rescue_says_which_call_has_failed) {
  start(list({1}));
  group_.clear();
  traps_[1].thread = 0;
  const auto make = [this] { return std::make_unique<Trapped>(traps_[1]); };
  for (const Site site : {Site::apply, Site::save, Site::view}) {
    traps_[1].throws = site;
    EXPECT_THAT(message_of(Member<Trapped>::rescue(options(1, list({1})), options(9, {}).directory, make)),
                ::testing::HasSubstr(site == Site::apply ? "apply() threw" : "save() threw"));
  }
}

TEST_F(SlowCode, a_callback_that_throws_stops_its_member_and_the_other_calls_end) {
  start(list({1}));
  traps_[1].throws = Site::callback;
  std::atomic<int> ended = 0;
  const auto queue_writes = [&](const Lines& /*state*/) {
    send(1, 100);
    EXPECT_TRUE(member(1).write_async("a", [&ended](auto&& /*reply*/) { ++ended; }));
  };
  ASSERT_TRUE(member(1).read(queue_writes, 60s));
  EXPECT_TRUE(has_logged("the member has stopped: a callback threw"));
  group_.clear();
  EXPECT_EQ(ended, 1);
}

TEST_F(SlowCode, a_member_acknowledges_and_hands_over_while_it_loads_the_leaders_snapshot) {
  const Members members = list({1, 2, 3});
  start(members);
  group_.erase(3);
  compact({1, 2});
  traps_[3].blocks = Site::load;
  start_one(3, members, 300ms);
  ASSERT_TRUE(becomes_true([this] { return traps_[3].caught == Site::load; }));
  group_.erase(2);
  ASSERT_EQ(message_of(member(1).write("with the loading member", 60s)), "no error");

  EXPECT_FALSE(member(3).status().is_serving);
  EXPECT_LT(member(3).status().applied, 40U) << "the status describes the state that local reads get";
  EXPECT_LE(member(3).read_local(&Lines::lines, 60s).value().size(), 3U);
  EXPECT_TRUE(becomes_true([this] { return message_of(member(3).read(&Lines::lines, 20ms)).contains("with load()"); }));
  EXPECT_TRUE(becomes_true([this] {
    (void)member(1).transfer_leadership(3);
    const std::scoped_lock lock(mutex_);
    return log_.contains("3: handing over to member 1");
  }));
  traps_[3].blocks = Site::none;
  EXPECT_TRUE(member(3).read(&Lines::lines, 60s).value() == member(1).read(&Lines::lines, 60s).value());
}

TEST_F(SlowCode, a_starting_member_votes_and_acknowledges_while_it_loads_its_own_snapshot) {
  const Members members = list({1, 2});
  start(members);
  ASSERT_TRUE(member(2).snapshot());
  group_.clear();
  start_one(1, members);
  Member<Trapped>& other = member(1);
  traps_[2].blocks = Site::load;
  std::atomic<bool> is_open = false;
  std::thread opener([&] {
    start_one(2, members);
    is_open = true;
  });
  EXPECT_EQ(message_of(other.write("during the start", 60s)), "no error");
  EXPECT_FALSE(is_open) << "open() has to return the error of a load";
  traps_[2].blocks = Site::none;
  opener.join();
  EXPECT_THAT(member(2).read(&Lines::lines, 60s).value(), ::testing::ElementsAre("first", "first", "during the start"));
}

TEST_F(SlowCode, closing_abandons_a_load_and_keeps_no_part_of_it) {
  const Members members = list({1, 2, 3});
  start(members);
  compact({1, 2});
  group_.erase(3);
  std::filesystem::remove_all(options(3, {}).directory);
  traps_[3].blocks = Site::load;
  start_one(3, members);
  ASSERT_TRUE(becomes_true([this] { return traps_[3].caught == Site::load; }));
  group_.erase(3);
  traps_[3].blocks = Site::none;
  start_one(3, members);
  EXPECT_TRUE(member(3).read(&Lines::lines, 60s).value() == member(1).read(&Lines::lines, 60s).value());
}

}  // namespace
}  // namespace quorate::rsm::testing
