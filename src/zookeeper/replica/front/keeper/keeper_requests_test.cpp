// ClickHouse Keeper's extensions as clients see them, byte for byte (spec/keeper-extensions.md).

#include <gtest/gtest.h>
#include <string>
#include <utility>
#include <vector>

#include "zookeeper/replica/common/audit.hpp"
#include "zookeeper/replica/testing/cluster.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;
using Names = std::vector<std::string>;

ServerOptions keeper_options() {
  ServerOptions options;
  options.front.keeper_extensions = true;
  options.front.sizes.multi_read_bytes_max = 8U << 20;
  options.front.sizes.keeper_reply_bytes_max = 64U << 20;
  return options;
}

std::string element_header(std::int32_t type, std::int32_t error) {
  return Body().number(type).flag(false).number(error).bytes;
}
std::string elements_end() {
  return Body().number(-1).flag(true).number(-1).bytes;
}
std::string elements(const std::vector<std::pair<Opcode, std::string>>& operations) {
  std::string bytes;
  for (const auto& [opcode, body] : operations) {
    bytes.append(element_header(std::to_underlying(opcode), -1)).append(body);
  }
  return bytes + elements_end();
}
std::string filtered_body(std::string_view path, char filter, bool watch = false) {
  return watch_body(path, watch) + filter;
}
std::string path_and(std::string_view path, std::int32_t number) {
  return Body().text(path).number(number).bytes;
}
Names names_in(const Reply& reply) {
  wire::Reader reader(reply.body);
  Names names;
  for (std::int32_t count = reader.read_int(); count > 0; --count) {
    names.emplace_back(reader.read_string());
  }
  return names;
}
std::string data_at(Client& client, std::string_view path) {
  const Reply reply = client.call(Opcode::get_data, watch_body(path));
  return reply.error == 0 ? std::string(wire::Reader(reply.body).read_buffer()) : std::to_string(reply.error);
}

class KeeperRequests : public ::testing::Test {
 protected:
  std::string stat_at(std::string_view path) { return client.call(Opcode::exists, watch_body(path)).body; }
  void create_unreadable(std::string_view path) {
    const std::string body =
        Body().text(path).buffer("").number(1).number(30).text("world").text("anyone").number(0).bytes;
    ASSERT_EQ(client.call(Opcode::create, body).error, 0);
  }

  Server server{keeper_options()};
  Client client = Client::with_session(server);
};

TEST(KeeperSetting, off_means_zookeepers_protocol) {  // KE-603
  ServerOptions options = keeper_options();
  options.front.keeper_extensions = false;
  Server server(options);
  Client client = Client::with_session(server);
  EXPECT_EQ(data_at(client, "/keeper/feature_flags"), "-101");
  EXPECT_EQ(names_in(client.call(Opcode::get_children, watch_body("/"))), Names{"zookeeper"});
  EXPECT_EQ(client.call(Opcode::multi, elements({{Opcode::try_remove, delete_body("/a")}})).error, -5);
  EXPECT_EQ(client.call(Opcode::multi_read, elements({{Opcode::exists, watch_body("/")}})).error, -5);
  EXPECT_EQ(client.create("/keeper").error, 0);
  for (const wire::OpcodeInfo& info : wire::keeper_opcode_table()) {
    Client other = Client::with_session(server);
    EXPECT_EQ(other.call(info.opcode, create_body("/a")).error, -6) << info.name;
    EXPECT_TRUE(other.is_closed());
  }
}

TEST(KeeperSetting, writes_are_announced_and_accepted) {  // KE-202, KE-601
  Server server(keeper_options());
  Client client = Client::with_session(server);
  EXPECT_EQ(data_at(client, "/keeper/feature_flags"), "\xff\xf4");
  EXPECT_EQ(client.call(Opcode::create_if_not_exists, create_body("/a")).body, Body().text("/a").bytes);
}

