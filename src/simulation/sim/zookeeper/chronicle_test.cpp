#include "simulation/sim/zookeeper/chronicle.hpp"

#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "replicated_log/formats/feature_level.hpp"
#include "simulation/sim/testing/written_log.hpp"
#include "simulation/sim/zookeeper/user_requests.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"

namespace quorate::sim {
namespace {

using tree::CreateMode;
using tree::EventType;
using tree::Status;
using wire::Opcode;

class ChronicleOf : public ::testing::Test {
 protected:
  Judges judges;
  testing::WrittenLog log{judges};
  SessionId session = log.create_session();
};

TEST_F(ChronicleOf, writes_remembers_every_state) {  // I-502
  log.write(session, 1, Opcode::create, create_body("/a", "one", CreateMode::persistent));
  const Zxid created = log.chronicle.last();
  log.write(session, 2, Opcode::set_data, set_data_body("/a", "two", -1));
  const Zxid changed = log.chronicle.last();
  log.write(session, 3, Opcode::remove, delete_body("/a", -1));
  EXPECT_EQ(log.chronicle.find("/a", Zxid{raw(created) - 1}), nullptr);
  EXPECT_EQ(log.chronicle.find("/a", created)->data, "one");
  EXPECT_EQ(log.chronicle.find("/a", changed)->data, "two");
  EXPECT_EQ(log.chronicle.find("/a", changed)->stat.version, 1);
  EXPECT_EQ(log.chronicle.find("/a", log.chronicle.last()), nullptr);
  EXPECT_EQ(log.chronicle.children("/", changed), (std::vector<std::string>{"a", "zookeeper"}));
  EXPECT_EQ(log.chronicle.children("/", log.chronicle.last()), std::vector<std::string>{"zookeeper"});
}

TEST_F(ChronicleOf, writes_knows_what_watches_wait_for) {  // I-207
  const Zxid before = log.chronicle.last();
  log.write(session, 1, Opcode::create, create_body("/a", "", CreateMode::persistent));
  const Zxid created = log.chronicle.last();
  EXPECT_EQ(log.chronicle.first_change("/a", false, before)->type, EventType::created);
  EXPECT_EQ(log.chronicle.first_change("/", true, before)->zxid, created);
  EXPECT_FALSE(log.chronicle.first_change("/a", false, created));
  log.write(session, 2, Opcode::remove, delete_body("/a", -1));
  EXPECT_EQ(log.chronicle.first_change("/a", true, created)->type, EventType::deleted);
}

TEST_F(ChronicleOf, streams_executes_each_number_once_and_none_behind_a_gap) {
  const std::string body = create_body("/a", "", CreateMode::persistent);
  log.write(session, 1, Opcode::create, body);
  --log.number;
  EXPECT_TRUE(log.write(session, 1, Opcode::create, body).is_void);
  ++log.number;
  EXPECT_TRUE(log.write(session, 2, Opcode::create, body).is_void);
  log.number -= 2;
  EXPECT_FALSE(log.write(session, 2, Opcode::create, body).is_void);
  log.stream.start = 2;
  log.number = 0;
  EXPECT_FALSE(log.write(session, 3, Opcode::create, body).is_void);
  log.stream.start = 1;
  const Written& late = log.write(session, 4, Opcode::create, body);
  EXPECT_TRUE(late.is_void);
  ASSERT_TRUE(late.stays);
  EXPECT_EQ(late.stays->stream.start, 2U);
  EXPECT_EQ(late.stays->number, 1U);
  EXPECT_FALSE(judges.violation());
}

TEST_F(ChronicleOf, sessions_fences_what_an_older_connection_sent) {
  wire::Command resume = log.next(wire::CommandKind::resume_session);
  std::string request;
  wire::encode_session_request(request, {.password = {}, .timeout_ms = 5000});
  resume.session = session;
  resume.request = request;
  EXPECT_EQ(log.append(resume).status, Status::ok);
  EXPECT_TRUE(log.write(session, 1, Opcode::create, create_body("/a", "", CreateMode::persistent)).is_void);
  resume.number = ++log.number;
  resume.generation = 1;  // Of somebody who did not know of the first one.
  EXPECT_TRUE(log.append(resume).is_void);
}

TEST_F(ChronicleOf, sessions_takes_the_ephemerals_with_them) {  // I-206
  log.write(session, 1, Opcode::create, create_body("/a", "", CreateMode::ephemeral));
  log.write(session, 2, Opcode::close_session, "");
  EXPECT_EQ(log.chronicle.find("/a", log.chronicle.last()), nullptr);
  EXPECT_EQ(log.chronicle.find_session(session), nullptr);
  EXPECT_EQ(log.write(session, 3, Opcode::create, create_body("/b", "", CreateMode::persistent)).status,
            Status::session_expired);
}

TEST_F(ChronicleOf, a_client_finds_a_write_that_acts_twice_and_one_out_of_order) {  // I-205, I-202
  const std::string body = set_data_body("/a", "", -1);
  log.write(session, 5, Opcode::set_data, body);
  log.write(session, 5, Opcode::set_data, body);
  EXPECT_EQ(judges.violation()->invariant, "I-205");

  Judges others;
  testing::WrittenLog second(others);
  const SessionId other = second.create_session();
  second.write(other, 5, Opcode::set_data, body);
  second.write(other, 4, Opcode::set_data, body);
  EXPECT_EQ(others.violation()->invariant, "I-202");
}

TEST_F(ChronicleOf, a_write_finds_that_its_feature_level_is_not_in_force) {
  log.write(session, 1, Opcode::raise_counter, wire::encode_raise_counter("/", 5));
  ASSERT_TRUE(judges.violation());
  EXPECT_EQ(judges.violation()->invariant, "R-121");
}

TEST_F(ChronicleOf, a_write_behind_an_abandoned_raise_lets_it_fail_until_the_level_rises) {
  const std::string body = wire::encode_raise_counter("/", 5);
  log.append(log.next(wire::CommandKind::abandoned));
  EXPECT_EQ(log.write(session, 1, Opcode::raise_counter, body).status, Status::operation_timeout);
  std::string level;
  formats::encode_feature_level(level, formats::base_feature_level);
  wire::Command raise = log.next(wire::CommandKind::raise_level);
  raise.request = level;
  log.append(raise);
  EXPECT_NE(log.write(session, 2, Opcode::raise_counter, body).status, Status::operation_timeout);
  EXPECT_FALSE(judges.violation());
}

}  // namespace
}  // namespace quorate::sim
