#include "zookeeper/replica/state/state_machine.hpp"

#include <gtest/gtest.h>

#include "replicated_log/formats/entry/configuration.hpp"
#include "replicated_log/formats/peer/peer_message.hpp"
#include "zookeeper/replica/testing/applied_log.hpp"
#include "zookeeper/tree/watches/watch_table.hpp"

namespace quorate::replica {
namespace {

TEST(StateMachine, executes_a_write_once_however_often_the_log_holds_it) {
  testing::AppliedLog log;
  const Outcome& created = log.request(wire::Opcode::create, testing::create_request_bytes("/a"));
  EXPECT_EQ(created.kind, Outcome::Kind::write);
  EXPECT_EQ(created.result.path, "/a");
  EXPECT_EQ(created.zxid, Zxid{3});
  EXPECT_EQ(log.append(raft::EntryKind::command, std::string(log.last.command.view())).kind, Outcome::Kind::skipped);
  EXPECT_EQ(log.stats.void_entries, 1U);
  EXPECT_EQ(log.request(wire::Opcode::create, testing::create_request_bytes("/a")).status, tree::Status::node_exists);
  EXPECT_EQ(log.machine.tree().last_zxid(), Zxid{5});
}

TEST(StateMachine, a_resume_fences_the_writes_and_the_expiry_of_the_old_connection) {
  testing::AppliedLog log;
  const std::string password = testing::session_request_bytes();
  const Outcome& resumed = log.run(testing::command_of(wire::CommandKind::resume_session, password, log.session));
  ASSERT_EQ(resumed.kind, Outcome::Kind::session_resumed);
  EXPECT_EQ(resumed.session->generation, 2U);
  EXPECT_EQ(log.request(wire::Opcode::create, testing::create_request_bytes("/a")).kind, Outcome::Kind::skipped);
  std::string term;
  wire::encode_term(term, Term{1});
  EXPECT_EQ(log.run(testing::command_of(wire::CommandKind::expire_session, term, log.session)).kind,
            Outcome::Kind::expiry_skipped);
  EXPECT_NE(log.machine.tree().sessions().find(log.session), nullptr);
}

TEST(StateMachine, expires_a_session_only_in_the_deciding_term_and_announces_it_first) {
  testing::AppliedLog log;
  log.request(wire::Opcode::create, testing::create_request_bytes("/lock", true));
  std::size_t ephemerals = 0;
  log.machine.before_session_end(
      [&](const wire::Command& end, bool) { ephemerals += log.machine.tree().ephemeral_count(end.session); });
  const auto expire = [&log](Term decided) {
    std::string term;
    wire::encode_term(term, decided);
    return log.run(testing::command_of(wire::CommandKind::expire_session, term, log.session)).kind;
  };
  EXPECT_EQ(expire(Term{2}), Outcome::Kind::expiry_skipped);
  EXPECT_EQ(expire(Term{1}), Outcome::Kind::session_expired);
  EXPECT_EQ(ephemerals, 1U);
  EXPECT_FALSE(log.machine.tree().find("/lock"));
  EXPECT_EQ(log.request(wire::Opcode::create, testing::create_request_bytes("/b")).status,
            tree::Status::session_expired);
}

TEST(StateMachine, a_reconfig_is_pending_until_its_configuration_is_applied) {
  testing::AppliedLog log(3);
  const std::string removal = testing::reconfig_request_bytes(null_bytes, "3");
  ASSERT_EQ(log.request(wire::Opcode::reconfig, removal).kind, Outcome::Kind::reconfig_accepted);
  EXPECT_EQ(log.request(wire::Opcode::reconfig, removal).status, tree::Status::reconfig_in_progress);
  EXPECT_TRUE(log.state.snapshot_header().pending_change);
  std::string configuration;
  formats::encode_configuration(configuration, testing::voters(2));
  const Outcome& ended = log.append(raft::EntryKind::configuration, configuration);
  EXPECT_TRUE(log.state.ended_change());
  EXPECT_EQ(ended.status, tree::Status::ok);
  EXPECT_FALSE(log.state.pending_change());
  EXPECT_EQ(split_version(log.machine.tree().find(tree::members_path)->data).version, ended.zxid);
}

TEST(StateMachine, continues_from_an_installed_snapshot_with_its_watches_attached) {
  testing::AppliedLog leader;
  leader.request(wire::Opcode::create, testing::create_request_bytes("/a"));
  const std::uint64_t digest = leader.machine.tree().digest();
  testing::AppliedLog follower;
  tree::WatchTable watches;
  follower.machine.attach(watches);
  follower.state.load(leader.state.snapshot_header());
  const tree::Tree old = follower.machine.install(leader.state.snapshot_header(), std::move(leader.machine.tree()));
  EXPECT_FALSE(old.find("/a"));
  EXPECT_EQ(follower.machine.tree().digest(), digest);
  watches.add(tree::WatcherId{0}, "/b", tree::WatchKind::data);
  EXPECT_EQ(follower.request(wire::Opcode::create, testing::create_request_bytes("/b")).zxid, Zxid{4});
  EXPECT_TRUE(watches.has_events());
}

}  // namespace
}  // namespace quorate::replica
