#include "zookeeper/migrate/live/ensemble.hpp"

#include <gtest/gtest.h>

namespace quorate::migrate {
namespace {

TEST(EnsembleText, keeps_the_address_of_a_leader_that_names_itself_by_a_wildcard) {  // M-109
  const Ensemble known = *parse_ensemble("server.1=zk1:12888:13888\nserver.2=old:2888:3888\nserver.3=0.0.0.0:1:2");
  const Ensemble completed = *parse_ensemble(with_addresses(
      "server.1=0.0.0.0:2888:3888:participant;0.0.0.0:2181\nserver.2=new:2888:3888\nserver.3=0.0.0.0:2888:3888\n"
      "group.1=1:2:3\nversion=0",
      known));
  EXPECT_EQ(completed.find(1)->addresses, known.find(1)->addresses);
  EXPECT_EQ(completed.find(1)->client_port, 2181);
  EXPECT_EQ(completed.find(2)->addresses.front().host, "new");
  EXPECT_FALSE(has_address(*completed.find(3)));
  EXPECT_TRUE(completed.needs_all_voters);
}

}  // namespace
}  // namespace quorate::migrate
