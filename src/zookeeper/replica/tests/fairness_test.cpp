#include <algorithm>
#include <gtest/gtest.h>
#include <set>
#include <string>
#include <vector>

#include "zookeeper/replica/front/requests/sliced_listing.hpp"
#include "zookeeper/replica/testing/harness.hpp"
#include "zookeeper/replica/writes/writer_census.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

std::vector<Client> sessions_on(Server& server, std::size_t count) {
  std::vector<Client> clients;
  clients.reserve(count);
  while (clients.size() < count) {
    clients.push_back(Client::with_session(server));
  }
  return clients;
}

void post_sets(Client& client, int count, std::size_t bytes) {
  for (int i = 0; i < count; ++i) {
    client.post(Opcode::set_data, set_body("/a", std::string(bytes, 'x')));
  }
}

TEST(Fairness, a_small_write_waits_for_the_window_and_one_write_of_each_other_connection) {  // S-210
  for (const std::int64_t greedy_count : {1, 4}) {
    Server server;
    Client polite = Client::with_session(server);
    std::vector<Client> greedy = sessions_on(server, static_cast<std::size_t>(greedy_count));
    const std::int64_t before = polite.create("/a").zxid;
    for (Client& client : greedy) {
      post_sets(client, 6, 1'000'000);
    }
    server.set_disk_slow(true);
    server.run();
    post_sets(polite, 1, 1);
    server.run();
    server.set_disk_slow(false);
    server.run(40);
    EXPECT_LE(polite.take().value().zxid - before, 2 + greedy_count);
    for (Client& client : greedy) {
      EXPECT_EQ(client.take_all().size(), 6U);
    }
  }
}

TEST(Fairness, a_lone_session_has_the_whole_window) {  // S-210
  Server server;
  Client client = Client::with_session(server);
  client.create("/a");
  server.set_disk_slow(true);
  post_sets(client, 10, 1'000'000);
  server.run();
  EXPECT_EQ(server.front.stats().outstanding, 10U);
}

TEST(Fairness, busy_connections_get_equal_shares_in_their_own_order) {  // S-210, R-720
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    Prng prng(seed);
    ServerOptions options;
    options.front.shared_window_bytes = 20'000;
    Server server(options);
    std::vector<Client> clients = sessions_on(server, 2 + prng.below(5));
    clients[0].create("/a");
    std::vector<std::size_t> sizes;
    for (Client& client : clients) {
      sizes.push_back(std::size_t{1} << prng.below(16));  // Some writes are larger than the window.
      post_sets(client, static_cast<int>(3'000'000 / (sizes.back() + 1024)), sizes.back());
    }
    std::vector<std::size_t> costs(clients.size());
    std::vector<Reply> newest(clients.size());
    for (int turn = 0; turn < 1000 && std::ranges::max(costs) < 2'500'000; ++turn) {
      server.turn();
      for (std::size_t at = 0; at < clients.size(); ++at) {
        for (const Reply& reply : clients[at].take_all()) {
          ASSERT_TRUE(reply.error == 0 && reply.xid > newest[at].xid && reply.zxid > newest[at].zxid) << seed;
          newest[at] = reply;
          costs[at] += sizes[at] + 1024;
        }
      }
    }
    EXPECT_GT(std::ranges::min(costs), 2'000'000U) << seed;
  }
}

TEST(Fairness, a_stream_of_new_connections_does_not_starve_a_busy_one) {  // S-210
  ServerOptions options;
  options.front.shared_window_bytes = 10'000;
  Server server(options);
  std::vector<Client> clients = sessions_on(server, 400);
  clients[0].create("/a");
  post_sets(clients[0], 5, 4000);
  // Eight new connections are waiting at all times, and each writes only once.
  std::size_t answered = 0;
  for (std::size_t next = 1; next < clients.size(); server.turn()) {
    for (std::size_t at = 1; at < next; ++at) {
      answered += clients[at].take_all().size();
    }
    for (; next < clients.size() && next <= answered + 8; ++next) {
      post_sets(clients[next], 1, 4000);
    }
  }
  EXPECT_EQ(clients[0].take_all().size(), 5U);
}

// A server that has detected a session with few writes (see WriterCensus), and so keeps its write window small for at
// least the next quarter of a second.
struct BesideALightWriter {
  BesideALightWriter() {
    polite.create("/a");
    server.pass_ms(WriterCensus::period_ms);
  }

  Server server;
  Client polite = Client::with_session(server);
  Client greedy = Client::with_session(server);
};

