#include <gtest/gtest.h>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "zookeeper/client/recipes/common/children_view.hpp"
#include "zookeeper/client/recipes/discovery/presence.hpp"
#include "zookeeper/client/recipes/discovery/resolver.hpp"
#include "zookeeper/client/recipes/discovery/service_record.hpp"
#include "zookeeper/client/testing/testbed.hpp"

namespace quorate::client::recipes {
namespace {

class Discovery : public ::testing::Test {
 protected:
  using View = std::map<std::string, std::string>;

  std::unique_ptr<Presence> join(testing::TestClient& client, const std::string& id, const std::string& data = "") {
    return std::make_unique<Presence>(client.session(), "/g", id, data, [this](const zk::Result<void>& status) {
      reports.push_back(status ? zk::Code::ok : status.error().code);
    });
  }
  bool has_joined(Presence& member) {
    return bed.run_until([&] { return member.readiness().is_ready(); });
  }
  void add_instance(std::uint16_t port) {
    const zk::ServiceInstance instance{.host = "h", .port = port, .id = std::to_string(port)};
    bed.create("/g/" + instance.id, encode_service_record("/g", instance, 0).value());
  }

  testing::Testbed bed;
  testing::TestClient& alice = bed.connect();
  testing::TestClient& bob = bed.connect();
  std::vector<zk::Code> reports;
};

TEST_F(Discovery, a_view_follows_joins_changes_leaves_and_crashes) {  // RECIPE-03, RECIPE-05
  int changes = 0;
  const ChildrenView view(bed.connect().session(), "/g", [&] { ++changes; });
  bed.settle();
  EXPECT_EQ(changes, 1);  // A group that does not exist is empty.
  auto a = join(alice, "a", "1");
  const auto b = join(bob, "b", "2");
  bed.settle();
  EXPECT_EQ(view.children(), (View{{"a", "1"}, {"b", "2"}}));
  b->set_data("3");
  a.reset();
  bed.settle();
  EXPECT_EQ(view.children(), (View{{"b", "3"}}));
  bob.pause();
  EXPECT_TRUE(bed.run_until([&] { return view.children().empty(); }, zk::Duration(15'000)));
}

TEST_F(Discovery, a_member_reports_each_loss_and_joins_again) {  // T-04, T-24
  const auto member = join(alice, "a");
  ASSERT_TRUE(has_joined(*member));
  bed.remove("/g/a");
  EXPECT_TRUE(bed.exists("/g/a"));
  alice.expire();
  bed.advance(zk::Duration(3000));
  EXPECT_EQ(bed.get("/g/a")->stat.ephemeral_owner, alice.session().id());
  alice.black_hole();
  bed.advance(zk::Duration(10'001));
  EXPECT_FALSE(member->readiness().is_ready());
  alice.restore();
  ASSERT_TRUE(has_joined(*member));
  using enum zk::Code;
  EXPECT_EQ(reports, (std::vector{ok, lost, ok, lost, ok, lost, ok}));
}

TEST_F(Discovery, a_member_recognizes_its_own_znode_and_no_other) {  // T-02, T-05
  bed.create("/g");
  alice.drop_reply(wire::Opcode::create2);
  auto first = join(alice, "same", "old");
  ASSERT_TRUE(has_joined(*first));
  auto second = join(bob, "same", "new");
  auto third = join(bed.connect(), "same", "never");
  bed.advance(zk::Duration(1000));
  EXPECT_FALSE(second->readiness().is_ready());
  third.reset();
  bed.settle();
  EXPECT_EQ(bed.get("/g/same")->bytes, "old");
  first.reset();
  ASSERT_TRUE(has_joined(*second));
  EXPECT_EQ(bed.get("/g/same")->bytes, "new");
}

TEST_F(Discovery, leaving_goes_on_without_the_object) {  // T-03
  auto member = join(alice, "a");
  ASSERT_TRUE(has_joined(*member));
  const std::int64_t session = alice.session().id();
  alice.drop_request(wire::Opcode::multi);
  member.reset();
  bed.advance(zk::Duration(3000));
  EXPECT_FALSE(bed.exists("/g/a"));
  EXPECT_EQ(alice.session().id(), session);
}

TEST_F(Discovery, an_id_with_a_slash_is_refused) {
  const auto member = join(alice, "a/b");
  bed.settle();
  EXPECT_EQ(reports, std::vector{zk::Code::bad_arguments});
  EXPECT_FALSE(bed.exists("/g"));
}

TEST_F(Discovery, a_view_is_stale_without_a_connection_and_catches_up) {  // T-09, T-10, T-25
  bed.create("/g/kept", "1");
  bed.create("/g/gone");
  const ChildrenView view(alice.session(), "/g", [] {});
  for (const bool expires : {false, true}) {
    bed.settle();
    EXPECT_FALSE(view.stale_since());
    const std::string data = expires ? "x" : "y";
    alice.cut();
    if (expires) {
      alice.expire();
    }
    bed.set("/g/kept", data);
    bed.remove("/g/gone");
    EXPECT_TRUE(view.stale_since());
    EXPECT_TRUE(view.children().contains("gone"));
    alice.restore();
    ASSERT_TRUE(bed.run_until([&] { return !view.stale_since(); }));
    EXPECT_EQ(view.children(), (View{{"kept", data}}));
    bed.create("/g/gone");
  }
}

TEST_F(Discovery, a_list_that_outgrows_a_reply_is_an_error) {  // T-17
  zk::Options small = testing::Testbed::default_options();
  small.max_reply_bytes = 2048;
  for (int i = 0; i < 50; ++i) {
    bed.create("/g/" + std::string(100, 'x') + std::to_string(i));
  }
  testing::TestClient& client = bed.connect(small);
  ChildrenView view(client.session(), "/g", [] {});
  bed.advance(zk::Duration(5000));
  ASSERT_TRUE(view.readiness().failure());
  EXPECT_EQ(view.readiness().failure()->code, zk::Code::reply_too_large);
  EXPECT_EQ(client.attempts().size(), 1U);
}

TEST_F(Discovery, records_of_other_clients_are_read_and_the_rest_is_skipped) {
  bed.create("/g/curator", R"({"name":"g","id":"curator","address":"10.0.0.1","port":80,"payload":{"a":1}})");
  bed.create("/g/member_0", R"({"serviceEndpoint":{"host":"::1","port":81},"status":"ALIVE"})");
  for (const std::string& useless :
       {std::string(R"({"address":"h","port":80,"enabled":false})"), std::string(R"({"address":"h","port":65536})"),
        std::string(R"({"serviceEndpoint":{"host":"h","port":81},"status":"DEAD"})"), std::string("\xff"),
        std::string(R"({"address":5,"port":"80"})"), std::string(50'000, '[') + std::string(50'000, ']')}) {
    bed.create("/g/x", useless, zk::CreateMode::persistent_sequential);
  }
  const Resolver resolver(alice.session(), "/g", [] {});
  bed.settle();
  EXPECT_EQ(resolver.instances(), (std::vector<zk::ServiceInstance>{{.host = "10.0.0.1", .port = 80, .id = "curator"},
                                                                    {.host = "::1", .port = 81, .id = "member_0"}}));
  EXPECT_EQ(encode_service_record("/g", {.host = "h", .port = 1, .payload = "\xff"}, 0).error().code,
            zk::Code::bad_arguments);
}

TEST_F(Discovery, each_choice_spreads_the_load_before_and_after_an_instance_leaves) {  // RECIPE-04
  Resolver resolver(alice.session(), "/g", [] {});
  bed.settle();
  EXPECT_EQ(resolver.for_key("k").error().code, zk::Code::no_node);
  for (std::uint16_t port = 1; port <= 4; ++port) {
    add_instance(port);
  }
  constexpr int picks = 2400;
  std::map<int, int> homes;
  for (const int instances : {4, 3}) {
    std::map<int, int> in_turn;
    std::map<int, int> at_random;
    std::map<int, int> by_key;
    for (int key = 0; key < picks; ++key) {
      ++in_turn[resolver.round_robin()->port];
      ++at_random[resolver.random()->port];
      const int home = resolver.for_key(std::to_string(key))->port;
      ++by_key[home];
      const int former = homes.try_emplace(key, home).first->second;
      EXPECT_TRUE(home == former || former == 4) << "only the keys of the instance that left may move";
    }
    const int share = picks / instances;
    for (int port = 1; port <= instances; ++port) {
      EXPECT_EQ(in_turn[port], share);
      EXPECT_NEAR(at_random[port], share, 100);
      EXPECT_NEAR(by_key[port], share, 100);
    }
    bed.remove("/g/" + std::to_string(instances));
  }
}

}  // namespace
}  // namespace quorate::client::recipes
