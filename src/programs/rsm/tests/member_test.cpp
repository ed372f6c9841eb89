// Members in one process, with a state in memory.

#include <atomic>
#include <future>
#include <gmock/gmock.h>

#include "programs/rsm/testing/group.hpp"

namespace quorate::rsm::testing {
namespace {

using ::testing::HasSubstr;

struct Unloadable : Lines {
  Result<void> load(RecordReader& /*in*/) override { return error(Code::invalid, "another format"); }
};

TEST_F(Group, any_member_takes_writes_in_order_and_every_member_reads_them_at_once) {
  open_all(list({1, 2, 3}));
  for (std::uint32_t count = 1; count <= 9; ++count) {
    ASSERT_EQ(at(1 + count % 3).write(count == 1 ? "" : "a", 60s).value(), std::to_string(count));
    ASSERT_EQ(lines_at(1 + (count + 1) % 3).size(), count);
  }
  std::vector<std::string> replies;
  for (int each = 0; each < 200; ++each) {
    ASSERT_TRUE(
        at(2).write_async("b", [&replies](Result<std::string> reply) { replies.push_back(reply.value()); }, 60s));
  }
  ASSERT_EQ(at(2).write("c", 60s).value(), "210");
  ASSERT_EQ(replies.size(), 200U);
  for (std::size_t each = 0; each < replies.size(); ++each) {
    EXPECT_EQ(replies[each], std::to_string(10 + each));
  }
  const std::vector<std::string> before = lines_at(1);
  members_.clear();
  open_all(list({1, 2, 3}));
  EXPECT_EQ(lines_at(3), before) << "snapshots and the log have it all";
}

TEST_F(Group, a_call_without_a_majority_is_refused_or_unknown) {
  open(options(1, list({1, 2, 3})));
  EXPECT_EQ(code_of(at(1).write("never", 50ms)), Code::refused);
  open_all(list({1, 2, 3}));
  write_many(1, 1);
  const std::uint32_t leader = at(1).status().leader;
  write_many(leader, 1);
  std::erase_if(members_, [leader](const auto& member) { return member.first != leader; });
  const Result<std::string> perhaps = at(leader).write("perhaps", 100ms);
  ASSERT_FALSE(perhaps);
  EXPECT_EQ(code_of(at(leader).read(&Lines::lines, 100ms)), Code::refused);
  open_all(list({1, 2, 3}));
  const std::vector<std::string> lines = lines_at(1);
  EXPECT_EQ(std::ranges::count(lines, "never"), 0);
  EXPECT_LE(std::ranges::count(lines, "perhaps"), perhaps.error().code == Code::unknown ? 1 : 0);
}

// One of two voters cannot win a pre-vote alone, so only a handover can raise its term.
TEST_F(Group, a_leader_that_is_closed_hands_over) {
  open_all(list({1, 2}));
  write_many(1, 1);
  write_many(2, 1);
  const Status before = at(1).status();
  ASSERT_NE(before.leader, 0U);
  members_.erase(before.leader);
  EXPECT_TRUE(becomes_true([&] { return at(3 - before.leader).status().term > before.term; }));
}

// Each loop iteration serves the peers and then runs the callbacks, so a callback marks the end of an iteration.
TEST_F(Group, a_slow_apply_ends_the_turn_after_one_command) {
  open_all(list({1}));
  write_many(1, 1);
  std::vector<std::uint64_t> applied;
  const auto note_applied = [&](const Result<std::string>& /*reply*/) { applied.push_back(at(1).status().applied); };
  // While this read runs on the member's thread, the writes can only queue up, so they are committed together.
  const auto queue_writes = [&](const Lines& /*state*/) {
    for (int each = 0; each < 5; ++each) {
      EXPECT_TRUE(at(1).write_async("slow", note_applied, 60s));
    }
    return true;
  };
  ASSERT_TRUE(at(1).read(queue_writes, 60s));
  write_many(1, 1);
  ASSERT_EQ(applied.size(), 5U);
  EXPECT_EQ(std::ranges::adjacent_find(applied), applied.end()) << "two slow commands were applied in one turn";
}

TEST_F(Group, slow_callbacks_do_not_keep_the_member_from_its_other_work) {
  open_all(list({1}));
  write_many(1, 1);
  constexpr int callbacks = 1000;
  std::atomic<int> called = 0;
  std::atomic<int> called_before_write = callbacks;
  std::uint64_t applied = 0;
  // The first callback starts a write. The callbacks stay slow until the member has applied it between two of them.
  const auto on_read = [&](const Result<const Lines*>& /*state*/) {
    if (called == 0) {
      applied = at(1).status().applied;
      EXPECT_TRUE(at(1).write_async("x", [](const Result<std::string>& /*reply*/) {}, 60s));
    }
    if (at(1).status().applied == applied) {
      ::poll(nullptr, 0, 20);
    } else {
      called_before_write = std::min(called_before_write.load(), called.load());
    }
    ++called;
  };
  // While this read runs on the member's thread, the other reads can only queue up, so they complete together.
  const auto queue_reads = [&](const Lines& /*state*/) {
    for (int each = 0; each < callbacks; ++each) {
      EXPECT_TRUE(at(1).read_async(on_read, 60s));
    }
    return true;
  };
  ASSERT_TRUE(at(1).read(queue_reads, 60s));
  ASSERT_TRUE(becomes_true([&] { return called == callbacks; }));
  EXPECT_LT(called_before_write, callbacks);
}

TEST_F(Group, members_are_added_and_removed_and_a_removed_one_can_return) {
  open_all(list({1}));
  write_many(1, 120);
  EXPECT_EQ(code_of(at(1).set_members(list({1, 2}))), Code::invalid) << "its own list would stay at one";
  open_all(list({1, 2}));
  ASSERT_TRUE(becomes_true([this] { return at(2).status().is_voter; }));
  members_.erase(1);
  EXPECT_THAT(message_of(Member<Lines>::open(options(1, list({1})))), HasSubstr("belongs to a larger group"));
  open(options(1, list({1, 2})));
  open(options(3, list({1, 2, 3})));
  EXPECT_FALSE(at(3).status().is_voter);
  ASSERT_EQ(code_of(at(1).set_members(list({1, 2, 3}), 60s)), std::nullopt);
  EXPECT_EQ(at(1).status().members, list({1, 2, 3}));
  EXPECT_EQ(lines_at(3).size(), 120U);
  EXPECT_TRUE(at(3).set_members(list({1, 2, 3}))) << "nothing changes";
  ASSERT_EQ(code_of(at(2).set_members(list({1, 2}))), std::nullopt);
  ASSERT_TRUE(becomes_true([this] { return at(3).status().members.size() == 2; }));
  EXPECT_THAT(message_of(at(3).write("a")), HasSubstr("removed"));
  write_many(2, 1);
  ASSERT_EQ(code_of(at(2).set_members(list({1, 2, 3}))), std::nullopt);
  EXPECT_EQ(lines_at(3).size(), 121U);
}

TEST_F(Group, a_member_with_a_damaged_or_lost_disk_gets_everything_back) {
  open_all(list({1, 2, 3}));
  write_many(1, 120);
  ASSERT_EQ(lines_at(3).size(), 120U);
  members_.erase(3);
  damage(3, "log");
  std::ofstream(options(3, {}).directory / "application") << "noise";
  open(options(3, list({1, 2, 3})));
  EXPECT_EQ(lines_at(3), lines_at(1));
  members_.erase(2);
  std::filesystem::remove_all(options(2, {}).directory);
  open(options(2, list({1, 2, 3})));
  EXPECT_EQ(lines_at(2), lines_at(1));
  ASSERT_TRUE(becomes_true([this] { return at(2).status().is_voter; }));
  members_.erase(1);
  write_many(2, 1);
  EXPECT_EQ(code_of(at(2).accept_loss()), Code::refused);
}

TEST_F(Group, indexes_jump_after_an_accepted_loss_and_the_absent_member_resyncs) {
  const Members members = list({1, 2, 3});
  open_all(members);
  write_many(1, 3);
  const std::vector<std::string> kept = lines_at(2);
  members_.erase(2);
  write_many(1, 5);
  const std::uint64_t fence = at(1).status().applied;
  members_.clear();
  for (const auto& file : std::filesystem::directory_iterator(options(1, {}).directory / "log")) {
    if (file.path().extension() == ".log") {
      std::filesystem::resize_file(file, 4096);
    }
  }
  open(options(1, members));
  open(options(2, members));
  ASSERT_TRUE(becomes_true([this] { return at(1).accept_loss().has_value(); }));
  EXPECT_EQ(lines_at(2), kept);
  EXPECT_GT(at(2).status().applied, fence + 1000);
  open(options(3, members));
  EXPECT_EQ(lines_at(3), kept);
  write_many(3, 1);
  EXPECT_TRUE(std::filesystem::exists(options(3, {}).directory / "damaged/identity"));
}

TEST_F(Group, a_foreign_or_damaged_directory_is_an_error_result) {
  const Options own = options(1, list({1}));
  open(own);
  write_many(1, 120);
  EXPECT_EQ(code_of(Member<Lines>::open(own)), Code::unusable) << "the port is taken";
  Options other = options(2, list({2}));
  other.directory = own.directory;
  EXPECT_EQ(code_of(Member<Lines>::open(other)), Code::unusable) << "the directory is locked";
  ASSERT_TRUE(has_logged("is on disk"));
  members_.clear();
  EXPECT_EQ(code_of(Member<Lines>::open(other)), Code::unusable) << "it is another member's";
  other = own;
  other.application = "other";
  EXPECT_THAT(message_of(Member<Lines>::open(other)), HasSubstr("does not name the application"));
  other.directory = folder_;
  EXPECT_THAT(message_of(Member<Lines>::open(other)), HasSubstr("not a member's directory"));
  EXPECT_THAT(message_of(Member<Unloadable>::open(own)), HasSubstr("load() failed: another format"));
  open(own);
  EXPECT_EQ(lines_at(1).size(), 120U) << "no refusal has changed anything";
  members_.clear();
  damage(1, "log");
  EXPECT_EQ(code_of(Member<Lines>::open(own)), Code::damaged);
}

TEST_F(Group, a_peer_with_another_secret_or_application_is_refused) {
  for (std::string Options::* const field : {&Options::secret, &Options::application}) {
    Options other = options(2, list({1, 2}));
    other.*field = "other";
    other.directory += other.application;
    open(options(1, list({1, 2})));
    open(other);
    EXPECT_TRUE(has_logged("the same application and secret"));
    EXPECT_EQ(code_of(at(1).write("a", 100ms)), Code::refused);
    members_.clear();
    log_.clear();
  }
}

TEST_F(Group, without_a_secret_an_unlisted_machine_cannot_replace_a_member) {  // S-309
  open_all(list({1, 2, 3}));
  write_many(1, 1);
  members_.erase(3);
  Options copy = options(3, list({1, 2, 3}));
  copy.directory += "-copy";
  copy.listen_address = list({9}).at(9);
  open(copy);
  EXPECT_TRUE(has_logged("claims to be server 3"));
  EXPECT_FALSE(at(3).read(&Lines::lines, 100ms));
  open(options(3, list({1, 2, 3})));
  EXPECT_EQ(lines_at(3).size(), 1U);
}

TEST_F(Group, options_that_make_no_sense_are_invalid) {
  for (const char* address : {"", "host", "host:0", "host:70000", "0.0.0.0:7001", "a:1:2", "a:1;2", "a:1\nserver.9=b:1",
                              "[]:7001", "[[]]:7001"}) {
    EXPECT_EQ(code_of(Member<Lines>::open(options(1, {{1, address}}))), Code::invalid) << address;
  }
  for (const Members& members : {Members{}, list({2}), list({0, 1}), list({1, 255}), list({1, 2, 3, 4, 5, 6, 7, 8}),
                                 Members{{1, "a:7001"}, {2, "a:7001"}}}) {
    EXPECT_EQ(code_of(Member<Lines>::open(options(1, members))), Code::invalid) << members.size();
  }
  Options hasty = options(1, list({1}));
  hasty.stall_timeout = hasty.election_timeout - 1ms;
  EXPECT_EQ(code_of(Member<Lines>::open(hasty)), Code::invalid);
  EXPECT_FALSE(std::filesystem::exists(options(1, {}).directory));
}

TEST_F(Group, a_callback_cannot_wait_but_may_close_its_member) {
  open_all(list({1}));
  EXPECT_EQ(code_of(at(1).read_async(nullptr)), Code::invalid);
  std::promise<std::optional<Code>> inner;
  const auto wait_inside = [&](const Result<std::string>& /*reply*/) { inner.set_value(code_of(at(1).write("b"))); };
  ASSERT_TRUE(at(1).write_async("a", wait_inside));
  EXPECT_EQ(inner.get_future().get(), Code::invalid);
  EXPECT_THROW((void)at(1).read([](const Lines& state) { return state.lines.at(9); }), std::out_of_range);
  auto owned = std::make_unique<Member<Lines>>(std::move(at(1)));
  Member<Lines>& member = *owned;
  std::promise<void> is_submitted;
  std::promise<std::size_t> size;
  ASSERT_TRUE(member.read_async([&](Result<const Lines*> state) {
    is_submitted.get_future().wait();
    owned.reset();
    size.set_value(state.value()->lines.size());
  }));
  is_submitted.set_value();
  EXPECT_EQ(size.get_future().get(), 1U);
  EXPECT_TRUE(becomes_true([this] { return Member<Lines>::open(options(1, list({1}))).has_value(); }));
}

TEST_F(Group, members_stop_and_say_so_if_no_majority_has_one_digest) {
  struct Different : Lines {
    [[nodiscard]] std::uint64_t digest() const override { return reinterpret_cast<std::uintptr_t>(this); }
  };
  std::vector<Member<Different>> members;
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    members.push_back(Member<Different>::open(options(id, list({1, 2, 3}))).value());
  }
  for (int each = 0; each < 600; ++each) {
    (void)members.front().write_async("a", [](const Result<std::string>& /*reply*/) {}, 60s);
  }
  EXPECT_TRUE(has_logged("the member has stopped: no majority of the members has the same digest()"));
  EXPECT_TRUE(std::ranges::any_of(members, [](const auto& member) { return member.status().failure.has_value(); }));
}

TEST_F(Group, a_member_that_cannot_load_the_leaders_snapshot_stops_and_says_so) {
  open_all(list({1, 2, 3}));
  for (int each = 0; each < 4; ++each) {
    ASSERT_TRUE(at(1).write(std::string(600'000, 'x'), 60s));
  }
  const auto has_first_segment = [this](std::uint32_t id) {
    return std::filesystem::exists(options(id, {}).directory / "log/00000000000000000001.log");
  };
  ASSERT_TRUE(becomes_true([&] { return at(1).write("a", 60s) && !has_first_segment(1) && !has_first_segment(2); }));
  members_.clear();
  std::filesystem::remove_all(options(3, {}).directory);
  open(options(1, list({1, 2, 3})));
  open(options(2, list({1, 2, 3})));
  const Member<Unloadable> third = Member<Unloadable>::open(options(3, list({1, 2, 3}))).value();
  ASSERT_TRUE(becomes_true([&third] { return third.status().failure.has_value(); }));
  EXPECT_THAT(third.status().failure->message, HasSubstr("another format"));
}

TEST_F(Group, an_exception_from_apply_stops_the_member_and_not_the_process) {
  open_all(list({1}));
  write_many(1, 1);
  EXPECT_EQ(code_of(at(1).write("throw")), Code::unknown);
  const std::optional<Error> failure = at(1).status().failure;
  ASSERT_TRUE(failure);
  EXPECT_EQ(failure->code, Code::failed);
  EXPECT_THAT(failure->message, HasSubstr("as ordered"));
  EXPECT_EQ(code_of(at(1).write("a")), Code::refused);
}

TEST_F(Group, members_that_join_found_no_group_and_take_over_the_old_one) {
  open_all(list({1, 2, 3}));
  write_many(1, 1);
  for (const Members& listed : {list({4, 5, 6}), list({1, 2, 3, 4, 5, 6})}) {
    for (const std::uint32_t id : {4U, 5U, 6U}) {
      Options joining = options(id, listed);
      joining.joins = true;
      open(joining);
    }
    EXPECT_TRUE(becomes_true(
        [this] { return message_of(at(4).write("lost", 1s)).contains("no group had admitted this member"); }));
  }
  ASSERT_EQ(message_of(at(1).set_members(list({4, 5, 6}), 60s)), "no error");
  EXPECT_EQ(at(4).write("a", 60s).value(), "2");
  EXPECT_TRUE(becomes_true([this] { return message_of(at(2).write("b", 100ms)).contains("removed"); }));
  EXPECT_TRUE(has_logged("has been removed from the group"));
}

TEST_F(Group, a_member_that_was_removed_while_it_was_closed_says_so) {
  open_all(list({1, 2, 3}));
  ASSERT_TRUE(becomes_true([this] { return at(3).status().is_voter; }));
  members_.erase(3);
  ASSERT_TRUE(at(1).set_members(list({1, 2})));
  open(options(3, list({1, 2, 3})));
  EXPECT_TRUE(becomes_true([this] { return message_of(at(3).write("b", 100ms)).contains("removed"); }));
}

TEST_F(Group, writes_wait_unsent_while_apply_lags) {
  open_all(list({1}));
  write_many(1, 1);
  write_many(1, 200);
  constexpr int writes = 500;
  std::atomic<int> ended = 0;
  std::atomic<int> refused = 0;
  const auto count = [&](const Result<std::string>& reply) {
    refused += code_of(reply) == Code::refused ? 1 : 0;
    ++ended;
  };
  for (int each = 0; each < writes; ++each) {
    ASSERT_TRUE(at(1).write_async("slow", count, 300ms));
  }
  ASSERT_TRUE(becomes_true([&] { return ended == writes; }));
  EXPECT_GT(refused, writes - 100);
  EXPECT_LE(lines_at(1).size(), 201U + static_cast<unsigned>(writes - refused));
}

TEST_F(Group, a_call_returns_at_its_timeout_while_the_member_is_busy) {
  open_all(list({1}));
  write_many(1, 1);
  std::promise<void> is_blocked;
  std::promise<void> may_go_on;
  ASSERT_TRUE(at(1).read_async([&](const Result<const Lines*>& /*state*/) {
    is_blocked.set_value();
    may_go_on.get_future().wait();
  }));
  is_blocked.get_future().wait();
  const Result<std::string> written = at(1).write("never", 10ms);
  EXPECT_EQ(code_of(written), Code::refused);
  EXPECT_THAT(message_of(written), HasSubstr("busy"));
  EXPECT_EQ(code_of(at(1).read_local([](const Lines& /*state*/) { ADD_FAILURE(); }, 10ms)), Code::refused);
  may_go_on.set_value();
  EXPECT_EQ(lines_at(1).size(), 1U);
}

TEST_F(Group, leadership_moves_on_request_and_every_member_is_told) {
  std::atomic<std::uint32_t> told = 0;
  open_all(list({1, 2, 3}));
  Options watched = options(3, list({1, 2, 3}));
  watched.on_status = [&told](const Status& status) { told = status.leader; };
  open(watched);
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    write_many(id, 1);
    ASSERT_TRUE(becomes_true([&] {
      const std::uint32_t leader = at(id).status().leader;
      return leader != 0 && at(leader).transfer_leadership(id) && leader == id && told == id;
    }));
    EXPECT_TRUE(has_logged(fmt::format("{}: this member is the leader in term", id)));
  }
  EXPECT_THAT(message_of(at(1).transfer_leadership(2)), HasSubstr("does not lead"));
  EXPECT_EQ(code_of(at(3).transfer_leadership(9)), Code::refused);
  const Status status = at(3).status();
  EXPECT_GT(status.applied, 3U);
  EXPECT_EQ(status.committed, status.applied + status.lag);
  members_.clear();
}

TEST_F(Group, a_local_read_and_a_snapshot_need_no_leader) {
  open_all(list({1, 2}));
  write_many(1, 3);
  members_.erase(2);
  EXPECT_EQ(code_of(at(1).read(&Lines::lines, 700ms)), Code::refused);
  EXPECT_EQ(at(1).read_local(&Lines::lines).value().size(), 3U);
  ASSERT_TRUE(at(1).snapshot());
  const std::string name = fmt::format("snapshots/{:020}.snapshot", at(1).status().applied);
  EXPECT_TRUE(std::filesystem::exists(options(1, {}).directory / name));
}

TEST_F(Group, a_member_listens_on_another_address_than_it_is_reached_at) {
  Options behind = options(1, {{1, "192.0.2.1:7001"}});
  EXPECT_EQ(code_of(Member<Lines>::open(behind)), Code::unusable);
  behind.listen_address = "7001";
  EXPECT_EQ(code_of(Member<Lines>::open(behind)), Code::invalid);
  behind.listen_address = list({1}).at(1);
  open(behind);
  write_many(1, 1);
  EXPECT_THAT(message_of(Member<Lines>::open(options(2, {{2, behind.listen_address}}))), HasSubstr("port"));
}

TEST_F(Group, advice_names_the_options_and_not_the_files_of_a_server) {
  open_all(list({1}));
  write_many(1, 1);
  members_.clear();
  Options other = options(2, list({2}));
  other.directory = options(1, {}).directory;
  EXPECT_THAT(message_of(Member<Lines>::open(other)), HasSubstr("check Options::directory and Options::id"));
}

}  // namespace
}  // namespace quorate::rsm::testing