TEST(KeeperSetting, a_member_without_it_applies_the_writes_of_the_others) {  // KE-602
  Cluster cluster(3, keeper_options());
  cluster.kill(3);
  cluster.machine(3).options.front.keeper_extensions = false;
  cluster.restart(3);
  cluster.settle();
  Client client = Client::with_session(cluster.server(1));
  client.call(Opcode::multi, elements({{Opcode::create_if_not_exists, create_body("/a")},
                                       {Opcode::create_if_not_exists, create_body("/a/b")},
                                       {Opcode::create_if_not_exists, create_body("/a/b/c")}}));
  EXPECT_EQ(client.call(Opcode::remove_recursive, path_and("/a/b", 2)).error, 0);
  cluster.run_ms(500);
  cluster.expect_equal_states();
  EXPECT_EQ(cluster.replica(3).tree().count_descendants("/a"), 0);
  Client other = Client::with_session(cluster.server(3));
  EXPECT_EQ(data_at(other, "/keeper/feature_flags"), "-101");
}

TEST(KeeperSetting, the_zone_and_ttls_are_announced_where_they_are_configured) {  // KE-201, KE-202
  ServerOptions options = keeper_options();
  options.front.keeper_zone = "north";
  options.switches.extended_types = true;
  Server server(options);
  Client client = Client::with_session(server);
  EXPECT_EQ(data_at(client, "/keeper/availability_zone"), "north");
  EXPECT_EQ(data_at(client, "/keeper/feature_flags"), "\xff\xfc");
}

TEST_F(KeeperRequests, discovery_znodes_are_listed_and_read_but_not_stored) {  // KE-201, KE-203
  EXPECT_EQ(names_in(client.call(Opcode::get_children2, watch_body("/"))), (Names{"zookeeper", "keeper"}));
  EXPECT_EQ(names_in(client.call(Opcode::get_children, watch_body("/keeper"))),
            (Names{"api_version", "config", "feature_flags", "max_request_size"}));
  EXPECT_EQ(data_at(client, "/keeper/api_version"), "2");
  EXPECT_EQ(data_at(client, "/keeper/max_request_size"), "67108864");
  for (const char* absent : {"/keeper/availability_zone", "/keeper/", "/keeper/config/x", "/keepers"}) {
    EXPECT_EQ(data_at(client, absent), "-101") << absent;
  }
  EXPECT_EQ(client.call(Opcode::get_all_children_number, Body().text("/").bytes).body, Body().number(8).bytes);
  EXPECT_EQ(client.call(Opcode::get_acl, Body().text("/keeper").bytes).body,
            Body().number(1).number(1).text("world").text("anyone").bytes + stat_at("/keeper"));
  EXPECT_FALSE(server.replica.tree().find("/keeper"));
}

TEST_F(KeeperRequests, discovery_znodes_exist_behind_a_write_and_for_set_watches) {  // KE-203
  client.post(Opcode::create, create_body("/a"));
  client.post(Opcode::exists, watch_body("/keeper"));
  client.post(Opcode::set_watches, Body().wide(1).list({"/keeper/api_version"}).list({}).list({"/keeper"}).bytes);
  server.run();
  const std::vector<Reply> replies = client.take_all();
  ASSERT_EQ(replies.size(), 3U) << "no event says that they were deleted";
  EXPECT_EQ(replies[1].error, 0);
}

TEST_F(KeeperRequests, writes_to_discovery_znodes_are_refused_without_an_entry) {  // KE-204
  const Index before = server.replica.applied();
  EXPECT_EQ(client.create("/keeper").error, -8);
  EXPECT_EQ(client.call(Opcode::set_data, set_body("/keeper/api_version", "3")).error, -8);
  EXPECT_EQ(client.call(Opcode::remove_recursive, path_and("/keeper", 9)).error, -8);
  EXPECT_EQ(client.call(Opcode::check, path_and("/keeper", -1)).error, -8);
  const Reply multi = client.call(Opcode::multi, elements({{Opcode::create, create_body("/a")},
                                                           {Opcode::create, create_body("/keeper/a")},
                                                           {Opcode::create, create_body("/b")}}));
  const auto failed = [](std::int32_t error) { return element_header(-1, error) + Body().number(error).bytes; };
  EXPECT_EQ(multi.body, failed(0) + failed(-8) + failed(-2) + elements_end());
  EXPECT_EQ(server.replica.applied(), before);
  EXPECT_EQ(client.create("/keeper", "", 2).error, 0) << "/keeper0000000000 is another znode";
}

