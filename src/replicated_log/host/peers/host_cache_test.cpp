#include "replicated_log/host/peers/host_cache.hpp"

#include <atomic>
#include <future>
#include <gtest/gtest.h>
#include <memory>
#include <thread>

#include "replicated_log/host/posix/socket_transport.hpp"
#include "support/net/clock.hpp"

namespace quorate::host {
namespace {

using HostTexts = std::vector<std::string>;

bool comes_to_answer(HostCache& cache, MonoTime now, const HostTexts& expected) {
  const MonoTime deadline = after_ms(net::monotonic_now(), 30'000);
  while (cache.addresses_of("zk1", now) != expected && net::monotonic_now() < deadline) {
    std::this_thread::yield();
  }
  return cache.addresses_of("zk1", now) == expected;
}

TEST(HostCache, gives_addresses_one_spelling_without_a_lookup) {
  net::Poller poller;
  SocketTransport transport(poller, {});
  HostCache cache(transport);
  EXPECT_EQ(cache.addresses_of("0:0:0:0:0:0:0:1", MonoTime{}), HostTexts{"::1"});
  EXPECT_EQ(cache.addresses_of("::ffff:10.0.0.1", MonoTime{}), HostTexts{"10.0.0.1"});
}

TEST(HostCache, waits_for_a_limited_time_and_follows_a_name_that_moves) {
  std::promise<void> release;
  const auto lookups = std::make_shared<std::atomic<int>>(0);
  const auto resolve = [lookups, released = release.get_future().share()](std::string_view /*host*/,
                                                                          std::uint16_t port) {
    released.wait();
    return net::NameLookup::Addresses({*net::parse_address("10.0.0." + std::to_string(++*lookups), port)});
  };
  net::Poller poller;
  SocketTransport transport(poller, {}, {}, resolve);
  HostCache cache(transport);
  const MonoTime start{};
  EXPECT_EQ(cache.addresses_of("zk1", start), std::nullopt);
  EXPECT_EQ(cache.addresses_of("zk1", after_ms(start, 3000)), HostTexts{});
  release.set_value();
  EXPECT_TRUE(comes_to_answer(cache, after_ms(start, 3000), {"10.0.0.1"}));
  EXPECT_TRUE(comes_to_answer(cache, after_ms(start, 6000), {"10.0.0.2"}));
}

}  // namespace
}  // namespace quorate::host