TEST(Fairness, large_writes_pause_after_a_slow_answer_and_small_ones_pass) {  // S-210
  BesideALightWriter scene;
  Server& server = scene.server;
  server.set_disk_slow(true);
  post_sets(scene.greedy, 3, 1'000'000);
  server.run();
  server.advance_ms(10);
  server.set_disk_slow(false);
  server.run(10);
  EXPECT_EQ(scene.greedy.take_all().size(), 1U);
  EXPECT_EQ(server.front.next_turn(after_ms(server.now, 1000)), after_ms(server.now, 40));
  post_sets(scene.polite, 1, 1);
  server.advance_ms(39);
  server.run();
  EXPECT_TRUE(scene.polite.take());
  EXPECT_FALSE(scene.greedy.take());
  server.advance_ms(1);
  server.run(10);
  EXPECT_EQ(scene.greedy.take_all().size(), 2U);
}

TEST(Fairness, large_writes_go_on_when_the_sender_of_the_last_burst_is_gone) {  // S-210
  BesideALightWriter scene;
  scene.server.set_disk_slow(true);
  post_sets(scene.greedy, 1, 1'000'000);
  scene.server.run();
  post_sets(scene.polite, 1, 1'000'000);
  scene.server.run();
  scene.greedy.hang_up();
  scene.server.set_disk_slow(false);
  scene.server.run(10);
  EXPECT_TRUE(scene.polite.take());
}

TEST(Fairness, a_light_writer_enters_a_window_that_small_writes_have_filled) {  // S-210
  BesideALightWriter scene;
  scene.server.set_disk_slow(true);
  post_sets(scene.greedy, 1000, 1);
  scene.server.run(20);
  const std::size_t window = FrontConfig{}.shared_window_requests;
  EXPECT_EQ(scene.server.front.stats().outstanding, window);
  post_sets(scene.polite, 100, 1);
  scene.server.run(20);
  EXPECT_EQ(scene.server.front.stats().outstanding, window + 4);
}