TEST(KeeperSetting, a_stored_keeper_znode_takes_precedence_until_it_is_deleted) {  // KE-205
  Server before;
  Client::with_session(before).create("/keeper", "mine");
  Server server(before.after_restart(keeper_options()));
  Client client = Client::with_session(server);
  EXPECT_EQ(data_at(client, "/keeper"), "mine");
  EXPECT_EQ(data_at(client, "/keeper/feature_flags"), "-101");
  EXPECT_EQ(names_in(client.call(Opcode::get_children, watch_body("/"))).size(), 2U);
  EXPECT_EQ(client.create("/keeper/child").error, 0);
  EXPECT_EQ(client.call(Opcode::remove_recursive, path_and("/keeper", 2)).error, 0);
  EXPECT_EQ(data_at(client, "/keeper/api_version"), "2");
}

TEST_F(KeeperRequests, lists_are_filtered_and_carry_stats_and_data) {  // KE-301, KE-307
  client.create("/a");
  client.create("/a/e", "1", 1);
  client.create("/a/p", "22");
  EXPECT_EQ(names_in(client.call(Opcode::filtered_list, filtered_body("/a", 0))), (Names{"p", "e"}));
  EXPECT_EQ(client.call(Opcode::filtered_list, filtered_body("/a", 1)).body, Body().list({"p"}).bytes + stat_at("/a"));
  EXPECT_EQ(names_in(client.call(Opcode::filtered_list, filtered_body("/a", 2))), Names{"e"});
  EXPECT_EQ(client.call(Opcode::filtered_list, filtered_body("/a", 3)).error, -5);
  const std::string start = Body().list({"p", "e"}).bytes + stat_at("/a");
  const std::string stats = Body().number(2).bytes + stat_at("/a/p") + stat_at("/a/e");
  const std::string data = Body().list({"22", "1"}).bytes;
  const std::string none = Body().number(0).bytes;
  const auto listed = [&](bool with_stats, bool with_data) {
    return client.call(Opcode::list_with_data, filtered_body("/a", 0) + Body().flag(with_stats).flag(with_data).bytes);
  };
  EXPECT_EQ(listed(true, true).body, start + stats + data);
  EXPECT_EQ(listed(true, false).body, start + stats + none);
  EXPECT_EQ(listed(false, true).body, start + none + data);

  create_unreadable("/a/secret");
  EXPECT_EQ(client.call(Opcode::filtered_list, filtered_body("/a", 0)).error, 0);
  const Reply denied = client.call(Opcode::filtered_list, filtered_body("/a", 2, true));
  EXPECT_EQ(denied.error, -102);
  EXPECT_EQ(denied.body, "");
  EXPECT_EQ(listed(false, true).error, -102);
  client.create("/a/new");
  EXPECT_TRUE(client.events.empty()) << "a failed list sets no watch";
}

TEST_F(KeeperRequests, a_recursive_list_is_breadth_first_limited_and_skips_what_is_unreadable) {  // KE-308
  for (const char* path : {"/a", "/a/b", "/a/b/x", "/a/b/x/y", "/a/c"}) {
    client.create(path);
  }
  create_unreadable("/a/d");
  client.create("/a/d/hidden");
  const auto listed = [&](std::string_view path, std::int32_t limit) {
    return client.call(Opcode::list_recursive, path_and(path, limit));
  };
  EXPECT_EQ(listed("/a", -1).body, Body().list({"/a/b", "/a/c", "/a/b/x", "/a/b/x/y"}).bytes);
  EXPECT_EQ(names_in(listed("/a", 3)), (Names{"/a/b", "/a/c", "/a/b/x"}));
  EXPECT_EQ(names_in(listed("/a", 0)), Names{});
  EXPECT_EQ(names_in(listed("/", 1)).front().rfind('/'), 0U);
  EXPECT_EQ(listed("/a/d", 9).error, -102);
  EXPECT_EQ(listed("/none", 9).error, -101);
}

