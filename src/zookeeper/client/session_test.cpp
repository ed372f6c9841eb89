#include "zookeeper/client/session.hpp"

#include <algorithm>
#include <gtest/gtest.h>
#include <set>

#include "zookeeper/client/testing/testbed.hpp"
#include "zookeeper/wire/zookeeper/client/replies.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::client {
namespace {

using testing::Testbed;
using testing::TestClient;
using wire::Opcode;
using zk::Code;
using zk::Duration;
using zk::EventType;
using zk::Outcome;
using zk::State;
using Events = std::vector<zk::Event>;

class SessionTest : public ::testing::Test {
 protected:
  SessionTest() {
    alice.scope().on_state([this](const zk::StateChange& change) { states.push_back(change.state); });
  }

  zk::Result<zk::Created> create(TestClient& client, std::string_view path, const zk::CreateOptions& how = {},
                                 zk::CallOptions call = {}) {
    return bed.await<zk::Created>([&](auto done) { client.scope().create(path, "", how, std::move(done), call); });
  }
  zk::Result<zk::Data> get(TestClient& client, std::string_view path, zk::CallOptions call = {}) {
    return bed.await<zk::Data>([&](auto done) { client.scope().get(path, std::move(done), call); });
  }
  EventHandler record() {
    return [this](const zk::Event& event) { events.push_back(event); };
  }
  bool reconnects(TestClient& client) {
    return bed.run_until([&] { return client.session().is_connected(); });
  }
  template <class Change>
  TestClient& connect_with(Change change) {
    zk::Options options = Testbed::default_options();
    change(options);
    return bed.connect(options);
  }

