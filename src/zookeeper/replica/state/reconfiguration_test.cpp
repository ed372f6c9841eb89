// The text of /zookeeper/config, and what a reconfig makes of it (protocol 12).

#include "zookeeper/replica/state/reconfiguration.hpp"

#include <gtest/gtest.h>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::replica {
namespace {

constexpr std::string_view three =
    "server.1=a:2888:3888:participant;a:2181\n"
    "server.2=b:2888:3888:participant;b:2181\n"
    "server.3=c:2888:3888:participant;c:2181";

struct Change {
  std::string_view joining = null_bytes;
  std::string_view leaving = null_bytes;
  std::string_view new_members = null_bytes;
};

Reconfiguration change(const Change& wanted) {
  return reconfigure(
      node::parse_servers(three),
      wire::ReconfigRequest{.joining = wanted.joining, .leaving = wanted.leaving, .new_members = wanted.new_members});
}

std::string changed(const Change& wanted) {
  const Reconfiguration result = change(wanted);
  return result.status == tree::Status::ok ? node::describe(result.servers) : "refused";
}

TEST(server_list, the_text_is_zookeepers) {  // Protocol 12.1, V63
  EXPECT_EQ(node::describe(node::parse_servers(three)), three);
  const std::string text = with_version(three, Zxid{0x10000000e});
  EXPECT_EQ(text, std::string(three) + "\nversion=10000000e");
  EXPECT_EQ(split_version(text).servers, three);
  EXPECT_EQ(split_version(text).version, Zxid{0x10000000e});
}

TEST(server_list, whatever_else_stands_in_the_znode_has_no_version) {
  for (const std::string_view text : {"", "\n", "version=5", "a\nversion=", "a\nversion=xyz", "a\nversion=1 ", "abc"}) {
    EXPECT_EQ(split_version(text).version, Zxid{}) << text;
    EXPECT_EQ(split_version(text).servers, text);
  }
}

TEST(server_list, who_is_on_its_way_to_its_vote_is_not_shown) {
  using raft::Member;
  using raft::MemberRole;
  const raft::Configuration configuration{
      .members = {Member{.id = NodeId{1}, .address = "a:1:2:participant"},
                  Member{.id = NodeId{2}, .role = MemberRole::learner, .address = "b:1:2:observer"},
                  Member{.id = NodeId{3}, .role = MemberRole::learner, .address = "c:1:2:participant"},
                  Member{.id = NodeId{4}}}};
  EXPECT_EQ(node::describe(node::servers_of(configuration)), "server.1=a:1:2:participant\nserver.2=b:1:2:observer");
}

TEST(server_list, incremental_changes) {  // Protocol 12.2
  const std::string with_four = std::string(three) + "\nserver.4=d:2888:3888:participant;0.0.0.0:2181";
  EXPECT_EQ(changed({.joining = "server.4=d:2888:3888;2181"}), with_four);
  EXPECT_EQ(changed({.leaving = "3"}), three.substr(0, three.rfind('\n')));
  EXPECT_EQ(changed({.leaving = "99"}), three) << "ids that are no members are ignored";
  EXPECT_EQ(changed({}), three);
  EXPECT_EQ(changed({.joining = "server.3=c:2888:3888:observer;2181"}),
            std::string(three.substr(0, three.rfind('\n'))) + "\nserver.3=c:2888:3888:observer;0.0.0.0:2181");
  EXPECT_EQ(changed({.joining = "server.5=c:2888:3888;c:2181, server.4=d:1:2;2181", .leaving = " 3 "}),
            std::string(three.substr(0, three.rfind('\n'))) +
                "\nserver.4=d:1:2:participant;0.0.0.0:2181\nserver.5=c:2888:3888:participant;c:2181")
      << "who leaves gives its address free";
}

TEST(server_list, whole_memberships) {
  const std::string two(three.substr(0, three.rfind('\n')));
  EXPECT_EQ(changed({.new_members = two}), two);
  EXPECT_EQ(changed({.new_members = "server.2=b:2888:3888;b:2181,server.1=a:2888:3888;a:2181"}), two);
  EXPECT_EQ(changed({.new_members = two + "\nversion=100000003"}), two) << "as getConfig shows it";
}

TEST(server_list, what_is_refused) {
  using tree::Status;
  struct Row {
    Change wanted;
    Status status;
  };
  const std::vector<Row> rows = {
      {{.joining = "zzz"}, Status::bad_arguments},  // V64
      {{.leaving = "x"}, Status::bad_arguments},
      {{.joining = "server.4=d:2888:3888"}, Status::bad_arguments},  // No port for clients.
      {{.joining = "server.4=d:2888;2181"}, Status::bad_arguments},
      {{.joining = "server.4=a:2888:3889;2181"}, Status::bad_arguments},  // Server 1's port.
      {{.joining = "server.4=a:2889:2888;2181"}, Status::bad_arguments},
      {{.joining = "server.4=d:2888:3888;a:2181"}, Status::bad_arguments},
      // Hosts that the znode's text would say in another way.
      {{.joining = "server.4=d\ne:2888:3888;2181"}, Status::bad_arguments},
      {{.joining = "server.4=[d;e]:2888:3888;2181"}, Status::bad_arguments},
      {{.joining = "server.4=[d|e]:2888:3888;2181"}, Status::bad_arguments},
      {{.joining = "server.4=[[d]]:2888:3888;2181"}, Status::bad_arguments},
      {{.leaving = "2,3"}, Status::bad_arguments},  // One voter is left.
      {{.new_members = ""}, Status::marshalling_error},
      {{.new_members = "server.1=a:1:2\nnonsense"}, Status::bad_arguments},
      {{.new_members = "\n"}, Status::bad_arguments},
  };
  for (const Row& row : rows) {
    EXPECT_EQ(change(row.wanted).status, row.status)
        << row.wanted.joining << "|" << row.wanted.leaving << "|" << row.wanted.new_members;
  }
}

TEST(server_list, addresses_that_identify_no_machine_may_be_shared_only_under_the_newer_rule) {
  const auto is_valid = [](const std::string& peer, const std::string& client, AddressRule rule) {
    const std::string members = "server.1=" + (peer.empty() ? "a" : peer) + ":2888:3888;" + client + ":2181," +
                                "server.2=" + (peer.empty() ? "b" : peer) + ":2888:3888;" + client + ":2181";
    const wire::ReconfigRequest request{.joining = null_bytes, .leaving = null_bytes, .new_members = members};
    return reconfigure(node::parse_servers(three), request, 2, rule).status == tree::Status::ok;
  };
  for (const char* host : {"127.0.0.1", "127.0.1.1", "localhost", "LocalHost.", "localhost.localdomain", "[::1]",
                           "[0:0:0:0:0:0:0:1]", "[::ffff:127.0.0.1]", "[0:0:0:0:0:0:0:0]", "[::0]"}) {
    EXPECT_FALSE(is_valid("", host, AddressRule::strict)) << host;
    EXPECT_TRUE(is_valid("", host, AddressRule::machine_only)) << host;
  }
  for (const char* host : {"10.0.0.1", "128.0.0.1", "127.example.com", "localhost.example.com", "[::2]"}) {
    EXPECT_FALSE(is_valid("", host, AddressRule::machine_only)) << host;
  }
  EXPECT_FALSE(is_valid("0.0.0.0", "0.0.0.0", AddressRule::strict));
  EXPECT_TRUE(is_valid("0.0.0.0", "0.0.0.0", AddressRule::machine_only));
  EXPECT_FALSE(is_valid("127.0.0.1", "0.0.0.0", AddressRule::machine_only));
}

TEST(server_list, a_member_has_a_number_that_fits_into_a_byte) {
  EXPECT_TRUE(has_possible_ids(node::parse_servers("server.1=a:1:2;1\nserver.254=b:1:2;1"), false));
  EXPECT_FALSE(has_possible_ids(node::parse_servers("server.0=a:1:2;1"), false));
  EXPECT_FALSE(has_possible_ids(node::parse_servers("server.255=a:1:2;1"), false));
  EXPECT_TRUE(has_possible_ids(node::parse_servers("server.0=a:1:2;1\nserver.9223372036854775807=b:1:2;1"), true));
  EXPECT_FALSE(has_possible_ids(node::parse_servers("server.9223372036854775808=a:1:2;1"), true));
}

}  // namespace
}  // namespace quorate::replica