TEST(Fairness, large_reads_wait_briefly_for_the_write_of_an_ordinary_connection) {  // S-211
  Server server;
  Client polite = Client::with_session(server);
  Client reader = Client::with_session(server);
  reader.create("/a");
  reader.create("/large", std::string(900'000, 'x'));
  for (int i = 0; i < 20; ++i) {
    reader.post(Opcode::get_data, watch_body("/large"));
  }
  server.serves_to_the_end = false;
  server.turn();
  server.set_disk_slow(true);
  post_sets(polite, 1, 1);
  server.turn();
  const std::size_t before = reader.take_all().size();
  ASSERT_LT(before, 10U);
  server.run(10);
  EXPECT_FALSE(reader.take());
  EXPECT_EQ(server.front.next_turn(after_ms(server.now, 1000)), after_ms(server.now, 4));
  server.advance_ms(4);  // The write is still in flight.
  server.run(40);
  EXPECT_EQ(before + reader.take_all().size(), 20U);
}

TEST(Fairness, the_census_counts_every_writer_as_light_while_there_are_few_writes) {  // S-210
  WriterCensus census;
  MonoTime now{};
  const auto after_period = [&](int writes) {
    for (int write = 0; write < writes; ++write) {
      census.count(SessionId{1}, 100);
    }
    return census.tick(now = after_ms(now, WriterCensus::period_ms));
  };
  EXPECT_FALSE(after_period(0));
  EXPECT_TRUE(after_period(10));
  EXPECT_TRUE(after_period(1000));
  EXPECT_FALSE(after_period(1000));
}

TEST(Fairness, the_census_finds_a_light_writer_only_beside_busy_ones) {  // S-210
  WriterCensus census;
  MonoTime now{};
  const auto after_periods = [&](int periods, int writes_of_first) {
    for (int period = 0; period < periods; ++period) {
      for (std::int64_t session = 1; session <= 20; ++session) {
        for (int write = 0; write < (session == 1 ? writes_of_first : 100); ++write) {
          census.count(SessionId{session}, 100);
        }
      }
      census.tick(now = after_ms(now, WriterCensus::period_ms));
    }
    return census.has_light_writer();
  };
  EXPECT_FALSE(after_periods(5, 60));
  EXPECT_FALSE(after_periods(1, 2));
  EXPECT_TRUE(after_periods(2, 2));
  EXPECT_TRUE(after_periods(2, 0));
  EXPECT_FALSE(after_periods(2, 0));
}

TEST(Fairness, the_census_weighs_writes_by_their_size) {  // S-210
  WriterCensus census;
  for (std::int64_t period = 1; period <= 2; ++period) {
    census.count(SessionId{1}, 100);
    census.count(SessionId{2}, 1'000'000);
    census.tick(after_ms(MonoTime{}, period * WriterCensus::period_ms));
  }
  EXPECT_TRUE(census.has_light_writer());
}

TEST(Fairness, existing_and_resuming_sessions_come_before_a_storm_of_new_ones) {  // S-211
  Server server;
  Client existing = Client::with_session(server);
  Client former(server);
  former.send(connect_frame(10'000));
  server.run();
  const Connected session = former.take_connected().value();
  former.hang_up();
  std::vector<Client> storm;
  storm.reserve(1000);
  while (storm.size() < 1000) {
    storm.emplace_back(server).send(connect_frame(10'000));
  }
  Client resuming(server);
  resuming.send(connect_frame(10'000, session.session, session.password));
  existing.post(Opcode::create, create_body("/a"));
  server.serves_to_the_end = false;
  server.turn();
  EXPECT_TRUE(existing.take());
  EXPECT_TRUE(resuming.take_connected());
  EXPECT_LT(server.replica.tree().sessions().size(), 200U);
  server.run(20);
  EXPECT_EQ(server.replica.tree().sessions().size(), 1002U);
}

// A directory that takes several slices to list, with a listing in progress.
struct LargeListing {
  static constexpr std::size_t children = 8 * SlicedListing::slice_names;

  LargeListing() {
    const std::vector<tree::AclEntry> open{{tree::permission::all, {"world", "anyone"}}};
    const tree::ApplyContext context{.session = server.replica.tree().sessions().find_first()->id, .credentials = {}};
    writer.create("/d");
    for (std::size_t child = 0; child < children; ++child) {
      const std::string path = "/d/" + std::to_string(child);
      server.replica.tree().create(context, {.path = path, .data = "", .acl = open});
    }
    server.serves_to_the_end = false;
    reader.post(Opcode::get_children, watch_body("/d", true));
    server.turn();
  }
  std::multiset<std::string> finish() {
    server.run(10);
    const Reply reply = reader.take().value();
    EXPECT_EQ(reply.zxid, raw(server.replica.tree().last_zxid()));
    EXPECT_FALSE(reader.take()) << "the listing shows the change, so its watch must not fire";
    wire::Reader body(reply.body);
    std::multiset<std::string> names;
    for (std::int32_t left = body.read_int(); left > 0; --left) {
      names.emplace(body.read_string());
    }
    EXPECT_EQ(std::set(names.begin(), names.end()).size(), names.size());
    return names;
  }

  Server server;
  Client reader = Client::with_session(server);
  Client writer = Client::with_session(server);
};

TEST(Fairness, others_are_served_during_a_listing_which_shows_their_creates) {  // S-212
  LargeListing listing;
  listing.writer.post(Opcode::create, create_body("/d/new"));
  listing.server.turn();
  EXPECT_TRUE(listing.writer.take());
  EXPECT_FALSE(listing.reader.take());
  const std::multiset<std::string> names = listing.finish();
  EXPECT_EQ(names.size(), LargeListing::children + 1);
  EXPECT_TRUE(names.contains("new"));
  listing.writer.create("/d/later");
  EXPECT_EQ(listing.reader.take().value().xid, -1);
}

TEST(Fairness, a_listing_lacks_a_child_that_was_deleted_between_its_slices) {  // S-212
  LargeListing listing;
  listing.writer.post(Opcode::remove, delete_body("/d/1"));
  listing.writer.post(Opcode::create, create_body("/d/new"));
  const std::multiset<std::string> names = listing.finish();
  EXPECT_EQ(names.size(), LargeListing::children);
  EXPECT_TRUE(names.contains("new") && !names.contains("1"));
}

TEST(Fairness, a_listing_survives_a_failed_multi_that_deletes_a_child) {  // S-212
  LargeListing listing;
  Body multi;
  for (const char* path : {"/d/1", "/absent"}) {
    multi.number(2).flag(false).number(-1).bytes += delete_body(path);
  }
  listing.writer.post(Opcode::multi, multi.number(-1).flag(true).number(-1).bytes);
  EXPECT_EQ(listing.finish().size(), LargeListing::children);
}

}  // namespace
}  // namespace quorate::replica::testing
