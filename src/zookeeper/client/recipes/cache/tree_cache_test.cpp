#include "zookeeper/client/recipes/cache/tree_cache.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <deque>
#include <functional>
#include <gtest/gtest.h>
#include <map>
#include <memory>

#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::recipes {
namespace {

class CacheTest : public ::testing::Test {
 protected:
  void open(const zk::CacheOptions& options = {}) {
    cache = std::make_unique<TreeCache>(client.session(), "/r", options);
    ASSERT_TRUE(bed.run_until([&] { return cache->readiness().is_ready(); }));
    client.reset_counts();
  }
  zk::Result<TreeCache::Answer> read(const std::string& path, bool with_children = false) {
    return bed.await<TreeCache::Answer>([&](auto done) { cache->read(path, with_children, std::move(done)); });
  }
  std::string value(const std::string& path) {
    const TreeCache::Answer answer = read(path).value();
    return (answer.data ? answer.data->bytes : "absent") + (answer.stale_since ? " (stale)" : "");
  }

  // The most reads that 1,000 caches send within 50 ms after all of them have lost their connection.
  static std::size_t peak_after_failover(zk::Duration jitter) {
    testing::Testbed crowd;
    crowd.create("/r", "v");
    std::deque<TreeCache> caches;
    std::vector<testing::TestClient*> clients;
    clients.reserve(1000);
    for (int i = 0; i < 1000; ++i) {
      clients.push_back(&crowd.add_client());
      caches.emplace_back(clients.back()->session(), "/r", zk::CacheOptions{.reload_jitter = jitter});
    }
    crowd.settle();
    for (testing::TestClient* each : clients) {
      each->disconnect();
      each->reset_counts();
    }
    std::size_t peak = 0;
    std::size_t total = 0;
    for (int step = 0; step < 40; ++step) {
      crowd.advance(zk::Duration(50));
      const std::size_t before = std::exchange(total, 0);
      for (const testing::TestClient* each : clients) {
        total += each->requests(wire::Opcode::get_data);
      }
      peak = std::max(peak, total - before);
    }
    EXPECT_EQ(total, 1000U);
    return peak;
  }

