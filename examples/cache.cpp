// A cache for a load that mostly reads: 10,000 reads of 100 znodes, with a write after every 100th. Then two loads
// that go straight through a simpler cache: many readers of an empty cache, and reads of a znode that does not exist.

#include <quorate/cache.hpp>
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

// Readers that miss the same znode share one request.
void avalanche(const zk::Client& client) {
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
  report("avalanche", cache);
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
  avalanche(client);
  penetration(client);
}
