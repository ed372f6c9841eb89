// One client loop without a server around it: the test is the replica's loop.

#include "programs/server/clients/client_loop.hpp"

#include <atomic>
#include <cstddef>
#include <gtest/gtest.h>
#include <memory>
#include <mutex>
#include <utility>
#include <vector>

#include "programs/server/testing/raw_client.hpp"
#include "support/net/address.hpp"
#include "support/net/clock.hpp"
#include "support/net/listener.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::server {
namespace {

using testing::patience_ms;

constexpr std::size_t arriving_clients = 32;

// Who accepts them, and what they say before the loop reads any of it.
struct Arrivals {
  net::Listener listener = net::Listener::open(net::resolve("127.0.0.1", 0).value().front(), arriving_clients).value();
  std::vector<net::Stream> theirs;

  void send_to(ClientLoop& loop, ClientLimits& limits) {
    const std::string connect = testing::frame_of_connect();
    while (theirs.size() < arriving_clients) {
      theirs.push_back(net::Stream::connect(listener.address()).value());
      net::Listener::Accepted accepted;
      while (listener.accept(accepted) == net::Listener::Outcome::none) {
      }
      EXPECT_EQ(theirs.back().send(connect).bytes, connect.size());
      EXPECT_EQ(limits.enter("127.0.0.1"), nullptr);
      loop.let_in({.stream = std::move(accepted.stream), .host = "127.0.0.1"});
    }
  }
};

// How many portions the first turn serves of a loop that stood still after it looked at the time.
std::size_t portions_of_a_late_turn() {
  tree::Tree tree(0);
  TreeLock lock(true);
  ClientLimits limits({});
  std::size_t first_writes = 0;
  replica::FrontConfig config;
  config.requests_a_call = 1;  // A portion is one client's.
  LoopSignals signals;
  Inbox inbox;
  const auto note_writes = [&first_writes](const replica::FrontOutput& output, bool /*has_room*/) {
    first_writes = first_writes == 0 ? output.writes.size() : first_writes;
  };
  ClientLoop loop(config, {.tree = tree,
                           .lock = lock,
                           .limits = limits,
                           .signals = signals,
                           .replica_inbox = inbox,
                           .to_replica = note_writes});
  Arrivals arrivals;
  arrivals.send_to(loop, limits);
  // Turn by turn, until it has taken them in and read nothing.
  loop.ask_to_pause();
  loop.start();
  const MonoTime deadline = after_ms(net::monotonic_now(), patience_ms);
  std::unique_lock<std::mutex> paused = loop.pause();
  while (loop.port().connections() < arriving_clients && net::monotonic_now() < deadline) {
    loop.ask_to_pause();
    paused.unlock();
    paused = loop.pause();
  }
  std::vector<Task> tasks;
  run_tasks(inbox, tasks);
  EXPECT_EQ(first_writes, 0U);
  // It looks at the time when its sockets are ready, and then waits for us.
  const MonoTime long_after = after_ms(net::monotonic_now(), 100);
  while (net::monotonic_now() < long_after) {
  }
  paused.unlock();
  while (first_writes == 0 && net::monotonic_now() < deadline) {
    run_tasks(inbox, tasks);
  }
  loop.stop();
  return first_writes;
}

// A turn has an end, which is counted from where serving begins: reading much, or standing still for a four-letter
// word, must not leave the clients one portion a turn. A busy machine may cut a turn short, but not each time.
TEST(client_loop, a_turn_that_began_long_ago_still_serves_more_than_one_portion) {
  std::size_t portions = 0;
  for (int turn = 0; turn < 20 && portions < 2; ++turn) {
    portions = portions_of_a_late_turn();
  }
  EXPECT_GT(portions, 1U);
}

// It has no thread, and the time stands still, so only a new leader can end the wait after a refusal.
TEST(client_loop, a_refused_barrier_is_repeated_as_soon_as_a_leader_is_known) {
  tree::Tree tree(0);
  TreeLock lock(false);
  ClientLimits limits({});
  LoopSignals signals;
  Inbox inbox;
  net::Poller poller;
  std::vector<std::uint64_t> asked;
  const auto note_barrier = [&asked](const replica::FrontOutput& output, bool /*has_room*/) {
    if (output.barrier) {
      asked.push_back(output.barrier->id);
    }
  };
  ClientLoop loop({}, {.tree = tree,
                       .lock = lock,
                       .limits = limits,
                       .signals = signals,
                       .replica_inbox = inbox,
                       .to_replica = note_barrier,
                       .replica_poller = &poller});
  const auto turn = [&loop] {
    (void)loop.deliver();
    loop.serve();
    loop.hand_over();
  };
  // A client whose session this server does not know waits for a barrier.
  const MonoTime now{1'000'000};
  loop.read(now);
  const auto resume = [&] {
    loop.front().receive(loop.front().open("127.0.0.1", 1, now), testing::frame_of_connect(12345), now);
    turn();
  };
  resume();
  ASSERT_EQ(asked.size(), 1U);
  loop.pending().barriers.push_back({.id = asked.back(), .has_passed = false});
  turn();
  EXPECT_EQ(asked.size(), 1U);
  signals.led_term = Term{2};
  turn();
  EXPECT_EQ(asked.size(), 2U);
  resume();  // The next one does not wait either.
  ASSERT_EQ(asked.size(), 3U);
  loop.pending().barriers.push_back({.id = asked.back(), .has_passed = false});
  turn();
  EXPECT_EQ(asked.size(), 3U);
}

}  // namespace
}  // namespace quorate::server