  std::vector<State> states;
  Events events;
  Testbed bed;
  TestClient& alice = bed.connect();
};

template <class T>
Code code_of(const zk::Result<T>& result) {
  return result ? Code::ok : result.error().code;
}

TEST_F(SessionTest, OnlyTheGrantedTimeoutCounts) {  // T-23
  TestClient& hasty = connect_with([](zk::Options& options) { options.session_timeout = Duration(100); });
  EXPECT_EQ(hasty.session().timeout(), Duration(4000));
  const std::int64_t id = hasty.session().id();
  bed.advance(Duration(60'000));
  EXPECT_EQ(hasty.session().id(), id);
  EXPECT_EQ(hasty.attempts().size(), 1U);
  EXPECT_EQ(hasty.requests(Opcode::ping), 45U);
}

TEST_F(SessionTest, ALostReplyIsUnknownForAWriteAndNotExecutedForARead) {
  alice.drop_reply(Opcode::create2);
  const auto created = create(alice, "/a");
  ASSERT_EQ(code_of(created), Code::connection_loss);
  EXPECT_EQ(created.error().outcome, Outcome::unknown);
  EXPECT_TRUE(bed.exists("/a"));

  alice.drop_reply(Opcode::get_data);
  const auto read = get(alice, "/a");
  ASSERT_EQ(code_of(read), Code::connection_loss);
  EXPECT_EQ(read.error().outcome, Outcome::not_executed);
  EXPECT_EQ(alice.requests(Opcode::create2), 1U);
}

TEST_F(SessionTest, AWriteThatTimesOutUnsentIsNeverExecuted) {
  alice.cut();
  bed.settle();
  const MonoTime start = bed.now();
  const auto created = create(alice, "/a", {}, {.timeout = Duration(700)});
  ASSERT_EQ(code_of(created), Code::deadline_exceeded);
  EXPECT_EQ(created.error().outcome, Outcome::not_executed);
  EXPECT_EQ(bed.now(), after_ms(start, 700));
  EXPECT_TRUE(created.error().message.contains("connection refused")) << created.error().message;
  alice.restore();
  ASSERT_TRUE(reconnects(alice));
  EXPECT_FALSE(bed.exists("/a"));
}

TEST_F(SessionTest, ALateReplyIsMatchedAndDropped) {
  alice.hold_replies();
  const auto created = create(alice, "/a", {}, {.timeout = Duration(100)});
  ASSERT_EQ(code_of(created), Code::deadline_exceeded);
  EXPECT_EQ(created.error().outcome, Outcome::unknown);
  alice.restore();
  EXPECT_TRUE(get(alice, "/a"));
  EXPECT_TRUE(states.empty());
}

TEST_F(SessionTest, ASilentServerIsLeftAfterTwoThirdsOfTheTimeout) {
  const std::int64_t id = alice.session().id();
  const MonoTime start = bed.now();
  alice.black_hole();
  ASSERT_TRUE(bed.run_until([&] { return !states.empty(); }));
  EXPECT_EQ(bed.now(), after_ms(start, 6666));
  alice.restore();
  ASSERT_TRUE(reconnects(alice));
  EXPECT_EQ(alice.session().id(), id);
  EXPECT_NE(alice.attempts()[0], alice.attempts()[1]);
}

TEST_F(SessionTest, ReconnectsBackOffWithJitter) {  // T-19
  TestClient& bob = bed.connect();
  alice.cut();
  bob.cut();
  std::set<MonoTime> alices;
  std::set<MonoTime> bobs;
  (void)bed.run_until(
      [&] {
        alices.insert(alice.session().next_wakeup());
        bobs.insert(bob.session().next_wakeup());
        return false;
      },
      Duration(8000));
  EXPECT_NE(alices, bobs);
  EXPECT_GE(alice.attempts().size(), 3U * 8);
  EXPECT_LE(alice.attempts().size(), 3U * 24);
}

TEST_F(SessionTest, ClientsSpreadOverTheServersAndMoveWithoutFailingACall) {  // HA-02
  std::map<std::string, int> first;
  for (int count = 0; count < 60; ++count) {
    ++first[bed.connect().attempts().front().host];
  }
  for (const char* host : {"a", "b", "c"}) {
    EXPECT_GE(first[host], 10) << host;
  }
  TestClient& mover = connect_with([](zk::Options& options) { options.rebalance_interval = Duration(50); });
  for (int count = 0; count < 100; ++count) {
    ASSERT_TRUE(create(mover, "/n", {.mode = zk::CreateMode::ephemeral_sequential}));
    bed.advance(Duration(7));
  }
  EXPECT_GE(mover.attempts().size(), 4U);
  EXPECT_EQ(mover.session().statistics().sessions, 1U);
}

TEST_F(SessionTest, TheCircuitOpensProbesAndCloses) {  // HA-05
  alice.hold_replies();
  for (int count = 0; count < 5; ++count) {
    EXPECT_EQ(alice.session().statistics().circuit, zk::CircuitState::closed);
    EXPECT_EQ(code_of(get(alice, "/", {.timeout = Duration(50)})), Code::deadline_exceeded);
  }
  const MonoTime opened = bed.now();
  alice.reset_counts();
  EXPECT_EQ(code_of(get(alice, "/")), Code::circuit_open);
  EXPECT_EQ(bed.now(), opened);
  EXPECT_EQ(alice.requests(), 0U);
  bool has_retried = false;
  alice.scope().retry(0, [&] { has_retried = true; });

  bed.advance(Duration(1000));
  EXPECT_EQ(alice.session().statistics().circuit, zk::CircuitState::half_open);
  EXPECT_EQ(alice.requests(Opcode::sync), 1U);
  bed.advance(Duration(1000));
  EXPECT_EQ(alice.session().statistics().circuit, zk::CircuitState::open);
  EXPECT_FALSE(has_retried);

  alice.restore();
  ASSERT_TRUE(bed.run_until([&] { return has_retried; }));
  EXPECT_TRUE(get(alice, "/"));
  EXPECT_EQ(alice.session().statistics().circuit_opens, 1U);
}

TEST_F(SessionTest, QueuesAreBounded) {
  TestClient& bob = connect_with([](zk::Options& options) {
    options.max_pending_calls = 10;
    options.max_calls_in_flight = 3;
  });
  bob.hold_replies();
  std::map<Code, int> codes;
  for (int count = 0; count < 12; ++count) {
    bob.scope().get("/", [&](const auto& result) { ++codes[code_of(result)]; });
  }
  bed.settle();
  EXPECT_EQ(bob.requests(), 3U);
  bob.restore();
  bed.settle();
  EXPECT_EQ(codes, (std::map<Code, int>{{Code::ok, 10}, {Code::queue_full, 2}}));
}

TEST_F(SessionTest, AnOversizedRequestOrReplyFailsOnlyItsCall) {  // T-17
  TestClient& bob = connect_with([](zk::Options& options) { options.max_reply_bytes = 2000; });
  bed.create("/big", std::string(5000, 'x'));
  EXPECT_EQ(code_of(get(bob, "/big")), Code::reply_too_large);
  const auto set = bed.await<zk::Stat>(
      [&](auto done) { bob.scope().set("/big", std::string(1U << 20, 'x'), zk::any_version, std::move(done)); });
  EXPECT_EQ(code_of(set), Code::bad_arguments);
  EXPECT_TRUE(get(bob, "/"));
  EXPECT_EQ(bob.attempts().size(), 1U);
}

TEST_F(SessionTest, WatchesReportWhatChangedWhileTheClientWasAway) {
  for (const char* path : {"/set", "/gone", "/parent", "/still"}) {
    bed.create(path);
  }
  Scope& scope = alice.scope();
  scope.watch_data("/set", record(), {});
  scope.watch_exists("/gone", record(), {});
  scope.watch_exists("/new", record(), {});
  scope.watch_children("/parent", record(), {});
  scope.watch_data("/still", record(), {});
  scope.watch_data("/missing", record(), {});
  scope.add_watch("/tree", zk::WatchMode::recursive, record(), {});
  bed.settle();
  alice.cut();
  bed.set("/set", "x");
  bed.remove("/gone");
  for (const char* path : {"/new", "/parent/child", "/missing", "/tree"}) {
    bed.create(path);
  }
  alice.restore();
  ASSERT_TRUE(reconnects(alice));
  bed.set("/still", "x");
  bed.set("/still", "y");
  bed.create("/tree/leaf");
  EXPECT_EQ(events, (Events{{EventType::resync, "/tree"},
                            {EventType::deleted, "/gone"},
                            {EventType::data_changed, "/set"},
                            {EventType::created, "/new"},
                            {EventType::children_changed, "/parent"},
                            {EventType::data_changed, "/still"},
                            {EventType::created, "/tree/leaf"}}));
}

TEST_F(SessionTest, ManyWatchesAreSetAgainInSeveralRequests) {
  const std::string stem = "/" + std::string(1000, 'w');
  for (int count = 0; count < 1200; ++count) {
    alice.scope().watch_exists(stem + std::to_string(count), record(), {});
  }
  bed.settle();
  alice.cut();
  bed.create(stem + "999");
  alice.restore();
  ASSERT_TRUE(reconnects(alice));
  EXPECT_GT(alice.requests(Opcode::set_watches), 1U);
  EXPECT_EQ(events, (Events{{EventType::created, stem + "999"}}));
}

TEST_F(SessionTest, TheLastCancelledWatchOfAPathIsRemovedFromTheServer) {
  bed.create("/a");
  Scope scope(alice.session());
  const Handle first = scope.watch_data("/a", record(), {});
  const Handle second = scope.add_watch("/a", zk::WatchMode::persistent, record(), {});
  bed.settle();
  scope.cancel(first);
  bed.set("/a", "1");
  EXPECT_EQ(alice.requests(Opcode::remove_watches), 0U);
  scope.cancel(second);
  bed.set("/a", "2");
  EXPECT_EQ(alice.events(), 1U);

  // A watch that is set right after a cancellation must survive the removeWatches of that cancellation.
  scope.watch_data("/a", record(), {});
  bed.settle();
  scope.reset();
  scope.watch_data("/a", record(), {});
  bed.set("/a", "3");
  EXPECT_EQ(events, Events(2, {EventType::data_changed, "/a"}));
  EXPECT_EQ(alice.session().statistics().watches, 0U);
}

TEST_F(SessionTest, ADestroyedScopeRunsNothingButItsRequestsAreSent) {  // T-06
  int runs = 0;
  {
    Scope scope(alice.session());
    scope.watch_exists("/a", [&](const auto&) { ++runs; }, [&](const auto&) { ++runs; });
    scope.create("/a", "", {}, [&](const auto&) { ++runs; });
    scope.get("invalid", [&](const auto&) { ++runs; });
    scope.after(Duration(1), [&] { ++runs; });
    scope.on_state([&](const auto&) { ++runs; });
  }
  bed.advance(Duration(10));
  alice.disconnect();
  EXPECT_TRUE(bed.exists("/a"));
  EXPECT_EQ(runs, 0);
}

TEST_F(SessionTest, ACallbackMayDestroyItsScope) {
  auto scope = std::make_unique<Scope>(alice.session());
  int runs = 0;
  for (int count = 0; count < 2; ++count) {
    scope->watch_exists("/a", [&](const auto&) { ++runs, scope.reset(); }, {});
  }
  bed.create("/a");
  EXPECT_EQ(runs, 1);
}

TEST_F(SessionTest, AnExpiryIsAnnouncedBeforeCallsAndWatchesEndAndTheSessionIsRenewed) {
  const std::int64_t old_id = alice.session().id();
  ASSERT_TRUE(create(alice, "/mine", {.mode = zk::CreateMode::ephemeral}));
  alice.scope().watch_exists("/once", record(), {});
  alice.scope().add_watch("/always", zk::WatchMode::persistent, record(), {});
  bed.settle();
  alice.cut();
  bed.advance(Duration(15'000));
  Code waited = Code::ok;
  alice.scope().create("/late", "", {}, [&](const auto& result) {
    EXPECT_EQ(states.back(), State::expired);
    EXPECT_TRUE(events.empty());
    waited = code_of(result);
  });
  alice.restore();
  ASSERT_TRUE(reconnects(alice));
  EXPECT_EQ(waited, Code::session_expired);
  EXPECT_EQ(states, (std::vector{State::disconnected, State::expired, State::connected}));
  EXPECT_NE(alice.session().id(), old_id);
  EXPECT_EQ(code_of(create(alice, "/late", {}, {.session_id = old_id})), Code::session_expired);
  bed.create("/always");
  EXPECT_EQ(bed.children("/"), (std::vector<std::string>{"always", "zookeeper"}));
  EXPECT_EQ(
      events,
      (Events{{EventType::session_expired, "/once"}, {EventType::resync, "/always"}, {EventType::created, "/always"}}));
}

TEST_F(SessionTest, WithoutRenewalAnExpiryIsFinal) {
  TestClient& bob = connect_with([](zk::Options& options) { options.renew_session = false; });
  bob.expire();
  ASSERT_TRUE(bed.run_until([&] { return bob.session().has_ended(); }));
  EXPECT_EQ(bob.session().state(), State::expired);
  EXPECT_EQ(code_of(get(bob, "/")), Code::session_expired);
  EXPECT_EQ(bob.session().next_wakeup(), end_of_time);
}

TEST_F(SessionTest, CredentialsAreSentOnEveryConnectionAndARefusalIsFinal) {
  TestClient& bob = connect_with([](zk::Options& options) {
    options.credentials = {{"digest", "bob:secret"}};
    options.default_acl = {{zk::permission::all, "auth", ""}};
    options.read_level = zk::ReadLevel::linearizable;
  });
  ASSERT_TRUE(create(bob, "/private"));
  EXPECT_EQ(code_of(get(alice, "/private")), Code::no_auth);
  bob.disconnect();
  bed.settle();
  EXPECT_TRUE(get(bob, "/private"));
  EXPECT_EQ(bob.requests(Opcode::auth), 4U);

  TestClient& stranger = bed.add_client({.credentials = {{"no such scheme", ""}}});
  EXPECT_EQ(code_of(get(stranger, "/")), Code::auth_failed);
  EXPECT_EQ(stranger.session().state(), State::auth_failed);
}

TEST_F(SessionTest, AChrootIsAddedToAndRemovedFromEveryPath) {
  TestClient& bob = connect_with([](zk::Options& options) { options.servers += "/app"; });
  bob.scope().add_watch("/", zk::WatchMode::recursive, record(), {});
  ASSERT_TRUE(
      bed.await<void>([&](auto done) { bob.scope().ensure_path("/p/q", zk::CreateMode::container, std::move(done)); }));
  const zk::CreateOptions numbered{.mode = zk::CreateMode::ephemeral_sequential};
  EXPECT_EQ(create(bob, "/p/q/", numbered)->path, "/p/q/0000000000");
  EXPECT_EQ(create(bob, "/", numbered)->path, "/0000000001");
  EXPECT_EQ(bed.children("/app"), (std::vector<std::string>{"0000000001", "p"}));
  EXPECT_EQ(*bed.await<std::vector<std::string>>([&](auto done) { bob.scope().ephemerals("/p", std::move(done)); }),
            std::vector<std::string>{"/p/q/0000000000"});
  EXPECT_EQ(events.at(0), (zk::Event{EventType::created, "/"}));
  EXPECT_EQ(events.at(2), (zk::Event{EventType::created, "/p/q"}));
  EXPECT_EQ(get(bob, "/none").error().message, "/none: there is no such znode");
  for (const char* path : {"", "a", "/p/", "/p//q", "/../x"}) {
    EXPECT_EQ(code_of(get(bob, path)), Code::bad_arguments) << path;
  }
}

TEST_F(SessionTest, ASyncSaysWhenItWasSent) {  // G-2
  const MonoTime start = bed.now();
  std::optional<Synced> synced;
  alice.hold_replies();
  alice.scope().sync("/", [&](const zk::Result<Synced>& result) { synced = *result; });
  bed.advance(Duration(500));
  alice.restore();
  bed.settle();
  EXPECT_EQ(synced.value_or(Synced{}).sent_at, start);
}

TEST_F(SessionTest, AfterAPauseTimersRunBeforeTheRepliesThatWaited) {  // T-20
  std::string order;
  alice.hold_replies();
  alice.scope().sync("/", [&](const auto&) { order += "reply "; });
  alice.scope().after(Duration(200), [&] { order += "second "; });
  alice.scope().after(Duration(100), [&] { order += "first "; });
  bed.settle();
  alice.pause();
  bed.advance(Duration(1000));
  alice.restore();
  bed.settle();
  EXPECT_EQ(order, "first second reply ");
}

TEST_F(SessionTest, CloseFollowsThePendingCallsAndDeletesEphemerals) {
  std::vector<Code> codes;
  const auto note = [&](const auto& result) { codes.push_back(code_of(result)); };
  alice.scope().watch_exists("/w", record(), {});
  alice.scope().create("/kept", "", {}, note);
  alice.scope().create("/mine", "", {.mode = zk::CreateMode::ephemeral}, note);
  alice.session().close();
  EXPECT_EQ(bed.children("/"), (std::vector<std::string>{"kept", "zookeeper"}));
  EXPECT_EQ(codes, (std::vector{Code::ok, Code::ok}));
  EXPECT_EQ(states, std::vector{State::closed});
  EXPECT_EQ(events, (Events{{EventType::removed, "/w"}}));
  EXPECT_EQ(code_of(get(alice, "/")), Code::closed);
}

TEST_F(SessionTest, CloseDoesNotWaitLongForASilentServer) {
  const MonoTime start = bed.now();
  alice.black_hole();
  alice.session().close();
  ASSERT_TRUE(bed.run_until([&] { return alice.session().has_ended(); }));
  EXPECT_EQ(bed.now(), after_ms(start, 2000));
}

// A fixture in which the test plays the server.
class ScriptedSessionTest : public ::testing::Test {
 protected:
  // Runs the session until it tries to connect, and accepts the connection. Returns the connect request.
  std::string accept() {
    for (;;) {
      now = std::max(now, session.next_wakeup());
      session.tick(now);
      while (const auto action = session.take_action()) {
        if (action->kind == SessionAction::Kind::connect) {
          connection = action->connection;
          session.on_connected(connection, now);
          std::string request(session.output());
          session.sent(request.size());
          return request;
        }
      }
    }
  }
  void grant(std::int64_t id, bool is_read_only = false) {
    std::string bytes;
    wire::encode_connect_reply(bytes, {.timeout_ms = 6000, .session = SessionId{id}, .is_read_only = is_read_only});
    feed(bytes);
  }
  // Passes the bytes to the session one at a time.
  void feed(ByteView bytes) {
    for (const char& byte : bytes) {
      session.on_bytes(connection, ByteView(&byte, 1), now);
    }
    session.tick(now);
  }

  MonoTime now{1'000'000};
  Session session{
      {.servers = "a,b", .allow_read_only = true, .follow_config = false, .max_reply_bytes = 1024}, Prng(1), now};
  ConnectionId connection{};
};

TEST_F(ScriptedSessionTest, AReadOnlyServerIsTheLastChoiceAndIsLeftAgain) {
  for (int refusals = 0; refusals < 2; ++refusals) {
    EXPECT_EQ(accept().back(), '\0');
    session.on_closed(connection, "closed", now);
  }
  EXPECT_EQ(accept().back(), '\1');
  grant(7, true);
  EXPECT_EQ(session.state(), State::read_only);
  EXPECT_EQ(accept().back(), '\0');
  EXPECT_EQ(session.id(), 0);
  grant(8);
  EXPECT_EQ(session.state(), State::connected);
}

TEST_F(ScriptedSessionTest, RepliesMayComeInAnyPiecesButNotOutOfTurn) {
  (void)accept();
  grant(7);
  std::vector<Code> codes;
  for (int count = 0; count < 4; ++count) {
    session.background().get("/a", [&](const auto& result) { codes.push_back(code_of(result)); });
  }
  session.tick(now);
  std::string bytes;
  wire::encode_data_reply(bytes, {.xid = 1}, std::string(3000, 'x'), {});
  wire::encode_data_reply(bytes, {.xid = 2}, "small", {});
  wire::encode_header_only(bytes, {.xid = 3});
  wire::encode_data_reply(bytes, {.xid = 9}, "whose?", {});
  feed(bytes);
  EXPECT_EQ(codes, (std::vector{Code::reply_too_large, Code::ok, Code::marshalling_error, Code::connection_loss}));
}

TEST_F(ScriptedSessionTest, SomethingThatIsNoServerIsNamedAsSuch) {
  (void)accept();
  feed("HTTP/1.1 400 Bad Request\r\n\r\n");
  EXPECT_EQ(session.state(), State::connecting);
  EXPECT_TRUE(session.statistics().last_failure.contains("not that of a ZooKeeper server"));
}

// One call at a time is sent and takes 400 ms, so the tenth is answered long after its timeout of a second.
TEST(session, a_pipeline_can_outlast_its_timeouts_while_replies_keep_coming) {
  for (const bool restarts : {false, true}) {
    testing::Testbed bed;
    zk::Options options = testing::Testbed::default_options();
    options.call_timeout = zk::Duration(1000);
    options.max_calls_in_flight = 1;
    options.restart_timeouts_on_reply = restarts;
    testing::TestClient& client = bed.connect(options);
    client.set_delay(zk::Duration(200));
    std::vector<zk::Code> codes;
    for (int call = 0; call < 20; ++call) {
      client.scope().exists("/",
                            [&codes](const auto& stat) { codes.push_back(stat ? zk::Code::ok : stat.error().code); });
    }
    bed.advance(zk::Duration(4100));
    client.hold_replies();
    bed.advance(zk::Duration(1000));
    ASSERT_EQ(codes.size(), 20U);
    EXPECT_EQ(std::ranges::count(codes, zk::Code::ok), restarts ? 10 : 2);
    EXPECT_EQ(codes.back(), zk::Code::deadline_exceeded);
  }
}

}  // namespace
}  // namespace quorate::client
