// That the judge of what clients are told finds what it is there for: each test tells a lie (I-504).

#include "simulation/sim/zookeeper/witness.hpp"

#include <gtest/gtest.h>
#include <string>
#include <utility>

#include "simulation/sim/testing/written_log.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::sim {
namespace {

using tree::CreateMode;
using tree::EventType;
using tree::Status;
using wire::Opcode;

class WitnessOf : public ::testing::Test {
 protected:
  WitnessOf() {
    witness.begins(session);
    log.write(session, 1, Opcode::create, create_body("/a", "one", CreateMode::persistent));
    created = log.chronicle.last();
    log.write(session, 2, Opcode::set_data, set_data_body("/a", "two", -1));
    changed = log.chronicle.last();
  }

  void tell(const Call& call, const std::string& frame) { witness.reply(call, parse_reply(ByteView(frame).substr(4))); }
  void tell_event(Zxid zxid, EventType type, const std::string& path) {
    std::string frame;
    wire::encode_event(frame, zxid, type, path);
    witness.event(parse_reply(ByteView(frame).substr(4)));
  }
  // A read of /a at `zxid` that says `data`.
  void tell_data(const Call& call, Zxid zxid, const std::string& data) {
    std::string frame;
    wire::encode_data_reply(frame, {.xid = call.xid, .zxid = zxid}, data, log.chronicle.find("/a", zxid)->stat);
    tell(call, frame);
  }
  // Of addWatch, by a server that has applied `zxid`.
  void tell_watch_added(Zxid zxid, const std::string& path, tree::WatchKind kind) {
    std::string frame;
    wire::encode_int_reply(frame, {.xid = 3, .zxid = zxid}, 0);
    tell(Call{.xid = 3, .opcode = Opcode::add_watch, .path = path, .mode = kind == tree::WatchKind::persistent ? 0 : 1},
         frame);
  }
  void tell_ping(Zxid zxid) {
    std::string frame;
    wire::encode_header_only(frame, {.xid = wire::ping_xid, .zxid = zxid});
    tell(Call{.xid = wire::ping_xid, .opcode = Opcode::ping}, frame);
  }
  [[nodiscard]] std::string found() const { return judges.violation() ? judges.violation()->invariant : ""; }

  static Call read(std::int32_t xid, bool watches = false) {
    return Call{.xid = xid, .opcode = Opcode::get_data, .path = "/a", .watches = watches};
  }

