// The limits on what one client can make a server hold in memory (S-202 to S-204, KE-403, KE-404).

#include "zookeeper/replica/front/common/size_limits.hpp"

#include <gtest/gtest.h>
#include <string>
#include <utility>
#include <vector>

#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {
namespace {

using wire::Opcode;

constexpr std::int32_t ephemeral_flag = 1;

std::string repeated_multi(std::size_t count, Opcode opcode, const std::string& body) {
  std::string bytes;
  for (std::size_t i = 0; i < count; ++i) {
    bytes += Body().number(std::to_underlying(opcode)).flag(false).number(-1).bytes + body;
  }
  return bytes + Body().number(-1).flag(true).number(-1).bytes;
}

// Returns the error code of each operation of a failed multi.
std::vector<std::int32_t> errors_in(const Reply& reply) {
  EXPECT_EQ(reply.error, 0) << "after an error in the header, clients do not read the results";
  std::vector<std::int32_t> errors;
  wire::Reader reader(reply.body);
  while (reader.read_int() == -1 && !reader.read_bool()) {
    errors.push_back(reader.read_int());
    reader.read_int();
  }
  return errors;
}

std::string path_of_100_bytes(int number) {
  return "/" + std::to_string(100 + number) + std::string(96, 'x');
}

ServerOptions with_small_sizes() {
  ServerOptions options;
  options.front.keeper_extensions = true;
  options.front.frame_bytes_max = 1024;
  options.front.pipeline_bytes_max = 1024;
  options.front.sizes = {.list_bytes_max = 1000,
                         .keeper_reply_bytes_max = 100'000,
                         .keeper_request_bytes_max = 10'000,
                         .ephemeral_bytes_max = 500};
  return options;
}

// A multiRead frame of about 9,000 bytes.
std::string oversized_read_frame() {
  return request_frame(1, Opcode::multi_read, repeated_multi(600, Opcode::exists, watch_body("/")));
}

TEST(SizeLimits, follow_the_memory_and_are_shared_among_fronts) {
  const SizeLimits ample = size_limits(std::uint64_t{64} << 30U, 4, 1U << 20);
  EXPECT_EQ(ample.keeper_reply_bytes_max, 256U << 20);
  EXPECT_EQ(ample.multi_read_bytes_max, 64U << 20);
  EXPECT_EQ(ample.ephemeral_bytes_max, 64U << 20);
  const SizeLimits small = size_limits(512U << 20, 2, 1U << 20);
  EXPECT_EQ(small.keeper_reply_bytes_max, 32U << 20);
  EXPECT_EQ(small.keeper_request_bytes_max, 16U << 20);
  EXPECT_EQ(small.list_bytes_max, 128U << 20);
  const SizeLimits large_frames = size_limits(128U << 20, 1, 20U << 20);
  EXPECT_EQ(large_frames.multi_read_bytes_max, 80U << 20);
  EXPECT_EQ(large_frames.keeper_request_bytes_max, 20U << 20);
}

TEST(SizeLimits, a_sessions_ephemerals_are_bounded_exactly_even_in_a_pipeline) {
  Server server(with_small_sizes());
  Client client = Client::with_session(server);
  client.post(Opcode::create, create_body("/absent" + path_of_100_bytes(0), "", ephemeral_flag));
  for (int i = 0; i < 7; ++i) {
    client.post(Opcode::create, create_body(path_of_100_bytes(i), "", ephemeral_flag));
  }
  server.run(10);
  std::vector<std::int32_t> errors;
  for (const Reply& reply : client.take_all()) {
    errors.push_back(reply.error);
  }
  EXPECT_EQ(errors, (std::vector<std::int32_t>{-101, 0, 0, 0, 0, 0, -8, -8}));
  EXPECT_EQ(
      errors_in(client.call(Opcode::multi, repeated_multi(1, Opcode::create, create_body("/e", "", ephemeral_flag)))),
      std::vector{-8});
  EXPECT_EQ(client.create("/persistent").error, 0);
  Client other = Client::with_session(server);
  EXPECT_EQ(other.create("/other", "", ephemeral_flag).error, 0);
  EXPECT_EQ(other.call(Opcode::remove, delete_body(path_of_100_bytes(0))).error, 0);
  EXPECT_EQ(client.create(path_of_100_bytes(8), "", 3).error, -8) << "the sequence number counts";
  EXPECT_EQ(client.create(path_of_100_bytes(8), "", ephemeral_flag).error, 0);
}

TEST(SizeLimits, a_list_beyond_its_limit_is_refused_and_sets_no_watch) {
  Server server(with_small_sizes());
  Client client = Client::with_session(server);
  client.create("/a");
  for (int i = 0; i < 10; ++i) {
    client.create("/a" + path_of_100_bytes(i));
  }
  EXPECT_EQ(client.call(Opcode::get_children, watch_body("/a", true)).error, -5);
  EXPECT_EQ(client.call(Opcode::filtered_list, watch_body("/a", true) + '\0').error, -5);
  client.call(Opcode::remove, delete_body("/a" + path_of_100_bytes(0)));
  EXPECT_EQ(client.call(Opcode::get_children, watch_body("/a")).error, 0);
  EXPECT_TRUE(client.events.empty());
}

TEST(SizeLimits, a_batch_of_reads_beyond_its_limit_costs_the_connection_and_not_the_session) {  // S-241
  for (const bool has_extensions : {false, true}) {
    ServerOptions options;
    options.front.keeper_extensions = has_extensions;
    options.front.sizes.multi_read_bytes_max = 1000;
    Server server(options);
    Client client = Client::with_session(server);
    client.create("/a", std::string(2000, 'x'), ephemeral_flag);
    client.post(Opcode::set_data, set_body("/a", std::string(2000, 'y')));
    client.post(Opcode::multi_read, repeated_multi(2, Opcode::get_data, watch_body("/a")));
    client.post(Opcode::remove, delete_body("/a"));
    server.run();
    EXPECT_EQ(client.take_all().size(), 1U) << "the reply before the batch";
    ASSERT_TRUE(client.is_closed());
    EXPECT_EQ(server.fates[client.connection().slot].reason, CloseReason::batch_too_large);
    Client again(server);
    again.send(connect_frame(10000, client.session.session, client.session.password));
    server.run();
    EXPECT_EQ(again.take_connected().value_or(Connected{}).session, client.session.session);
    EXPECT_GT(again.call(Opcode::multi_read, repeated_multi(1, Opcode::get_data, watch_body("/a"))).body.size(), 2000U);
  }
}

TEST(SizeLimits, a_batch_with_too_many_operations_for_its_credentials_costs_the_connection) {  // S-241
  for (const Opcode opcode : {Opcode::multi, Opcode::multi_read}) {
    Server server;
    Client client = Client::with_session(server);
    for (int user = 0; user < 30; ++user) {
      client.call(Opcode::auth, Body().number(0).text("digest").buffer(std::to_string(user) + ":secret").bytes);
    }
    client.post(opcode, opcode == Opcode::multi ? repeated_multi(20'000, Opcode::check, delete_body("/"))
                                                : repeated_multi(20'000, Opcode::get_data, watch_body("/")));
    server.run();
    ASSERT_TRUE(client.is_closed());
    EXPECT_EQ(server.fates[client.connection().slot].reason, CloseReason::batch_too_large);
  }
}

TEST(SizeLimits, a_multi_names_the_operation_that_exceeds_a_limit) {  // S-241
  ServerOptions options;
  options.front.sizes.ephemeral_bytes_max = 250;
  Server server(options);
  Client client = Client::with_session(server);
  const auto between_two_others = [&client](const std::string& body) {
    const std::string header = Body().number(std::to_underlying(Opcode::create)).flag(false).number(-1).bytes;
    return errors_in(client.call(Opcode::multi, header + create_body(path_of_100_bytes(0), "", ephemeral_flag) +
                                                    header + body +
                                                    repeated_multi(1, Opcode::create, create_body("/last"))));
  };
  Body long_acl;
  long_acl.text("/acl").buffer("").number(300);
  for (int entry = 0; entry < 300; ++entry) {
    long_acl.number(31).text("digest").text(std::to_string(entry) + ":hash");
  }
  EXPECT_EQ(between_two_others(long_acl.number(0).bytes), (std::vector{0, -114, -2}));
  EXPECT_EQ(between_two_others(create_body("/" + std::string(20'000, 'x'))), (std::vector{0, -8, -2}));
  EXPECT_EQ(between_two_others(create_body("/" + std::string(200, 'x'), "", ephemeral_flag)), (std::vector{0, -8, -2}));
  EXPECT_EQ(client.call(Opcode::exists, watch_body(path_of_100_bytes(0))).error, -101);
}

TEST(SizeLimits, only_a_multi_read_with_the_extensions_may_exceed_jute_maxbuffer) {  // KE-404
  const auto is_answered = [](const ServerOptions& options, const std::string& bytes) {
    Server server(options);
    Client client = Client::with_session(server);
    for (const std::size_t piece : {0U, 1U, 2U}) {  // The length arrives before the opcode.
      client.send(piece < 2 ? bytes.substr(piece * 6, 6) : bytes.substr(12));
      server.run();
    }
    const std::vector<Reply> replies = client.take_all();
    EXPECT_EQ(client.is_closed(), replies.empty());
    return replies.size() == 1 && replies[0].error == 0;
  };
  ServerOptions options = with_small_sizes();
  EXPECT_TRUE(is_answered(options, oversized_read_frame()));
  EXPECT_FALSE(is_answered(options, request_frame(1, Opcode::create, create_body("/a", std::string(2000, 'x')))));
  options.front.sizes.keeper_request_bytes_max = 8000;
  EXPECT_FALSE(is_answered(options, oversized_read_frame()));
  options = with_small_sizes();
  options.front.keeper_extensions = false;
  EXPECT_FALSE(is_answered(options, oversized_read_frame()));
}

TEST(SizeLimits, incomplete_oversized_reads_share_a_budget) {  // KE-404
  Server server(with_small_sizes());
  const std::string bytes = oversized_read_frame();
  std::vector<Client> clients;
  for (int i = 0; i < 4; ++i) {
    clients.push_back(Client::with_session(server));
    clients.back().send(bytes.substr(0, 2000));
  }
  const auto read_from = [&] {
    server.run();
    std::string marks;
    for (const Client& client : clients) {
      marks += server.front.wants_input(client.connection()) ? 'y' : 'n';
    }
    return marks;
  };
  EXPECT_EQ(read_from(), "yynn");
  clients[0].send(bytes.substr(2000));
  EXPECT_EQ(read_from(), "yyyn");
  EXPECT_EQ(clients[0].take_all().size(), 1U);
  clients[1].hang_up();
  EXPECT_EQ(read_from(), "ynyy");
}

}  // namespace
}  // namespace quorate::replica::testing
