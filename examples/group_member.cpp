// Cluster management: joins a group, and prints its members whenever one joins, leaves or crashes.
//
//   group_member NAME

#include <quorate/group.hpp>

#include "example.hpp"

int main(int count, char** arguments) {
  const zk::Client client = connect_to();
  zk::GroupMember self(client, "/examples/group", count > 1 ? arguments[1] : "anonymous");
  must(self.wait());
  const zk::GroupView view(client, "/examples/group", [](const zk::Result<zk::Members>& group) {
    std::string line = "members:";
    for (const zk::Member& member : must(group).members) {
      line += " " + member.id;
    }
    say(line);
  });
  wait_for_end_of_input();
  must(self.leave());
}
