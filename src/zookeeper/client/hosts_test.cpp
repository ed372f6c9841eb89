#include "zookeeper/client/hosts.hpp"

#include <algorithm>
#include <future>
#include <gtest/gtest.h>

#include "zookeeper/client/io/resolver.hpp"
#include "zookeeper/client/server_link.hpp"

namespace quorate::client {
namespace {

using Endpoints = std::vector<Endpoint>;

TEST(Hosts, AConnectStringHasHostsAndAChroot) {
  const auto parsed = parse_connect_string("a, b:1,[::1]:2,a:2181/app/x");
  ASSERT_TRUE(parsed);
  EXPECT_EQ(parsed->endpoints, (Endpoints{{"a", 2181}, {"b", 1}, {"::1", 2}}));
  EXPECT_EQ(parsed->chroot, "/app/x");
  EXPECT_EQ(parse_connect_string("a/")->chroot, "");
  for (const char* wrong : {"", "/app", "a,,b", "a:0", "a:x", "a:70000", "a/app/", "[::1"}) {
    EXPECT_FALSE(check_options({.servers = wrong})) << wrong;
  }
  EXPECT_FALSE(check_options({.session_timeout = zk::forever}));
  EXPECT_FALSE(check_options({.session_id = 1}));
  EXPECT_TRUE(check_options({.call_timeout = zk::forever}));
}

TEST(Hosts, AConfigurationNamesClientAddresses) {
  EXPECT_EQ(endpoints_of_config("server.1=a:1:2:participant;0.0.0.0:3\nserver.2=b:1:2:observer;c:4\n"
                                "server.3=d:1:2:participant\nserver.4=nonsense\nversion=100000000"),
            (Endpoints{{"a", 3}, {"c", 4}}));
}

TEST(Hosts, TheListFollowsTheMembersAndKeepsOtherNamesThatWereGiven) {
  Prng prng(1);
  HostList hosts({{"balancer", 1}, {"a", 1}}, prng);
  while (hosts.advance().host != "a") {
  }
  EXPECT_TRUE(hosts.follow({{"a", 1}, {"b", 1}, {"127.0.0.1", 1}}, prng));
  EXPECT_EQ(hosts.all().size(), 3U);
  EXPECT_FALSE(hosts.follow({{"b", 1}, {"c", 1}}, prng));
  Endpoints round{hosts.advance(), hosts.advance(), hosts.advance()};
  std::ranges::sort(round, {}, &Endpoint::host);
  EXPECT_EQ(round, (Endpoints{{"b", 1}, {"balancer", 1}, {"c", 1}}));
}

TEST(Hosts, AGivenServerThatWasRemovedCanBeRecalledUntilTheMembersAreKnownAgain) {
  Prng prng(1);
  HostList hosts({{"a", 1}}, prng);
  EXPECT_TRUE(hosts.follow({{"a", 1}, {"b", 1}}, prng));
  EXPECT_FALSE(hosts.follow({{"b", 1}}, prng));
  hosts.recall_given();
  hosts.recall_given();
  EXPECT_EQ(hosts.all(), (Endpoints{{"b", 1}, {"a", 1}}));
  EXPECT_FALSE(hosts.follow({{"b", 1}}, prng));
  EXPECT_EQ(hosts.all(), (Endpoints{{"b", 1}}));
}

TEST(Hosts, ALinkTriesItsGivenServersAgainAfterASessionTimeoutOfSilence) {  // I-401
  Prng prng(1);
  const zk::Options options{.servers = "a:1", .session_timeout = zk::Duration(10'000)};
  ServerLink link(options, prng);
  (void)link.hosts().follow({{"a", 1}, {"b", 1}}, prng);
  (void)link.hosts().follow({{"b", 1}}, prng);
  link.heard(MonoTime{});
  for (const std::int64_t now_ms : {9'000, 20'000}) {
    (void)link.tick(after_ms(MonoTime{}, now_ms));
    EXPECT_EQ(link.hosts().all().size(), now_ms < 10'000 ? 1U : 2U);
    link.drop(after_ms(MonoTime{}, now_ms), true);
  }
}

TEST(Hosts, ANameIsResolvedForEveryAttemptAndItsLastAnswerOutlivesTheNameService) {
  const auto waker = std::make_shared<net::Waker>();
  const auto asked = std::make_shared<std::atomic<int>>(0);
  std::promise<void> recovery;
  Resolver resolver(waker, [asked, hang = recovery.get_future().share()](auto, auto) -> Resolver::Addresses {
    const int question = ++*asked;
    if (question > 3) {
      hang.wait();
    }
    if (question > 2) {
      return failure(ErrorCode::not_found, "no name service");
    }
    const std::string network = "127.0." + std::to_string(question);
    return std::vector{net::parse_address(network + ".1", 1).value_or(net::Address()),
                       net::parse_address(network + ".2", 1).value_or(net::Address())};
  });
  const Endpoint name{"name", 1};
  const auto first_address = [&] {
    auto answer = resolver.start(name);
    for (; !answer; answer = resolver.poll(name)) {
      waker->wait();
    }
    return (*answer)->front().host();
  };
  EXPECT_TRUE(first_address().starts_with("127.0.1."));
  const std::string second = first_address();
  const std::string third = first_address();
  EXPECT_TRUE(second.starts_with("127.0.2.") && third.starts_with("127.0.2."));
  EXPECT_NE(second, third);
  EXPECT_FALSE(resolver.start(name));
  EXPECT_EQ(first_address(), second);
  recovery.set_value();
}

}  // namespace
}  // namespace quorate::client
