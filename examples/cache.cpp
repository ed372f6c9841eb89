// A cache for a load that mostly reads: 10,000 reads of 100 znodes, with a write after every 100th.

#include <quorate/cache.hpp>

#include "example.hpp"

int main() {
  zk::Client client = connect_to();
  const auto page = [](int number) { return "/examples/pages/" + std::to_string(number % 100); };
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
}