  testing::Testbed bed;
  testing::TestClient& client = bed.connect();
  std::unique_ptr<TreeCache> cache;
};

TEST_F(CacheTest, is_ready_only_after_a_full_load_and_then_asks_nothing) {  // CACHE-03, T-25
  for (int i = 0; i < 100; ++i) {
    bed.create("/r/" + std::to_string(i % 10) + "/" + std::to_string(i), "v");
  }
  client.drop_reply(wire::Opcode::get_data, 40);
  open();
  EXPECT_EQ(cache->statistics().entries, 111U);
  EXPECT_EQ(value("/r/7/97"), "v");
  EXPECT_EQ(value("/r/7/missing/deeper"), "absent");
  EXPECT_EQ(read("/r", true)->children.size(), 10U);
  EXPECT_EQ(client.requests(), 0U);
  EXPECT_EQ(read("/rr").error().code, zk::Code::bad_arguments);
}

TEST_F(CacheTest, remembers_absence_and_sees_the_creation) {  // CACHE-02
  open({.warm = false});
  for (int i = 0; i < 100; ++i) {
    EXPECT_EQ(value("/r/x"), "absent");
  }
  EXPECT_EQ(client.requests(), 1U);
  bed.create("/r/x", "here");
  EXPECT_EQ(value("/r/x"), "here");
  bed.remove("/r/x");
  EXPECT_EQ(value("/r/x"), "absent");
  EXPECT_EQ(client.requests(), 2U);
}

TEST_F(CacheTest, readers_of_one_znode_share_one_request) {  // CACHE-01, T-19
  bed.create("/r/x", "v");
  open({.warm = false});
  int answered = 0;
  for (int i = 0; i < 50; ++i) {
    cache->read("/r/x", false, [&](const auto& answer) { answered += answer->data->bytes == "v" ? 1 : 0; });
  }
  bed.settle();
  EXPECT_EQ(answered, 50);
  EXPECT_EQ(client.requests(), 1U);
}

TEST_F(CacheTest, jitter_spreads_the_reloads_of_a_thousand_clients) {  // CACHE-01
  const std::size_t without = peak_after_failover(zk::Duration(0));
  const std::size_t with = peak_after_failover(zk::Duration(1000));
  std::printf("peak reads in 50 ms: %zu without jitter, %zu with\n", without, with);
  EXPECT_LT(with * 4, without);
}

TEST_F(CacheTest, evicts_the_least_recently_used_within_both_bounds) {
  for (const char* path : {"/r/a", "/r/b", "/r/c"}) {
    bed.create(path, "v");
  }
  bed.create("/r/large", std::string(2000, 'x'));
  open({.warm = false, .max_entries = 2, .max_bytes = 1000});
  for (const char* path : {"/r/a", "/r/b", "/r/a", "/r/c", "/r/a"}) {
    EXPECT_EQ(value(path), "v");
  }
  EXPECT_EQ(client.requests(), 3U);
  EXPECT_EQ(value("/r/b"), "v");
  EXPECT_EQ(client.requests(), 4U);
  EXPECT_EQ(value("/r/large").size(), 2000U);
  EXPECT_LE(cache->statistics().bytes, 1000U);
}

TEST_F(CacheTest, without_a_connection_it_serves_stale_or_refuses) {  // CACHE-05, T-25
  bed.create("/r/x", "old");
  open();
  client.cut();
  bed.settle();
  const MonoTime cut_at = bed.now();
  bed.advance(zk::Duration(2000));
  EXPECT_EQ(value("/r/x"), "old (stale)");
  EXPECT_EQ(read("/r/x")->stale_since, cut_at);
  client.restore();
  open({.when_stale = zk::WhenStale::refuse});
  client.cut();
  bed.set("/r/x", "new");
  EXPECT_EQ(read("/r/x").error().code, zk::Code::connection_loss);
  client.restore();
  ASSERT_TRUE(bed.run_until([&] { return client.session().is_connected(); }));
  bed.settle();
  EXPECT_EQ(value("/r/x"), "new");
}

// Whatever happens to the tree and the connection, an answer that does not say "stale" is what the server has.
TEST_F(CacheTest, agrees_with_the_server_under_random_changes_and_faults) {  // T-09, T-10, T-25
  const std::vector<std::string> paths{"/r", "/r/a", "/r/b", "/r/a/x", "/r/a/y", "/r/b/x", "/r/a/x/deep"};
  Prng prng(7);
  for (int run = 0; run < 8; ++run) {
    open({.warm = run % 2 == 0, .max_entries = run < 4 ? 100U : 3U, .reload_jitter = zk::Duration(200)});
    for (int step = 0; step < 150; ++step) {
      const std::string& path = paths[prng.below(paths.size())];
      if (!bed.exists(path)) {
        bed.create(path, "new");
      } else if (bed.children(path).empty() && prng.chance(1, 2)) {
        bed.remove(path);
      } else {
        bed.set(path, std::to_string(step));
      }
      const std::uint64_t fault = prng.below(20);
      if (fault == 0) {
        client.cut();
      } else if (fault == 1 && client.session().is_connected()) {
        client.expire();
      } else if (fault < 8) {
        client.restore();
      }
      bed.advance(zk::Duration(prng.between(0, 150)));
      const std::string& asked = paths[prng.below(paths.size())];
      if (const auto answer = read(asked, true); answer && !answer->stale_since) {
        const std::optional<zk::Data> truth = bed.get(asked);
        ASSERT_EQ(answer->data ? answer->data->bytes : "absent", truth ? truth->bytes : "absent") << asked;
        ASSERT_EQ(answer->children, bed.children(asked)) << asked;
      }
    }
    client.restore();
    bed.advance(zk::Duration(5000));
    for (const std::string& path : paths) {
      EXPECT_FALSE(read(path)->stale_since) << path;
    }
  }
}

TEST_F(CacheTest, reads_again_only_an_entry_that_has_expired_and_is_used) {  // CACHE-04
  bed.create("/r/a", "1");
  bed.create("/r/b", "2");
  open({.expiry = zk::Duration(1000)});
  bed.advance(zk::Duration(999));
  EXPECT_EQ(value("/r/a"), "1");
  EXPECT_EQ(value("/r/missing"), "absent");
  bed.advance(zk::Duration(5000));
  EXPECT_EQ(client.requests(), 0U);
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(value("/r/a"), "1");
    EXPECT_EQ(value("/r/missing"), "absent");
    EXPECT_EQ(client.requests(), 2U);
  }
  EXPECT_EQ(read("/r")->data->stat.num_children, 2);
  EXPECT_EQ(read("/r", true)->children, (std::vector<std::string>{"a", "b"}));
  EXPECT_EQ(client.requests(wire::Opcode::get_children2), 1U) << "the names expire with the data";
  client.cut();
  bed.advance(zk::Duration(2000));
  EXPECT_EQ(value("/r/a"), "1 (stale)");
}

TEST_F(CacheTest, refuses_a_negative_expiry) {
  TreeCache refused(client.session(), "/r", {.expiry = zk::Duration(-1)});
  EXPECT_EQ(refused.readiness().failure().value().code, zk::Code::bad_arguments);
}

