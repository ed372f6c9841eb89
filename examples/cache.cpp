// A cache for a load that mostly reads: 10,000 reads of 100 znodes, with a write after every 100th. Then three loads
// that endanger a store: copies that expire together, many readers of an empty cache, and reads of a missing znode.

#include <chrono>
#include <cstdint>
#include <quorate/cache.hpp>
#include <random>
#include <thread>
#include <vector>

#include "example.hpp"

std::string page(int number) {
  return "/examples/pages/" + std::to_string(number % 100);
}

void report(const std::string& load, const zk::TreeCache& cache) {
  const zk::CacheStatistics counts = cache.statistics();
  say(load + ": " + std::to_string(counts.hits + counts.misses) + " reads, of which the server saw " +
      std::to_string(counts.requests));
}

// Loads all pages together, each with a lifetime of one second plus a random part of `jitter`. After that second, it
// reads them all every 200 ms. A cache has one lifetime for all its entries, so each page gets a cache of its own.
void avalanche(const zk::Client& client, const std::string& load, zk::Duration jitter) {
  constexpr zk::Duration lifetime(1000);
  std::mt19937 random(1);
  std::uniform_int_distribution<zk::Duration::rep> extra(0, jitter.count());
  std::vector<zk::TreeCache> caches;
  for (int number = 0; number < 100; ++number) {
    const zk::CacheOptions options{.warm = false, .expiry = lifetime + zk::Duration(extra(random))};
    must(caches.emplace_back(client, page(number), options).wait_ready());
  }
  const auto read_all = [&caches] {
    std::uint64_t requests = 0;
    for (int number = 0; const zk::TreeCache& cache : caches) {
      const std::uint64_t before = cache.statistics().requests;
      must(cache.get(page(number++)));
      requests += cache.statistics().requests - before;
    }
    return requests;
  };
  read_all();
  const auto first_round = std::chrono::steady_clock::now() + lifetime;
  std::string line = load + ": in five rounds of 100 reads, the server saw";
  for (int round = 0; round < 5; ++round) {
    std::this_thread::sleep_until(first_round + round * zk::Duration(200));
    line += " " + std::to_string(read_all());
  }
  say(line);
}

// Readers that miss the same znode share one request.
void stampede(const zk::Client& client) {
  const zk::TreeCache cache(client, "/examples/pages", {.warm = false});
  std::vector<std::jthread> readers(20);
  for (std::jthread& reader : readers) {
    reader = std::jthread([&] {
      for (int number = 0; number < 100; ++number) {
        must(cache.get(page(number)));
      }
    });
  }
  readers.clear();
  report("stampede", cache);
}

// The cache remembers that a znode is missing.
void penetration(const zk::Client& client) {
  const zk::TreeCache cache(client, "/examples/pages", {.warm = false});
  for (int read = 0; read < 1000; ++read) {
    must(cache.get("/examples/pages/missing"));
  }
  report("penetration", cache);
}

int main() {
  zk::Client client = connect_to();
  (void)client.create("/examples");  // They may exist already.
  (void)client.create("/examples/pages");
  for (int number = 0; number < 100; ++number) {
    (void)client.create(page(number), "first");
  }

  const zk::TreeCache cache(client, "/examples/pages");
  must(cache.wait_ready());
  for (int read = 0; read < 10'000; ++read) {
    const bool writes = read % 100 == 0;
    if (writes) {
      must(client.set(page(read), std::to_string(read)));
    }
    const zk::Cached found = must(cache.get(page(read)));
    if (writes && found.data->bytes != std::to_string(read)) {
      say("the cache returned an outdated value");
      return 1;
    }
  }
  const zk::CacheStatistics counts = cache.statistics();
  say(std::to_string(counts.hits) + " hits, " + std::to_string(counts.misses) + " misses, " +
      std::to_string(counts.requests) + " reads at the server instead of 10000");
  avalanche(client, "avalanche", zk::Duration(0));
  avalanche(client, "with jitter", zk::Duration(800));
  stampede(client);
  penetration(client);
}