TEST_F(KeeperRequests, a_multi_answers_each_extension_with_its_own_type) {  // KE-302 to KE-306
  client.create("/a");
  const std::string check_stat = path_and("/a", 0) + stat_at("/a");
  const Reply reply = client.call(Opcode::multi, elements({{Opcode::check_stat, check_stat},
                                                           {Opcode::check_not_exists, path_and("/b", -1)},
                                                           {Opcode::create_if_not_exists, create_body("/a")},
                                                           {Opcode::try_remove, delete_body("/b")},
                                                           {Opcode::remove_recursive, path_and("/a", 1)}}));
  EXPECT_EQ(reply.body, element_header(504, 0) + element_header(501, 0) + element_header(502, 0) +
                            Body().text("/a").bytes + element_header(505, 0) + element_header(503, 0) + elements_end());
  client.create("/a");
  EXPECT_EQ(client.call(Opcode::check_stat, check_stat).error, -103) << "KE-309";
  EXPECT_EQ(client.call(Opcode::check_stat, check_stat.substr(0, check_stat.size() - 1)).error, -5);
  EXPECT_EQ(client.call(Opcode::check, path_and("/a", 0)).error, 0);
}

TEST_F(KeeperRequests, a_multi_read_has_keepers_form_only_for_keepers_clients) {  // KE-402
  const std::string request = elements({{Opcode::get_data, watch_body("/none")}});
  EXPECT_EQ(client.call(Opcode::multi_read, request).body,
            element_header(-1, -101) + Body().number(-101).bytes + elements_end());
  data_at(client, "/keeper/feature_flags");
  EXPECT_EQ(client.call(Opcode::multi_read, request).body, element_header(4, -101) + elements_end());
}

TEST_F(KeeperRequests, a_multi_read_takes_every_read_and_sets_watches) {  // KE-401
  client.create("/a", "v");
  const std::string stat = stat_at("/a");
  const std::string none = Body().number(0).bytes;
  const Reply reply = client.call(Opcode::multi_read, elements({{Opcode::exists, watch_body("/b", true)},
                                                                {Opcode::get_data, watch_body("/a", true)},
                                                                {Opcode::get_children, watch_body("/a")},
                                                                {Opcode::get_children2, watch_body("/a")},
                                                                {Opcode::filtered_list, filtered_body("/a", 1, true)},
                                                                {Opcode::list_recursive, path_and("/a", 5)}}));
  EXPECT_EQ(reply.body, element_header(3, -101) + element_header(4, 0) + Body().text("v").bytes + stat +
                            element_header(8, 0) + none + element_header(12, 0) + none + stat + element_header(500, 0) +
                            none + stat + element_header(507, 0) + none + elements_end());
  client.create("/b");
  client.call(Opcode::set_data, set_body("/a", "w"));
  client.create("/a/c");
  ASSERT_EQ(client.events.size(), 3U);
  EXPECT_EQ(event_of(client.events[0]), std::pair(1, std::string("/b")));
  EXPECT_EQ(event_of(client.events[1]), std::pair(3, std::string("/a")));
  EXPECT_EQ(event_of(client.events[2]), std::pair(4, std::string("/a")));
  EXPECT_EQ(client.call(Opcode::multi_read, elements({{Opcode::get_acl, watch_body("/a")}})).error, -5);
}