// A client with one way of keeping its copies fresh. Only "watch" is a TreeCache; the others are modelled with plain
// reads, because a TreeCache always watches.
struct CachingReader {
  struct Copy {
    int value = 0;
    MonoTime read_at{};
  };

  // `truth` is the last value whose write was acknowledged before this read began.
  void read(const std::string& path, int truth, int& outdated) {
    const auto check = [truth, &outdated](int value) { outdated += value < truth ? 1 : 0; };
    if (cache) {
      cache->read(path, false, [check](auto answer) { check(std::stoi(answer->data->bytes)); });
    } else if (copies.contains(path) && elapsed_us(copies[path].read_at, client.session().now()) < expiry_us) {
      check(copies[path].value);
    } else {
      fetch(path, check);
    }
  }
  void fetch(const std::string& path, const std::function<void(int)>& then) {
    client.scope().get(path, [this, path, then, asked = client.session().now()](zk::Result<zk::Data> data) {
      copies[path] = {std::stoi(data->bytes), asked};
      then(copies[path].value);
    });
  }

  const char* name;
  testing::TestClient& client;
  std::int64_t expiry_us = 0;
  std::unique_ptr<TreeCache> cache{};
  std::map<std::string, Copy> copies{};
  int outdated = 0;
  int outdated_after_write = 0;
};

// For ten minutes, each reader reads each of 10 znodes 10 times a second. Every 3 s one znode changes at a random
// moment between two rounds, and is read once more 0 to 9 ms later. The readers are 5 ms from the server.
TEST_F(CacheTest, watching_costs_fewer_requests_and_is_outdated_only_while_an_event_travels) {  // CACHE-04, SCALE-03
  constexpr int rounds = 6000;
  std::map<std::string, int> truth;
  for (int i = 0; i < 10; ++i) {
    truth[bed.create("/r/" + std::to_string(i), "0")] = 0;
  }
  std::array readers{CachingReader{"watch", bed.connect()}, CachingReader{"watch, expiry 5 s", bed.connect()},
                     CachingReader{"sweep", bed.connect(), INT64_MAX},
                     CachingReader{"check on use", bed.connect(), 5'000'000}, CachingReader{"no cache", bed.connect()}};
  auto& [watch, expiring, sweep, check, plain] = readers;
  watch.cache = std::make_unique<TreeCache>(watch.client.session(), "/r", zk::CacheOptions{});
  expiring.cache =
      std::make_unique<TreeCache>(expiring.client.session(), "/r", zk::CacheOptions{.expiry = zk::Duration(5000)});
  bed.settle();
  for (CachingReader& reader : readers) {
    reader.client.set_delay(zk::Duration(5));
    reader.client.reset_counts();
  }
  Prng prng(1);
  for (int round = 0; round < rounds; ++round) {
    const MonoTime end = after(bed.now(), zk::Duration(100));
    for (const auto& [path, value] : truth) {
      std::ranges::for_each(readers, [&](CachingReader& reader) { reader.read(path, value, reader.outdated); });
      if (round % 50 == 49) {
        sweep.fetch(path, [](int) {});
      }
    }
    if (round % 30 == 7) {
      const std::string path = "/r/" + std::to_string(round / 30 % 10);
      const int lag = round / 300 % 10;
      bed.advance(zk::Duration(prng.between(0, 99 - lag)));
      bed.set(path, std::to_string(truth[path] = round));
      bed.advance(zk::Duration(lag));
      std::ranges::for_each(readers,
                            [&](CachingReader& reader) { reader.read(path, round, reader.outdated_after_write); });
    }
    bed.advance(zk::Duration(elapsed_us(bed.now(), end) / 1000));
  }
  for (const CachingReader& reader : readers) {
    std::printf("%s: %zu requests; outdated: %d of %d regular reads, %d of %d reads after a write\n", reader.name,
                reader.client.requests(), reader.outdated, 10 * rounds, reader.outdated_after_write, rounds / 30);
  }
  EXPECT_EQ(watch.outdated_after_write, rounds / 30 / 2) << "those within the event's 5 ms";
  EXPECT_EQ(watch.client.requests(), std::size_t{rounds / 30});
  EXPECT_LT(watch.outdated * 100, std::min(sweep.outdated, check.outdated));
  EXPECT_LT(check.client.requests() * 40, plain.client.requests());
  EXPECT_LT(expiring.client.requests(), check.client.requests() + watch.client.requests());
  EXPECT_EQ(plain.outdated + plain.outdated_after_write, 0);
}

}  // namespace
}  // namespace quorate::client::recipes
