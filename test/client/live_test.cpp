// zk::Client against real servers, through the public headers and the installable library alone. test/client/client.py
// starts the servers, runs each test in a process of its own, and carries out the orders that a test prints.

#include <algorithm>
#include <atomic>
#include <condition_variable>
#include <cstdlib>
#include <filesystem>
#include <future>
#include <gtest/gtest.h>
#include <iostream>
#include <map>
#include <mutex>
#include <quorate/barrier.hpp>
#include <quorate/client.hpp>
#include <quorate/election.hpp>
#include <quorate/group.hpp>
#include <quorate/lock.hpp>
#include <quorate/queue.hpp>
#include <quorate/subtree.hpp>
#include <set>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>

namespace quorate::zk {

void PrintTo(const Event& event, std::ostream* out) {
  *out << name_of(event.type) << " " << event.path;
}

namespace {

using namespace std::chrono_literals;
using Events = std::vector<Event>;
using Strings = std::vector<std::string>;

constexpr Duration generous = 60s;

// Has the driver do something, and returns its answer.
std::string order(const std::string& what) {
  std::cout << "\nORDER " << what << '\n' << std::flush;
  std::string answer;
  std::getline(std::cin, answer);
  return answer;
}

template <class T>
T must(Result<T> result) {
  if (!result) {
    throw std::runtime_error(to_string(result.error()));
  }
  if constexpr (!std::is_void_v<T>) {
    return std::move(*result);
  }
}

template <class T>
Code code_of(const Result<T>& result) {
  return result ? Code::ok : result.error().code;
}

template <class Condition>
bool eventually(Condition condition) {
  const auto end = std::chrono::steady_clock::now() + generous;
  std::promise<void> never;
  for (const auto pause = never.get_future(); !condition(); pause.wait_for(5ms)) {
    if (std::chrono::steady_clock::now() > end) {
      return false;
    }
  }
  return true;
}

Strings sorted(Strings strings) {
  std::ranges::sort(strings);
  return strings;
}

// Collects what callbacks report.
template <class T>
class Log {
 public:
  auto recorder() {
    return [this](const T& item) {
      const std::lock_guard lock(mutex_);
      items_.push_back(item);
    };
  }
  // Waits for `count` items, and takes all.
  std::vector<T> take(std::size_t count) {
    (void)eventually([&] {
      const std::lock_guard lock(mutex_);
      return items_.size() >= count;
    });
    const std::lock_guard lock(mutex_);
    return std::exchange(items_, {});
  }

 private:
  std::mutex mutex_;
  std::vector<T> items_;
};

// Every test works below a chroot of its own.
class Live : public ::testing::Test {
 protected:
  Live() { must(must(Client::connect(options(order("servers"), ""))).create(root)); }

  static Options options(const std::string& servers, const std::string& chroot) {
    return {.servers = servers + chroot, .session_timeout = 20s, .call_timeout = generous, .connect_timeout = generous};
  }
  Options options() const { return options(order("servers"), root); }
  Client connect() const { return must(Client::connect(options())); }
  // Returns when the events of all earlier writes have been delivered.
  static void catch_up(Client& client) {
    must(client.sync());
    must(client.flush());
  }

