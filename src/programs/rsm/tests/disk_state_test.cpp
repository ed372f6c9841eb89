// Members in one process, with frozen views and attached files.

#include <array>
#include <atomic>
#include <future>
#include <gmock/gmock.h>
#include <set>

#include "programs/rsm/testing/group.hpp"
#include "programs/rsm/testing/run_store.hpp"

namespace quorate::rsm::testing {
namespace {

class DiskGroup : public Group {
 protected:
  void TearDown() override {
    stores_.clear();
    Group::TearDown();
  }

  Member<RunStore>& open_store(const Options& given) {
    stores_.erase(given.id);
    Result<Member<RunStore>> member = Member<RunStore>::open(given, make_store<>);
    if (!member) {
      throw std::runtime_error(member.error().message);
    }
    return stores_.emplace(given.id, std::move(*member)).first->second;
  }
  void open_stores() {
    for (const std::uint32_t id : {1U, 2U, 3U}) {
      open_store(options(id, list({1, 2, 3})));
    }
  }
  // The values are large, so that the first segment of the log is released.
  void fill(std::uint32_t id, int first, int count) {
    for (int key = first; key < first + count; ++key) {
      ASSERT_TRUE(stores_.at(id).write(fmt::format("key{} {}", key, std::string(30'000, 'v')), 60s));
      if (key % 40 == 39) {
        std::ranges::for_each(stores_, [](auto& store) { EXPECT_TRUE(store.second.snapshot()); });
      }
    }
  }
  RunStore::Values values_at(std::uint32_t id) {
    Result<RunStore::Values> values;
    EXPECT_TRUE(becomes_true([&] { return (values = stores_.at(id).read(&RunStore::values)).has_value(); }));
    return values.value_or(RunStore::Values());
  }
  std::vector<std::filesystem::path> attachments_of(std::uint32_t id) {
    std::vector<std::filesystem::path> files;
    for (const auto& file : std::filesystem::directory_iterator(options(id, {}).directory / "snapshots")) {
      if (file.path().extension() == ".attached") {
        files.push_back(file);
      }
    }
    return files;
  }

  std::map<std::uint32_t, Member<RunStore>> stores_;
};

TEST_F(DiskGroup, a_store_comes_back_after_a_restart_and_after_a_lost_disk) {
  open_stores();
  fill(1, 0, 160);
  const RunStore::Values values = values_at(1);
  ASSERT_EQ(values.size(), 160U);
  EXPECT_FALSE(attachments_of(1).empty());
  stores_.clear();
  EXPECT_TRUE(std::filesystem::is_empty(options(1, {}).directory / "scratch"));
  EXPECT_THAT(message_of(Member<Lines>::open(options(1, list({1, 2, 3})))), ::testing::HasSubstr("takes a directory"));
  std::filesystem::remove_all(options(3, {}).directory);
  open_stores();
  EXPECT_TRUE(values_at(1) == values);
  EXPECT_TRUE(values_at(3) == values);
  EXPECT_TRUE(has_logged("3: the snapshot at index"));
}

TEST_F(DiskGroup, a_damaged_attachment_is_replaced_by_the_files_of_a_peer) {
  open_stores();
  fill(1, 0, 160);
  const RunStore::Values values = values_at(3);
  ASSERT_TRUE(stores_.at(3).snapshot());
  for (const std::filesystem::path& file : attachments_of(3)) {
    std::fstream(file, std::ios::in | std::ios::out) << "KEY";
  }
  ASSERT_TRUE(has_logged("3: restarting, because the state in use has a damaged file"));
  ASSERT_TRUE(has_logged("3: the log is repaired"));
  open_store(options(3, list({1, 2, 3})));
  EXPECT_TRUE(values_at(3) == values);
}

TEST_F(DiskGroup, damage_that_nobody_can_repair_is_named_and_a_copy_of_the_file_repairs_it) {
  open_stores();
  fill(1, 0, 160);
  const RunStore::Values values = values_at(1);
  stores_.clear();
  const auto flip_all = [this](std::uint32_t id) {
    std::set<std::uintmax_t> sizes;  // Each file has several hard links, so files are identified by size.
    for (const std::filesystem::path& path : attachments_of(id)) {
      if (sizes.insert(std::filesystem::file_size(path)).second) {
        std::fstream file(path, std::ios::in | std::ios::out);
        const auto flipped = static_cast<char>(file.get() ^ 1);
        file.seekp(0).put(flipped);
      }
    }
  };
  std::ranges::for_each(std::array{1U, 2U, 3U}, flip_all);
  const std::string named = ".attached, which was attached as run-";
  EXPECT_THAT(message_of(Member<RunStore>::open(options(1, list({1})), make_store<>)), ::testing::HasSubstr(named));
  EXPECT_THAT(message_of(Member<RunStore>::rescue(options(1, list({1})), options(9, {}).directory, make_store<>)),
              ::testing::HasSubstr(named));
  open_stores();
  EXPECT_TRUE(becomes_true([this] { return message_of(stores_.at(1).accept_loss()).contains("the empty state"); }));
  stores_.clear();
  flip_all(2);
  open_stores();
  EXPECT_TRUE(values_at(1) == values);
}

TEST_F(DiskGroup, a_rescued_member_founds_a_group_with_all_that_it_had) {
  open_stores();
  fill(1, 0, 47);
  const RunStore::Values values = values_at(2);
  const std::uint64_t applied = stores_.at(2).status().applied;
  Options survivor = options(2, list({2, 4, 5}));
  const std::filesystem::path to = options(9, {}).directory;
  EXPECT_EQ(code_of(Member<RunStore>::rescue(survivor, to, make_store<>)), Code::unusable) << "it is open";
  stores_.clear();
  EXPECT_EQ(code_of(Member<Lines>::rescue(survivor, to)), Code::unusable) << "it cannot load the files";
  const Result<Rescued> rescued = Member<RunStore>::rescue(survivor, to / "", make_store<>);
  ASSERT_EQ(message_of(rescued), "no error");
  EXPECT_GE(rescued->index, applied);
  EXPECT_FALSE(rescued->was_damaged);
  EXPECT_THAT(message_of(Member<RunStore>::rescue(survivor, to, make_store<>)), ::testing::HasSubstr("already exists"));
  survivor.directory = to;
  EXPECT_EQ(code_of(open_store(survivor).write("a b", 300ms)), Code::refused) << "it waits for a majority";
  for (const std::uint32_t id : {4U, 5U}) {
    Options empty = options(id, survivor.members);
    empty.joins = true;
    open_store(empty);
  }
  EXPECT_TRUE(values_at(5) == values);
  EXPECT_GT(stores_.at(5).status().applied, applied + 1000);
  stores_.clear();
  open_stores();
  EXPECT_TRUE(values_at(2) == values) << "the old directories are unchanged";
}

// A state machine whose frozen views write records until they are abandoned.
struct Endless : Lines {
  struct View final : FrozenState {
    explicit View(const Endless& endless) : owner(endless) {}
    void save(RecordWriter& out) const override {
      ++*owner.saves;
      while (!out.is_abandoned()) {
        out.write(std::string(100'000, 'x'));
        ::poll(nullptr, 0, 5);
      }
    }
    const Endless& owner;
  };
  explicit Endless(std::atomic<int>& count) : saves(&count) {}
  [[nodiscard]] std::unique_ptr<FrozenState> freeze() const override { return std::make_unique<View>(*this); }
  std::atomic<int>* saves;
};

TEST_F(DiskGroup, a_member_serves_while_a_view_is_saved_and_abandons_it_when_it_is_closed) {
  std::atomic<int> saves = 0;
  auto member =
      Member<Endless>::open(options(1, list({1})), [&saves] { return std::make_unique<Endless>(saves); }).value();
  ASSERT_TRUE(member.write("a", 60s));
  EXPECT_EQ(code_of(member.snapshot(50ms)), Code::refused);
  ASSERT_TRUE(becomes_true([&saves] { return saves == 1; }));
  for (int each = 0; each < 120; ++each) {
    ASSERT_TRUE(member.write("b", 60s));
  }
  EXPECT_EQ(saves, 1);
}

TEST_F(DiskGroup, a_view_that_attaches_a_missing_file_fails_its_snapshot) {
  struct Careless : Lines {
    struct View final : FrozenState {
      void save(RecordWriter& out) const override { out.attach("missing"); }
    };
    explicit Careless(const std::filesystem::path& /*directory*/) {}
    [[nodiscard]] std::unique_ptr<FrozenState> freeze() const override { return std::make_unique<View>(); }
  };
  auto member = Member<Careless>::open(options(1, list({1})), make_store<Careless>).value();
  ASSERT_TRUE(member.write("a", 60s));
  EXPECT_THAT(message_of(member.snapshot()), ::testing::HasSubstr("save() attached missing"));
  EXPECT_TRUE(member.write("b", 60s));
}

}  // namespace
}  // namespace quorate::rsm::testing
