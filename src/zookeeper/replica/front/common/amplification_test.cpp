// Small requests with large consequences are refused before they are in the log (S-204).

#include "zookeeper/replica/front/common/amplification.hpp"

#include <gtest/gtest.h>
#include <string>
#include <vector>

#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

using tree::Status;
using wire::Opcode;

constexpr CredentialsSize no_credentials{};

Status judge_paths(std::size_t path_bytes, std::string_view path = "/") {
  const std::string long_path = std::string(path) + std::string(path_bytes - path.size(), 'x');
  return judge_amplification(tree::Create{.path = long_path, .data = {}, .acl = {}}, no_credentials);
}

TEST(Amplification, paths_are_bounded) {
  EXPECT_EQ(judge_paths(path_bytes_max), Status::ok);
  EXPECT_EQ(judge_paths(path_bytes_max + 1), Status::bad_arguments);
}

TEST(Amplification, texts_that_are_written_again_and_again_are_bounded) {
  const std::string text(quota_text_bytes_max + 1, 'x');
  EXPECT_EQ(
      judge_amplification(tree::SetData{.path = "/zookeeper/quota/a/zookeeper_stats", .data = text}, no_credentials),
      Status::bad_arguments);
  EXPECT_EQ(judge_amplification(
                tree::SetData{.path = "/zookeeper/quota/a/zookeeper_stats", .data = std::string_view(text).substr(1)},
                no_credentials),
            Status::ok);
  EXPECT_EQ(judge_amplification(tree::SetData{.path = "/a", .data = text}, no_credentials), Status::ok);
}

TEST(Amplification, what_auth_becomes_is_bounded_for_all_of_a_multi) {
  const tree::AclEntry entry{.permissions = 31, .identity = {.scheme = "auth", .id = ""}};
  const tree::Create create{.path = "/a", .data = {}, .acl = {&entry, 1}};
  const std::vector<tree::Operation> operations(3000, tree::Operation(create));
  EXPECT_EQ(
      judge_amplification(wire::MultiRequest{.operations = operations, .opcodes = {}}, {.count = 9, .bytes = 5000}),
      Status::ok);
  EXPECT_EQ(
      judge_amplification(wire::MultiRequest{.operations = operations, .opcodes = {}}, {.count = 9, .bytes = 6000}),
      Status::invalid_acl);
  EXPECT_EQ(judge_amplification(create, {.count = 9, .bytes = 6000}), Status::ok);
}

// Each permission check compares every entry with every credential.
TEST(Amplification, searches_are_bounded) {
  const std::vector<tree::AclEntry> acl(9, {.permissions = 31, .identity = {.scheme = "auth", .id = ""}});
  const tree::SetAcl set{.path = "/a", .acl = acl};
  EXPECT_EQ(judge_amplification(set, {.count = 28, .bytes = 900}), Status::ok);
  EXPECT_EQ(judge_amplification(set, {.count = 29, .bytes = 900}), Status::invalid_acl);
  const std::vector<tree::Operation> checks(50'000, tree::Operation(tree::Check{.path = "/a"}));
  const wire::MultiRequest multi{.operations = checks, .opcodes = {}};
  EXPECT_EQ(judge_amplification(multi, {.count = 10, .bytes = 300}), Status::ok);
  EXPECT_EQ(judge_amplification(multi, {.count = 11, .bytes = 300}), Status::bad_arguments);
}

TEST(Amplification, an_ephemeral_may_have_as_long_a_path_as_other_znodes) {
  const std::string path = "/" + std::string(path_bytes_max, 'x');
  tree::Create create{.path = path, .data = {}, .acl = {}, .mode = tree::CreateMode::ephemeral};
  EXPECT_EQ(judge_amplification(create, no_credentials), Status::bad_arguments);
  create.path.remove_suffix(1);
  EXPECT_EQ(judge_amplification(create, no_credentials), Status::ok);
}

TEST(Amplification, a_large_multi_read_is_refused_only_with_unusually_many_credentials) {
  const std::vector<wire::ReadOperation> reads(300'000);
  const wire::MultiReadRequest multi{.operations = reads};
  EXPECT_EQ(judge_amplification(multi, {.count = 5, .bytes = 300}), Status::ok);
  EXPECT_EQ(judge_amplification(multi, {.count = 6, .bytes = 300}), Status::bad_arguments);
}

TEST(Amplification, clients_get_the_error_in_its_turn) {
  Server server;
  Client client = Client::with_session(server);
  client.create("/a", "1");
  client.create("/zookeeper/quota/a", "");
  const std::string path = "/" + std::string(path_bytes_max, 'x');
  EXPECT_EQ(client.call(Opcode::create, create_body(path, "")).error, -8);
  EXPECT_EQ(client
                .call(Opcode::create,
                      create_body("/zookeeper/quota/a/zookeeper_stats", std::string(quota_text_bytes_max + 1, 'x')))
                .error,
            -8);
  EXPECT_EQ(client.call(Opcode::exists, watch_body("/a")).error, 0);
}

}  // namespace
}  // namespace quorate::replica::testing