  const std::string root = std::string("/") + ::testing::UnitTest::GetInstance()->current_test_info()->name();
  Log<Event> events;
};

TEST_F(Live, ChildrenInPages) {
  Options small = options();
  small.max_reply_bytes = order("kind") == "quorate" ? 2000 : small.max_reply_bytes;
  Client client = must(Client::connect(small));
  Strings names;
  for (int child = 100; child < 200; ++child) {
    must(client.create("/" + names.emplace_back(std::to_string(child) + std::string(50, 'x'))));
  }
  EXPECT_EQ(code_of(client.children("/")), order("kind") == "quorate" ? Code::reply_too_large : Code::ok);

  // The question whether the server can page disturbs neither a watch nor the calls around it.
  must(client.get("/", events.recorder()));
  Log<std::string> completed;
  const auto note = [&completed](const char* what) {
    return [what, record = completed.recorder()](const auto& result) { record(result ? what : "failed"); };
  };
  ChildListing listing("/");
  must(client.get_async("/", note("before")));
  must(client.next_children_async(listing, note("page")));
  must(client.get_async("/", note("after")));
  EXPECT_EQ(completed.take(3), (Strings{"before", "page", "after"}));
  EXPECT_EQ(listing.is_complete(), order("kind") != "quorate");

  const Children all = must(client.all_children("/", events.recorder()));
  EXPECT_EQ(sorted(all.names), names);
  EXPECT_EQ(all.stat.num_children, 100);
  must(client.remove("/" + names[0]));
  must(client.set("/", "x"));
  EXPECT_EQ(events.take(2), (Events{{EventType::children_changed, "/"}, {EventType::data_changed, "/"}}));
  EXPECT_EQ(client.statistics().connections, 1U);
  EXPECT_EQ(code_of(client.all_children("/none")), Code::no_node);

  // A listing goes on after a move to another server.
  ChildListing moving("/", 500);
  Strings found = must(client.next_children(moving)).names;
  ASSERT_TRUE(eventually([&] {
    client.rebalance();
    return client.sync() && client.statistics().connections > 1;
  }));
  ASSERT_TRUE(eventually([&] {
    std::ranges::copy(client.next_children(moving).value_or(Children{}).names, std::back_inserter(found));
    return moving.is_complete();
  }));
  EXPECT_EQ(sorted(found), Strings(names.begin() + 1, names.end()));
  EXPECT_EQ(code_of(client.next_children(moving)), Code::bad_arguments);
}

TEST_F(Live, Znodes) {
  Client client = connect();
  const std::string binary("a\0\xff", 3);
  const Created made = must(client.create("/a", binary));
  EXPECT_EQ(made.path, "/a");
  EXPECT_EQ(must(client.get("/a")).bytes, binary);
  EXPECT_EQ(must(client.exists("/a")), made.stat);
  EXPECT_EQ(must(client.exists("/none")), std::nullopt);
  EXPECT_EQ(must(client.set("/a", "", 0)).version, 1);
  EXPECT_FALSE(must(client.get("/a")).is_null);
  must(client.create("/null", "", {.null_data = true}));
  EXPECT_TRUE(must(client.get("/null")).is_null);
  const std::string large(1'000'000, 'x');
  must(client.set("/null", large));
  EXPECT_EQ(must(client.get("/null")).bytes, large);

  const Created mine = must(client.create("/a/", "", {.mode = CreateMode::ephemeral_sequential}));
  EXPECT_EQ(mine.path, "/a/0000000000");
  EXPECT_EQ(mine.stat.ephemeral_owner, client.session_id());
  must(client.create("/a/box", "", {.mode = CreateMode::container}));
  must(client.create("/a/ttl", "", {.mode = CreateMode::persistent_sequential_ttl, .ttl = 1h}));
  EXPECT_EQ(sorted(must(client.children("/a")).names), (Strings{"0000000000", "box", "ttl0000000002"}));
  EXPECT_EQ(must(client.count_descendants("/")), 5);
  EXPECT_EQ(must(client.ephemerals()), Strings{mine.path});

  EXPECT_EQ(to_string(client.get("/none").error()), "/none: there is no such znode (NoNode)");
  EXPECT_EQ(code_of(client.create("/a")), Code::node_exists);
  EXPECT_EQ(code_of(client.set("/a", "", 7)), Code::bad_version);
  EXPECT_EQ(code_of(client.remove("/a")), Code::not_empty);
  EXPECT_EQ(code_of(client.create(mine.path + "/x")), Code::no_children_for_ephemerals);
  must(client.remove("/a/box", 0));

  client.close();
  EXPECT_EQ(code_of(client.get("/a")), Code::closed);
  EXPECT_EQ(code_of(client.get_async("/a", {})), Code::closed);
  Client other = connect();
  must(other.sync());
  EXPECT_EQ(must(other.children("/a")).names, Strings{"ttl0000000002"});
}

TEST_F(Live, Multi) {
  Client client = connect();
  const auto results = must(client.multi(
      {Op::create("/p"), Op::create("/p/", "x", {.mode = CreateMode::persistent_sequential}), Op::set("/p", "y", 0),
       Op::check("/p", 1), Op::create("/q"), Op::remove("/q"), Op::create("/c", "", {.mode = CreateMode::container}),
       Op::create("/t", "", {.mode = CreateMode::persistent_ttl, .ttl = 1h})}));
  EXPECT_EQ(results.at(1).path, "/p/0000000000");
  EXPECT_EQ(results.at(2).stat.value_or(Stat{}).version, 1);
  EXPECT_EQ(results.at(7).path, "/t");
  EXPECT_TRUE(must(client.multi({})).empty());

  const auto failed = client.multi({Op::create("/r"), Op::check("/p", 9), Op::remove("/c")});
  ASSERT_EQ(code_of(failed), Code::bad_version);
  EXPECT_EQ(failed.error().failed_operation, 1U);
  const auto reads = must(client.multi_read({ReadOp::get("/p"), ReadOp::get("/r"), ReadOp::children("/p")}));
  EXPECT_EQ(must(reads.at(0)).data.bytes, "y");
  EXPECT_EQ(code_of(reads.at(1)), Code::no_node);
  EXPECT_EQ(must(reads.at(2)).children, Strings{"0000000000"});
}

TEST_F(Live, AuthAndAcl) {
  Client client = connect();
  must(client.add_auth({"digest", "alice:secret"}));
  EXPECT_EQ(std::ranges::count(must(client.who_am_i()), Identity{"digest", "alice"}), 1);
  must(client.create("/a", "", {.acl = {{permission::all, "auth", ""}}}));
  EXPECT_EQ(must(client.get_acl("/a")).acl.at(0).scheme, "digest");
  Client other = connect();
  must(other.sync());
  EXPECT_EQ(code_of(other.get("/a")), Code::no_auth);

  // The credential is sent again to the next server.
  const std::string first = client.statistics().server;
  ASSERT_TRUE(eventually([&] {
    client.rebalance();
    must(client.get("/a"));
    return client.statistics().server != first;
  }));
  EXPECT_EQ(must(client.set_acl("/a", {{permission::read}}, 0)).aversion, 1);
  must(other.sync());
  must(other.get("/a"));

  Options wrong = options();
  wrong.credentials = {{"no such scheme", "x"}};
  EXPECT_EQ(code_of(Client::connect(wrong)), Code::auth_failed);
  Options fresh = options();
  fresh.read_level = ReadLevel::linearizable;
  EXPECT_EQ(code_of(Client::connect(fresh)), order("kind") == "quorate" ? Code::ok : Code::auth_failed);
}

// LOCK-01, T-07, G-8
TEST_F(Live, Locks) {
  Client client = connect();
  Client other = connect();
  Log<Loss> losses;
  Log<Deadline> deadlines;
  Mutex first(
      client, "/l",
      {.identifier = "first", .callbacks = {.on_deadline = deadlines.recorder(), .on_lost = losses.recorder()}});
  WriteLock second(other, "/l", {.identifier = "second"});
  const Grant grant = must(first.acquire());
  EXPECT_EQ(code_of(first.acquire()), Code::invalid_state);
  EXPECT_FALSE(must(second.try_acquire()));
  EXPECT_EQ(code_of(second.acquire(50ms)), Code::deadline_exceeded);
  must(client.multi({grant.check(), Op::create("/guarded")}));
  EXPECT_GT(deadlines.take(1).at(0).stop_at, grant.deadline.stop_at);
  EXPECT_GT(first.held().value().deadline.stop_at, BootClock::now());

  std::promise<Result<Grant>> next;
  must(second.acquire_async([&](Result<Grant> result) { next.set_value(std::move(result)); }));
  EXPECT_TRUE(eventually([&] { return must(list_contenders(client, "/l")).size() == 2; }));
  must(other.remove(grant.path));
  EXPECT_EQ(losses.take(1).at(0).reason, Loss::Reason::znode_deleted);
  EXPECT_FALSE(first.held());
  EXPECT_EQ(code_of(client.multi({grant.check()})), Code::no_node);
  must(first.release());
  EXPECT_GT(must(next.get_future().get()).fence, grant.fence);

  Semaphore slot(client, "/s", 1);
  must(slot.acquire());
  EXPECT_FALSE(must(Semaphore(other, "/s", 1).try_acquire()));
  EXPECT_TRUE(must(list_semaphore_contenders(other, "/s", 1)).at(0).holds);
}

// T-14, T-15
TEST_F(Live, LocksInCallbacksAndChildren) {
  Client client = connect();
  Mutex mutex(client, "/l");
  Mutex inner(client, "/l");
  std::promise<Code> refused;
  must(mutex.acquire_async([&](const Result<Grant>&) { refused.set_value(code_of(inner.acquire())); }));
  EXPECT_EQ(refused.get_future().get(), Code::would_deadlock);
  const pid_t child = fork();
  if (child == 0) {
    _exit(!mutex.held() && code_of(mutex.release()) == Code::forked ? 0 : 1);
  }
  int status = -1;
  waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
  EXPECT_TRUE(mutex.held());
}

// RECIPE-06
TEST_F(Live, Elections) {
  Client client = connect();
  Client other = connect();
  Log<std::string> leaders;
  const ElectionObserver observer(client, "/e", [record = leaders.recorder()](const auto& leader) {
    record(leader && *leader ? (*leader)->identifier : "none");
  });
  EXPECT_EQ(leaders.take(1), Strings{"none"});
  Election first(other, "/e", "first");
  Election second(client, "/e", "second");
  must(first.acquire());
  EXPECT_EQ(leaders.take(1), Strings{"first"});
  auto waiting = std::async(std::launch::async, [&] { return second.acquire(); });
  EXPECT_TRUE(eventually([&] { return must(list_contenders(client, "/e")).size() == 2; }));
  other.close();
  EXPECT_EQ(must(current_leader(client, "/e")).value().fence, must(waiting.get()).fence);
  EXPECT_EQ(leaders.take(1), Strings{"second"});
}

TEST_F(Live, Barriers) {
  Client client = connect();
  Barrier gate(client, "/gates/one");
  must(gate.close());
  EXPECT_EQ(code_of(gate.wait(50ms)), Code::deadline_exceeded);
  EXPECT_EQ(code_of(DoubleBarrier(client, "/d", 2).enter(50ms)), Code::deadline_exceeded);
  must(gate.open());
  const auto take_part = [&] {
    must(gate.wait());
    DoubleBarrier barrier(client, "/rounds", 2);
    for (int round = 0; round < 3; ++round) {
      must(barrier.enter());
      must(barrier.leave());
    }
  };
  auto second = std::async(std::launch::async, take_part);
  take_part();
  second.get();
  EXPECT_TRUE(must(client.children("/rounds")).names.empty());
}

// RECIPE-09, T-16
TEST_F(Live, Queues) {
  Client client = connect();
  Client dying = connect();
  Queue queue(client, "/q", {.max_attempts = 2});
  EXPECT_FALSE(must(queue.try_take()));
  EXPECT_EQ(code_of(queue.take(50ms)), Code::deadline_exceeded);
  must(queue.put("poison"));
  must(queue.put("good"));
  Queue other(dying, "/q", {.max_attempts = 2});
  EXPECT_EQ(must(other.take()).data, "poison");
  dying.close();
  must(client.sync());
  EXPECT_EQ(must(queue.take()).attempt, 2U);
  must(queue.release());
  EXPECT_EQ(must(queue.take()).data, "good");
  EXPECT_TRUE(queue.held());
  must(queue.complete({Op::create("/result")}));
  EXPECT_TRUE(must(client.exists("/result")));
  EXPECT_EQ(must(queue.size()), 0U);
  EXPECT_EQ(must(Queue(client, "/q/failed").size()), 1U);
}

TEST_F(Live, APutJoinsAMulti) {  // T-26
  Client client = connect();
  Queue first(client, "/first");
  Queue second(client, "/second");
  EXPECT_EQ(code_of(first.prepare_put("x", 1000)), Code::bad_arguments);
  EXPECT_EQ(code_of(client.multi({must(first.prepare_put("no")), Op::check("/missing")})), Code::no_node);
  EXPECT_EQ(must(first.size()), 0U);
  must(client.multi({Op::create("/order"), must(first.prepare_put("yes"))}));
  const QueueItem item = must(first.take());
  must(first.complete({must(second.prepare_put(item.data))}));
  EXPECT_EQ(must(first.size()), 0U);
  EXPECT_EQ(must(second.take()).data, "yes");
}

TEST_F(Live, ParentsAreCreatedAndSubtreesRemoved) {
  Client client = connect();
  const Created made = must(create_with_parents(client, "/a/b/c/", "x", {.mode = CreateMode::ephemeral_sequential}));
  EXPECT_EQ(made.path, "/a/b/c/0000000000");
  EXPECT_EQ(must(client.get("/a/b/c")).stat.ephemeral_owner, 0);
  EXPECT_EQ(code_of(create_with_parents(client, "/a/b")), Code::node_exists);
  EXPECT_EQ(code_of(create_with_parents(client, made.path + "/d/e")), Code::no_children_for_ephemerals);
  EXPECT_EQ(code_of(create_with_parents(client, "/z//y")), Code::bad_arguments);
  Client lost = must(Client::connect(options(order("servers"), "/no/such/chroot")));
  EXPECT_EQ(code_of(create_with_parents(lost, "/a/b")), Code::no_node);

  // An ancestor that exists need not allow children.
  must(client.set_acl("/a", {{permission::read | permission::admin}}));
  must(create_with_parents(client, "/a/b/d/e"));
  EXPECT_EQ(code_of(create_with_parents(client, "/a/f/g")), Code::no_auth);
  const Error partial = remove_recursively(client, "/a").error();
  EXPECT_EQ(partial.code, Code::no_auth);
  EXPECT_EQ(partial.outcome, Outcome::unknown);
  must(client.set_acl("/a", {{}}));

  for (int child = 0; child < 500; ++child) {
    must(client.create_async("/a/b/n", "", {.mode = CreateMode::persistent_sequential}, {}));
  }
  const Error refused = remove_recursively(client, "/a", 5).error();
  EXPECT_EQ(refused.code, Code::bad_version);
  EXPECT_EQ(refused.outcome, Outcome::not_executed);
  Log<std::size_t> deleted;
  must(client.sync_async("/", [&](const auto&) { deleted.recorder()(remove_recursively(client, "/a").value_or(0)); }));
  EXPECT_EQ(deleted.take(1), std::vector<std::size_t>{502});
  EXPECT_EQ(must(client.children("/")).names, Strings());
  EXPECT_EQ(code_of(remove_recursively(client, "/a")), Code::no_node);
  EXPECT_EQ(code_of(remove_recursively(client, "/")), Code::bad_arguments);
  client.close();
  EXPECT_EQ(code_of(remove_recursively(client, "/a")), Code::closed);
}

TEST_F(Live, ThePastIsRead) {  // H-502
  Client client = connect();
  const Stat first = must(create_with_parents(client, "/app/db/host", "old")).stat;
  if (order("kind") != "quorate") {
    EXPECT_EQ(code_of(get_at(client, "/app", {.zxid = first.czxid})), Code::unimplemented);
    EXPECT_EQ(must(read_subtree_at(client, "/app")).znodes.at("/app/db/host").data, "old");  // U-407
    EXPECT_EQ(must(read_subtree_at(client, "/app", {}, {.max_depth = 1})).znodes.size(), 2U);
    EXPECT_EQ(code_of(get_at(client, "/app/missing", {})), Code::no_node);
    return;
  }
  Stat second;
  ASSERT_TRUE(eventually([&] { return (second = must(client.set("/app/db/host", "new"))).mtime > first.mtime; }));
  must(remove_recursively(client, "/app/db"));
  must(client.create("/app/later"));
  const auto paths = [&](const Moment& moment, const PastOptions& how) {
    Strings found;
    for (const auto& [path, image] : must(read_subtree_at(client, "/app", moment, how)).znodes) {
      found.push_back(path + "=" + image.data);
    }
    return found;
  };
  EXPECT_EQ(paths({.zxid = first.czxid}, {}), (Strings{"/app=", "/app/db=", "/app/db/host=old"}));
  EXPECT_EQ(paths({.zxid = first.czxid}, {.max_depth = 1}), (Strings{"/app=", "/app/db="}));
  EXPECT_EQ(paths({.zxid = first.czxid}, {.with_data = false}).back(), "/app/db/host=");
  EXPECT_EQ(paths({}, {}), (Strings{"/app=", "/app/later="}));
  EXPECT_EQ(must(get_at(client, "/app/db/host", {.zxid = second.mzxid})).version, second.version);
  EXPECT_LT(must(get_at(client, "/app/db/host", {.time_ms = first.mtime})).version, second.version);
  EXPECT_EQ(code_of(get_at(client, "/app/later", {.zxid = first.czxid})), Code::no_node);
  EXPECT_EQ(code_of(get_at(client, "/app", {.zxid = second.mzxid + 1'000'000})), Code::bad_arguments);
  EXPECT_EQ(code_of(get_at(client, "/app", {.zxid = first.czxid, .time_ms = 1})), Code::bad_arguments);
  EXPECT_EQ(code_of(get_at(client, "app", {})), Code::bad_arguments);
  EXPECT_EQ(code_of(read_subtree_at(client, "/app", {}, {.max_bytes = 10})), Code::limit_reached);

  // A znode that the caller could not read is not silently missing.
  const Stat hidden = must(client.create("/app/hidden", "", {.acl = {{permission::write}}})).stat;
  must(client.remove("/app/hidden"));
  EXPECT_EQ(code_of(read_subtree_at(client, "/app", {.zxid = hidden.czxid})), Code::no_auth);
}

TEST_F(Live, Watches) {
  Client client = connect();
  const Watcher watcher = events.recorder();
  must(client.exists("/a", watcher));
  must(client.children("/", watcher));
  EXPECT_TRUE(must(client.check_watches("/a", WatchType::data)));
  EXPECT_FALSE(must(client.check_watches("/a", WatchType::children)));
  must(client.create("/a"));
  must(client.set("/a", "unwatched"));
  must(client.get("/a", watcher));
  must(client.remove_watches("/a", WatchType::data));
  EXPECT_EQ(code_of(client.remove_watches("/a")), Code::no_watcher);
  catch_up(client);
  EXPECT_EQ(events.take(0),
            (Events{{EventType::created, "/a"}, {EventType::children_changed, "/"}, {EventType::removed, "/a"}}));

  must(client.add_watch("/a", WatchMode::persistent, watcher));
  must(client.create("/a/b"));
  must(client.set("/a", "1"));
  must(client.set("/a/b", "unwatched"));
  catch_up(client);
  client.unwatch(watcher);
  must(client.set("/a", "2"));
  EXPECT_TRUE(eventually([&] { return !must(client.check_watches("/a")); }));
  EXPECT_EQ(events.take(0), (Events{{EventType::children_changed, "/a"}, {EventType::data_changed, "/a"}}));
}

// ZooKeeper 3.8 keeps one mode for each path and connection.
TEST_F(Live, OneShotAndRecursiveWatchesShareAPath) {
  Client client = connect();
  Log<Event> once;
  must(client.create("/a"));
  must(client.children("/a", once.recorder()));
  must(client.add_watch("/a", WatchMode::recursive, events.recorder()));
  must(client.get("/a", once.recorder()));
  must(client.set("/a", ""));
  must(client.create("/a/b"));
  must(client.create("/a/b/c"));
  catch_up(client);
  EXPECT_EQ(once.take(0), (Events{{EventType::data_changed, "/a"}, {EventType::children_changed, "/a"}}));
  EXPECT_EQ(events.take(0),
            (Events{{EventType::data_changed, "/a"}, {EventType::created, "/a/b"}, {EventType::created, "/a/b/c"}}));
}

TEST_F(Live, AsynchronousCallsOfManyThreadsCompleteInOrder) {
  Client client = connect();
  std::vector<std::vector<std::int32_t>> versions(3);
  {
    std::vector<std::jthread> threads;
    threads.reserve(versions.size());
    for (std::size_t number = 0; number < versions.size(); ++number) {
      threads.emplace_back([&, number] {
        const std::string path = "/" + std::to_string(number);
        must(client.create_async(path, "", {}, {}));
        for (std::int32_t version = 0; version < 500; ++version) {
          must(client.set_async(path, "x", version,
                                [&, number](Result<Stat> stat) { versions[number].push_back(must(stat).version); }));
        }
      });
    }
  }
  must(client.flush());
  for (const auto& seen : versions) {
    EXPECT_EQ(seen.size(), 500U);
    EXPECT_TRUE(std::ranges::is_sorted(seen));
  }
}

TEST_F(Live, ABlockedCallbackStopsNeitherPingsNorCallsAndQueuesStayBounded) {  // T-14
  Options limited = options();
  limited.session_timeout = 4s;
  limited.max_pending_calls = 10;
  limited.max_queued_events = 5;
  Client client = must(Client::connect(limited));
  must(client.add_watch("/", WatchMode::recursive, events.recorder()));
  std::promise<void> entered;
  std::promise<void> release;
  must(client.sync_async("/", [&](const Result<void>&) {
    EXPECT_TRUE(client.exists("/"));
    EXPECT_EQ(code_of(client.flush()), Code::would_deadlock);
    entered.set_value();
    release.get_future().wait();
  }));
  entered.get_future().wait();
  const std::uint64_t sent = client.statistics().bytes_sent;
  EXPECT_TRUE(eventually([&] { return client.statistics().bytes_sent > sent; }));
  for (int count = 0; count < 20; ++count) {
    EXPECT_TRUE(client.set("/", ""));
  }
  for (int count = 0; count < 12; ++count) {
    EXPECT_EQ(code_of(client.get_async("/", {})), count < 10 ? Code::ok : Code::queue_full);
  }
  release.set_value();
  must(client.flush());
  Events wanted(5, {EventType::data_changed, "/"});
  wanted.push_back({EventType::resync, "/"});
  EXPECT_EQ(events.take(0), wanted);
  EXPECT_EQ(client.statistics().events_dropped, 15U);
}

TEST_F(Live, ACallbackMayDestroyTheClient) {
  auto client = std::make_unique<Client>(connect());
  must(client->create("/mine", "", {.mode = CreateMode::ephemeral}));
  Client other = connect();
  must(other.sync());
  must(other.get("/mine", events.recorder()));
  const auto destroyed = std::make_shared<std::promise<void>>();
  must(client->exists("/go", [&client, destroyed](const Event&) { client.reset(), destroyed->set_value(); }));
  must(other.create("/go"));
  destroyed->get_future().wait();
  EXPECT_EQ(events.take(1), (Events{{EventType::deleted, "/mine"}}));
}

// On the I/O thread, a capture that owns another recipe would wait for that one's running callback, which may itself
// wait for the I/O thread.
TEST_F(Live, TheCapturesOfARecipeAreDestroyedOnTheCallbackThread) {
  Log<std::thread::id> threads;
  Client client = connect();
  const auto callback = [&threads] {
    const auto record = [&threads](void*) { threads.recorder()(std::this_thread::get_id()); };
    return [capture = std::shared_ptr<void>(nullptr, record)](const auto&) {};
  };
  must(client.sync_async("/", [&threads](const Result<void>&) { threads.recorder()(std::this_thread::get_id()); }));
  const std::thread::id callback_thread = threads.take(1).at(0);
  Mutex holder(client, "/lock");
  must(holder.acquire());
  {
    const GroupMember member(client, "/group", "a", "", callback());
    const GroupView view(client, "/group", callback());
    const ElectionObserver observer(client, "/election", callback());
    const DoubleBarrier barrier(client, "/barrier", 2, callback());
    Mutex waiter(client, "/lock", {.callbacks = {.on_lost = callback()}});
    must(waiter.acquire_async(callback()));
    must(member.wait());
    catch_up(client);
  }
  EXPECT_EQ(threads.take(6), std::vector(6, callback_thread));
}

TEST_F(Live, AnOversizedListFailsOnlyItsCall) {  // T-17
  Options limited = options();
  limited.max_reply_bytes = 10'000;
  Client client = must(Client::connect(limited));
  for (int count = 0; count < 300; ++count) {
    must(client.create_async("/" + std::string(900, 'n'), "", {.mode = CreateMode::ephemeral_sequential}, {}));
  }
  EXPECT_EQ(code_of(client.children("/")), Code::reply_too_large);
  EXPECT_EQ(must(client.count_descendants("/")), 300);
  EXPECT_EQ(client.statistics().connections, 1U);
}

TEST_F(Live, AForkedChildHasNeitherTheSessionNorItsSocket) {  // T-15
  const auto sockets = [] {
    return std::ranges::count_if(std::filesystem::directory_iterator("/proc/self/fd"),
                                 [](const auto& entry) { return entry.is_socket(); });
  };
  const auto before = sockets();
  const Options own = options();
  auto client = std::make_unique<Client>(connect());
  must(client->create("/mine", "", {.mode = CreateMode::ephemeral}));
  ASSERT_EQ(sockets(), before + 1);
  const pid_t child = ::fork();
  if (child == 0) {
    const bool is_cut_off = sockets() == before && code_of(client->get("/")) == Code::forked &&
                            code_of(client->get_async("/", {})) == Code::forked &&
                            code_of(remove_recursively(*client, "/mine")) == Code::forked;
    client.reset();
    ::_exit(is_cut_off && Client::connect(own) ? 0 : 1);
  }
  int status = -1;
  ::waitpid(child, &status, 0);
  EXPECT_EQ(status, 0);
  EXPECT_TRUE(must(client->exists("/mine")));
  EXPECT_EQ(client->statistics().connections, 1U);
}

TEST_F(Live, NamesAreResolvedAndDeadAddressesPassedOver) {
  const std::string dead = order("unused address");
  const std::string server = order("follower");
  Client client = must(Client::connect(options(dead + ",localhost" + server.substr(server.find(':')), "")));
  EXPECT_TRUE(client.statistics().server.starts_with("localhost:"));
  const auto nobody = Client::connect({.servers = dead, .connect_timeout = 500ms});
  ASSERT_EQ(code_of(nobody), Code::deadline_exceeded);
  EXPECT_TRUE(nobody.error().message.contains(dead)) << nobody.error().message;
}

TEST_F(Live, AnExpiredSessionIsRenewedOnlyOnRequest) {
  for (const bool renews : {false, true}) {
    Options chosen = options();
    chosen.renew_session = renews;
    Log<StateChange> changes;
    Client client = must(Client::connect(chosen));
    client.add_listener(changes.recorder());
    must(client.add_watch("/", WatchMode::persistent, events.recorder()));
    const std::int64_t id = client.session_id();
    // Closing the session from a second client has the effect of an expiry, at once.
    chosen.session_id = id;
    chosen.session_password = client.session_password();
    chosen.renew_session = false;
    ASSERT_TRUE(eventually([&] { return code_of(Client::connect(chosen)) == Code::session_expired; }));
    ASSERT_TRUE(eventually([&] { return client.session_id() != id; }));
    EXPECT_EQ(code_of(client.set("/", "")), renews ? Code::ok : Code::session_expired);
    must(client.flush());
    EXPECT_EQ(events.take(1).back().type, renews ? EventType::data_changed : EventType::session_expired);
    EXPECT_EQ(std::ranges::count(changes.take(2), State::expired, &StateChange::state), 1);
    client.close();
    (void)events.take(0);
  }
}

TEST_F(Live, TheCircuitBreakerAnswersForAServerThatHangs) {  // HA-05
  const std::string server = order("follower");
  Options single = options(server, root);
  single.follow_config = false;
  single.circuit_breaker = {.failures = 3, .probe_interval = 300ms};
  Client client = must(Client::connect(single));
  const std::int64_t id = client.session_id();
  order("pause " + server);
  for (int count = 0; count < 3; ++count) {
    const auto set = client.set("/", "", any_version, {.timeout = 50ms});
    ASSERT_EQ(code_of(set), Code::deadline_exceeded);
    EXPECT_EQ(set.error().outcome, Outcome::unknown);
  }
  EXPECT_EQ(code_of(client.get("/")), Code::circuit_open);
  EXPECT_TRUE(eventually([&] { return client.statistics().circuit == CircuitState::half_open; }));
  order("resume " + server);
  EXPECT_TRUE(eventually([&] { return client.get("/").has_value(); }));
  EXPECT_EQ(client.statistics().circuit, CircuitState::closed);
  EXPECT_EQ(client.session_id(), id);
}

TEST_F(Live, SessionsAndWatchesOutliveAKilledServerAndClientsReturnToIt) {  // HA-02
  const std::string victim = order("follower");
  std::vector<Client> clients;
  const auto per_server = [&] {
    std::map<std::string, std::size_t> counts;
    for (Client& client : clients) {
      const Statistics statistics = client.statistics();
      ++counts[statistics.state == State::connected ? statistics.server : "none"];
    }
    return counts;
  };
  while (clients.size() < 12 || per_server().size() < 3) {
    ASSERT_LT(clients.size(), 50U);
    clients.push_back(connect());
    must(clients.back().exists("/a", events.recorder()));
  }
  order("kill " + victim);
  must(connect().create("/a"));
  EXPECT_EQ(events.take(clients.size()), Events(clients.size(), {EventType::created, "/a"}));
  EXPECT_EQ(per_server()[victim], 0U);

  order("start " + victim);
  EXPECT_EQ(per_server()[victim], 0U);
  EXPECT_TRUE(eventually([&] {
    for (Client& client : clients) {
      client.rebalance();
      must(client.get("/a"));
    }
    return per_server()[victim] >= clients.size() / 4;
  }));
  for (Client& client : clients) {
    EXPECT_EQ(client.statistics().sessions, 1U);
  }
}

TEST_F(Live, TheClientFollowsAReconfig) {
  const std::string leaving = order("follower");
  Options fixed = options(order("leader"), root);
  fixed.follow_config = false;
  fixed.credentials = {{"digest", "super:secret"}};
  Client admin = must(Client::connect(fixed));
  Client client = must(Client::connect(options(leaving, root)));
  must(client.create("/mine", "", {.mode = CreateMode::ephemeral}));
  const auto knows = [&](const std::string& host) { return std::ranges::count(client.statistics().hosts, host) == 1; };

  const std::string line = order("launch fourth");
  must(admin.get_config(events.recorder()));
  EXPECT_EQ(code_of(admin.reconfig({.joining = line, .from_version = 12345})), Code::bad_version);
  ASSERT_TRUE(eventually([&] { return admin.reconfig({.joining = line}).has_value(); }));
  EXPECT_EQ(events.take(1), (Events{{EventType::data_changed, "/zookeeper/config"}}));
  EXPECT_TRUE(eventually([&] { return knows(line.substr(line.find(';') + 1)); }));

  const std::string id = order("id " + leaving);
  ASSERT_TRUE(eventually([&] { return admin.reconfig({.leaving = id}).has_value(); }));
  EXPECT_FALSE(must(admin.get_config()).bytes.contains("server." + id));
  EXPECT_TRUE(eventually([&] { return !knows(leaving) && client.statistics().server != leaving; }));
  EXPECT_TRUE(eventually([&] { return client.get("/mine").has_value(); }));
  EXPECT_EQ(admin.statistics().hosts.size(), 1U);
  order("kill " + leaving);
}

TEST_F(Live, ReadOnlyMode) {
  Options tolerant = options();
  tolerant.allow_read_only = true;
  tolerant.session_timeout = 4s;
  const std::string survivor = order("leader");
  order("kill all but " + survivor);
  Client client = must(Client::start(tolerant));
  ASSERT_TRUE(eventually([&] { return client.state() == State::read_only && client.get("/"); }));
  EXPECT_TRUE(eventually([&] { return code_of(client.set("/", "")) == Code::not_read_only; }));
  order("start all");
  EXPECT_TRUE(eventually([&] { return client.set("/", "").has_value(); }));
}

}  // namespace
}  // namespace quorate::zk
