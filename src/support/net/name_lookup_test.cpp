#include "support/net/name_lookup.hpp"

#include <future>
#include <gtest/gtest.h>
#include <thread>

namespace quorate::net {
namespace {

TEST(name_lookup, a_lookup_that_hangs_delays_no_other_and_may_be_abandoned) {
  const auto waker = std::make_shared<Waker>();
  std::promise<void> release;
  const NameLookup::Resolve stub = [gate = release.get_future().share()](std::string_view host, std::uint16_t port) {
    if (host == "slow") {
      gate.wait();
    }
    return NameLookup::Addresses(std::vector{*parse_address("127.0.0.1", port)});
  };
  {
    const NameLookup slow("slow", 1, waker, stub);
    const NameLookup fast("fast", 2, waker, stub);
    waker->wait();
    ASSERT_NE(fast.answer(), nullptr);
    EXPECT_EQ(describe(fast.answer()->value().front()), "127.0.0.1:2");
    EXPECT_EQ(slow.answer(), nullptr);
  }
  release.set_value();
  waker->wait();  // The abandoned lookup still finishes.
  // A thread that outlives this test would close the waker's descriptor during a test of the descriptor limit.
  while (waker.use_count() > 1) {
    std::this_thread::yield();
  }
}

}  // namespace
}  // namespace quorate::net
