#include "programs/server/clients/client_service.hpp"

#include <gtest/gtest.h>

#include "programs/server/testing/opened_replica.hpp"
#include "programs/server/testing/raw_client.hpp"

namespace quorate::server {
namespace {

struct ClientServiceRig : testing::OpenedReplica {
  explicit ClientServiceRig(std::size_t loops) {
    config.client_loops = loops;
    service.emplace(config, ClientService::Ports{}, ClientLimitsConfig{.total_max = 2}, replica, poller, inbox, now,
                    [](std::uint32_t, replica::FrontOutput&) {});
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
  EXPECT_EQ(rig.service->loops().local()->port().connections(), 2U);
}

TEST(client_service, client_loops_share_all_clients) {
  ClientServiceRig rig(2);
  EXPECT_TRUE(rig.connect());
  EXPECT_TRUE(rig.connect());
  EXPECT_EQ(rig.service->loops().local(), nullptr);
  EXPECT_EQ(rig.service->loops().at(0).clients(), 1U);
  EXPECT_EQ(rig.service->loops().at(1).clients(), 1U);
}

}  // namespace
}  // namespace quorate::server