TEST_F(KeeperRequests, a_multi_read_is_limited_by_what_it_returns_or_examines) {  // KE-403
  client.create("/large", std::string(1'000'000, 'x'));
  client.create("/a");
  for (int i = 0; i < 200; ++i) {
    client.create("/a/", "", 2);
  }
  const auto error_of = [&](std::size_t count, Opcode opcode, const std::string& body) {
    return client.call(Opcode::multi_read, elements({count, {opcode, body}})).error;
  };
  Client plain = Client::with_session(server);
  plain.post(Opcode::multi_read, elements({9, {Opcode::get_data, watch_body("/large")}}));
  server.run();
  EXPECT_TRUE(plain.is_closed()) << "ZooKeeper's form keeps its limit (S-241)";
  EXPECT_EQ(error_of(9, Opcode::get_data, watch_body("/large", true)), 0);
  EXPECT_EQ(error_of(68, Opcode::get_data, watch_body("/large", true)), -5);
  std::vector<std::pair<Opcode, std::string>> operations(66, {Opcode::get_data, watch_body("/large")});
  operations.resize(1000, {Opcode::filtered_list, filtered_body("/a", 2)});
  EXPECT_EQ(client.call(Opcode::multi_read, elements(operations)).error, -5) << "children that the filter drops count";
}

TEST_F(KeeperRequests, a_refused_multi_has_no_body_for_keepers_clients) {  // KE-501
  data_at(client, "/keeper/feature_flags");
  server.replica.node().disk().set_disk_space(node::DiskSpace::none);
  const Reply reply = client.call(Opcode::multi, elements({{Opcode::create, create_body("/a")}}));
  EXPECT_EQ(reply.error, -1);
  EXPECT_EQ(reply.body, "");
}

TEST(KeeperSetting, create_if_not_exists_counts_against_the_memory_limit_only_if_it_creates) {  // S-206
  ServerOptions options = keeper_options();
  options.tree_bytes_max = 1 << 16;
  Server server(options);
  Client client = Client::with_session(server);
  const std::string data(1 << 17, 'x');
  EXPECT_EQ(client.call(Opcode::create_if_not_exists, create_body("/a", data)).error, -1);
  EXPECT_EQ(client.call(Opcode::create_if_not_exists, create_body("/zookeeper", data)).error, 0);
}

TEST_F(KeeperRequests, large_recursive_deletes_that_fail_are_applied_one_a_call) {
  std::vector<std::pair<Opcode, std::string>> creates = {{Opcode::create, create_body("/a")}};
  for (int child = 0; child < 5000; ++child) {
    creates.emplace_back(Opcode::create, create_body("/a/" + std::to_string(child)));
  }
  ASSERT_EQ(client.call(Opcode::multi, elements(creates)).error, 0);
  const std::string failing =
      elements({{Opcode::remove_recursive, path_and("/a", -1)}, {Opcode::check, path_and("/absent", -1)}});
  for (int count = 0; count < 3; ++count) {
    client.post(Opcode::multi, failing);
  }
  (void)server.front.serve(server.mail, server.now);
  for (const Submission& submission : server.take_writes()) {
    ASSERT_TRUE(server.replica.submit(0, submission));
  }
  server.replica.node().take_output(server.output);
  server.replica.node().persisted(server.output.token.value_or(raft::PersistToken{}));
  for (const bool has_more : {true, true, false}) {
    const Index before = server.replica.applied();
    EXPECT_EQ(server.replica.apply(64), has_more);
    EXPECT_EQ(server.replica.applied(), next(before));
  }
}

TEST(KeeperAudit, names_a_recursive_delete_and_omits_what_changed_nothing) {  // KE-604
  Names lines;
  const AuditSink sink = [&lines](const AuditEvent& event) { lines.push_back(event.operation + " " + event.znode); };
  const std::vector<tree::Operation> operations = {tree::Delete{.path = "/a", .mode = tree::DeleteMode::recursive},
                                                   tree::Delete{.path = "/b", .mode = tree::DeleteMode::if_possible}};
  std::vector<tree::OperationResult> results(2);
  results[1].is_no_op = true;
  audit_write(sink, {}, wire::MultiRequest{.operations = operations, .opcodes = {}}, results);
  EXPECT_EQ(lines, Names{"removeRecursive /a"});
}

}  // namespace
}  // namespace quorate::replica::testing