  Judges judges;
  testing::WrittenLog log{judges};
  SessionId session = log.create_session();
  Zxid created{};
  Zxid changed{};
  Witness witness{log.chronicle, judges, "user 1"};
};

TEST_F(WitnessOf, reads_takes_the_state_of_any_zxid_but_no_other) {  // I-302
  tell_data(read(3), created, "one");
  tell_data(read(4), changed, "two");
  EXPECT_EQ(found(), "");
  tell_data(read(5), changed, "one");
  EXPECT_EQ(found(), "I-302");
}

TEST_F(WitnessOf, reads_finds_a_state_that_is_older_than_the_one_before) {  // I-201
  tell_data(read(3), changed, "two");
  tell_data(read(4), created, "one");
  EXPECT_EQ(found(), "I-201");
}

TEST_F(WitnessOf, reads_finds_a_stale_answer_behind_a_sync) {  // I-203
  Call call = read(3);
  call.is_linearizable = true;
  call.floor = changed;
  tell_data(call, created, "one");
  EXPECT_EQ(found(), "I-203");
}

TEST_F(WitnessOf, writes_finds_an_answer_that_the_log_does_not_have) {  // I-204
  std::string frame;
  wire::encode_header_only(frame, {.xid = 9, .zxid = changed});
  tell(Call{.xid = 9, .opcode = Opcode::remove}, frame);
  EXPECT_EQ(found(), "I-204");
}

TEST_F(WitnessOf, writes_finds_what_was_refused_and_is_in_the_log) {  // I-204
  std::string frame;
  wire::encode_header_only(frame, {.xid = 2, .zxid = changed, .status = Status::operation_timeout});
  tell(Call{.xid = 2, .opcode = Opcode::set_data}, frame);
  EXPECT_EQ(found(), "");
  witness.judge_refusals();
  EXPECT_EQ(found(), "I-204");
}

TEST_F(WitnessOf, watches_finds_data_before_its_event) {  // I-207
  tell_data(read(3, true), created, "one");
  tell_data(read(4), changed, "two");
  EXPECT_EQ(found(), "I-207");
}

TEST_F(WitnessOf, watches_is_content_with_the_event_before_the_data) {
  tell_data(read(3, true), created, "one");
  tell_event(changed, EventType::data_changed, "/a");
  tell_data(read(4), changed, "two");
  EXPECT_EQ(found(), "");
}

TEST_F(WitnessOf, watches_finds_an_event_of_no_watch_and_a_second_one) {  // I-208
  tell_data(read(3, true), created, "one");
  tell_event(changed, EventType::data_changed, "/a");
  tell_event(changed, EventType::data_changed, "/a");
  EXPECT_EQ(found(), "I-208");
}

TEST_F(WitnessOf, watches_finds_what_was_missed_between_two_connections) {  // I-209
  tell_data(read(3, true), created, "one");
  witness.resumes();
  std::string frame;
  wire::encode_header_only(frame, {.xid = 4, .zxid = changed});
  tell(Call{.xid = 4, .opcode = Opcode::set_watches}, frame);
  EXPECT_EQ(found(), "I-209");
}

TEST_F(WitnessOf, lasting_watches_finds_the_second_event_missing) {  // Protocol 7.5
  tell_watch_added(created, "/a", tree::WatchKind::persistent);
  tell_event(changed, EventType::data_changed, "/a");
  log.write(session, 4, Opcode::set_data, set_data_body("/a", "three", -1));
  tell_ping(changed);
  EXPECT_EQ(found(), "");
  tell_ping(log.chronicle.last());
  EXPECT_EQ(found(), "I-207");
}

TEST_F(WitnessOf, lasting_watches_finds_an_event_that_comes_twice) {  // I-208
  tell_watch_added(created, "/", tree::WatchKind::persistent_recursive);
  tell_event(changed, EventType::data_changed, "/a");
  tell_event(changed, EventType::data_changed, "/a");
  tell_ping(changed);
  EXPECT_EQ(found(), "I-208");
}

TEST_F(WitnessOf, lasting_watches_hears_of_children_by_one_kind_alone) {  // Protocol 7.4
  tell_watch_added(changed, "/a", tree::WatchKind::persistent);
  tell_watch_added(changed, "/", tree::WatchKind::persistent_recursive);
  log.write(session, 4, Opcode::create, create_body("/a/b", "", CreateMode::persistent));
  const Zxid born = log.chronicle.last();
  tell_event(born, EventType::created, "/a/b");
  tell_event(born, EventType::children_changed, "/a");
  tell_ping(born);
  EXPECT_EQ(found(), "");
  log.write(session, 5, Opcode::create, create_body("/c", "", CreateMode::persistent));
  tell_event(log.chronicle.last(), EventType::created, "/c");
  tell_event(log.chronicle.last(), EventType::children_changed, "/");
  EXPECT_EQ(found(), "I-208");
}

TEST_F(WitnessOf, lasting_watches_owes_nothing_between_two_connections_and_all_behind_them) {  // Protocol 7.6
  tell_watch_added(created, "/a", tree::WatchKind::persistent);
  witness.resumes();
  std::string frame;
  wire::encode_header_only(frame, {.xid = 4, .zxid = changed});
  tell(Call{.xid = 4, .opcode = Opcode::set_watches2}, frame);
  tell_ping(changed);
  EXPECT_EQ(found(), "");
  log.write(session, 5, Opcode::remove, delete_body("/a", -1));
  tell_ping(log.chronicle.last());
  EXPECT_EQ(found(), "I-207");
}

TEST_F(WitnessOf, removed_watches_finds_one_that_was_there_and_is_said_not_to_be) {  // Protocol 3.11
  tell_watch_added(changed, "/a", tree::WatchKind::persistent);
  std::string frame;
  wire::encode_header_only(frame, {.xid = 4, .zxid = changed, .status = Status::no_watcher});
  const auto remove = [](tree::WatcherType type) {
    return Call{.xid = 4, .opcode = Opcode::remove_watches, .path = "/a", .mode = std::to_underlying(type)};
  };
  tell(remove(tree::WatcherType::data), frame);
  EXPECT_EQ(found(), "");
  tell(remove(tree::WatcherType::any), frame);
  EXPECT_EQ(found(), "I-302");
}

TEST_F(WitnessOf, sessions_finds_one_that_is_said_to_have_expired) {  // I-210
  witness.is_refused();
  EXPECT_EQ(found(), "I-210");
}

}  // namespace
}  // namespace quorate::sim
