#include "server/clients/client_service.hpp"

#include <gtest/gtest.h>

#include "server/testing/opened_replica.hpp"
#include "server/testing/raw_client.hpp"

namespace quorate::server {
namespace {

struct ClientServiceRig : testing::OpenedReplica {
  explicit ClientServiceRig(std::size_t loops) {
    config.client_loops = loops;
    service.emplace(config, ClientService::Ports{}, ClientLimitsConfig{.total_max = 2}, replica, poller, inbox, now,
                    [](std::uint32_t, std::unique_ptr<Handover>) {});
  }

  bool connect() {
    clients.push_back(net::Stream::connect(listener.address()).value());
    net::Listener::Accepted accepted;
    const MonoTime end = after_ms(net::monotonic_now(), testing::patience_ms);
    while (listener.accept(accepted) == net::Listener::Outcome::none && net::monotonic_now() < end) {
    }
    return service->admit({.stream = std::move(accepted.stream), .host = "127.0.0.1"});
  }

  net::Listener listener = net::Listener::open(net::resolve("127.0.0.1", 0).value().front(), 8).value();
  std::vector<net::Stream> clients;
  net::Poller poller;
  Inbox inbox;
  MonoTime now = net::monotonic_now();
  std::optional<ClientService> service;
};

TEST(client_service, the_main_loop_serves_clients_up_to_the_limit_if_it_is_alone) {
  ClientServiceRig rig(0);
  EXPECT_TRUE(rig.connect());
  EXPECT_TRUE(rig.connect());
  EXPECT_FALSE(rig.connect());
  EXPECT_EQ(rig.service->port().connections(), 2U);
}

TEST(client_service, client_loops_share_all_clients) {
  ClientServiceRig rig(2);
  EXPECT_TRUE(rig.connect());
  EXPECT_TRUE(rig.connect());
  EXPECT_EQ(rig.service->port().connections(), 0U);
  EXPECT_EQ(rig.service->loops().at(1).clients(), 1U);
  EXPECT_EQ(rig.service->loops().at(2).clients(), 1U);
}

TEST(client_service, a_barrier_reaches_only_the_front_that_asked_for_it) {
  ClientServiceRig rig(2);
  rig.service->end_barrier(2, 1, true);
  EXPECT_FALSE(rig.service->loops().at(1).has_pending());
  EXPECT_TRUE(rig.service->loops().at(2).has_pending());
  EXPECT_FALSE(rig.service->take_news());
}

}  // namespace
}  // namespace quorate::server
