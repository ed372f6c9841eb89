// Both ends of a socket pair in one thread, with pre-shared keys. test/security/tls.py covers certificates.

#include "support/net/tls/session.hpp"

#include <array>
#include <gtest/gtest.h>
#include <string>
#include <sys/socket.h>
#include <vector>

namespace quorate::net::tls {
namespace {

ContextPtr context_with(const std::vector<std::string>& secrets) {
  Options options;
  for (const std::string& secret : secrets) {
    options.pre_shared_keys.push_back(derive_pre_shared_key(secret));
  }
  return Context::create(options).value();
}

struct Ends {
  Stream client;
  Stream server;

  Ends() {
    std::array<int, 2> sockets{};
    EXPECT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets.data()), 0);
    client = Stream(Descriptor(sockets[0]));
    server = Stream(Descriptor(sockets[1]));
  }

  bool shake_hands(const ContextPtr& of_client = context_with({"a"}),
                   const ContextPtr& of_server = context_with({"a"})) {
    connect(client, of_client, "localhost", true);
    accept(server, of_server);
    for (int round = 0; round < 5; ++round) {
      const bool is_client_done = handshake(client).value_or(false);
      if (handshake(server).value_or(false) && is_client_done) {
        return true;
      }
    }
    return false;
  }
};

// Reads as an event loop does, until the stream would block or has ended.
Transfer read_until_blocked(Stream& stream, std::size_t block_bytes, std::string& into) {
  std::string block(block_bytes, '\0');
  for (;;) {
    const Transfer got = stream.read(block);
    into.append(block, 0, got.bytes);
    if (got.blocked || got.ended) {
      return got;
    }
  }
}

TEST(tls, the_first_key_is_offered_and_any_is_taken) {
  Ends ends;
  ASSERT_TRUE(ends.shake_hands(context_with({"new", "other"}), context_with({"old", "new"})));
  for (const Stream* stream : {&ends.client, &ends.server}) {
    EXPECT_EQ(established(*stream).pre_shared_key, derive_pre_shared_key("new").identity);
    EXPECT_EQ(established(*stream).protocol, "TLSv1.3");
    EXPECT_FALSE(established(*stream).subject);
  }
}

TEST(tls, another_key_or_none_is_refused) {
  EXPECT_FALSE(Ends().shake_hands(context_with({"b"})));
  EXPECT_FALSE(Ends().shake_hands(context_with({})));
  Options forged;
  forged.pre_shared_keys = {{.identity = derive_pre_shared_key("a").identity, .key = std::string(32, 'x')}};
  Ends ends;
  EXPECT_FALSE(ends.shake_hands(Context::create(forged).value()));
  EXPECT_NE(failure_of(ends.server), "");
}

TEST(tls, the_first_byte_tells_tls_from_plaintext) {
  Ends ends;
  EXPECT_EQ(detect(ends.server), Opening::nothing_yet);
  (void)ends.server.send("ruok");
  EXPECT_EQ(detect(ends.client), Opening::plaintext);
  Ends secure;
  connect(secure.client, context_with({"a"}), "localhost", true);
  EXPECT_FALSE(handshake(secure.client).value());
  EXPECT_EQ(detect(secure.server), Opening::tls);
  Ends closed;
  closed.client.close();
  EXPECT_EQ(detect(closed.server), Opening::ended);
}

TEST(tls, whatever_send_has_taken_arrives_without_another_call) {
  std::string data(600'000, '\0');
  for (std::size_t at = 0; at < data.size(); ++at) {
    data[at] = static_cast<char>(at % 251);
  }
  for (const std::size_t block_bytes : {100U, 16'384U, 200'000U}) {
    Ends ends;
    ASSERT_TRUE(ends.shake_hands());
    const int buffer_bytes = static_cast<int>(block_bytes);
    ASSERT_EQ(::setsockopt(ends.client.number(), SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof(buffer_bytes)), 0);
    std::string received;
    std::size_t sent = 0;
    for (int round = 0; round < 1000 && sent < data.size(); ++round) {
      const ByteView rest = ByteView(data).substr(sent);
      const Transfer done = ends.client.send(rest);
      sent += done.bytes;
      EXPECT_EQ(done.blocked, sent < data.size());
      EXPECT_LE(ends.client.unacknowledged(), sent);
      EXPECT_FALSE(read_until_blocked(ends.server, block_bytes, received).ended);
    }
    EXPECT_TRUE(received == data) << block_bytes;
    EXPECT_EQ(ends.client.unacknowledged(), 0U);
  }
}

TEST(tls, the_end_comes_after_the_last_bytes_and_the_other_direction_stays_open) {
  Ends ends;
  ASSERT_TRUE(ends.shake_hands());
  (void)ends.client.send("ruok");
  ends.client.finish();
  std::string received;
  const Transfer end = read_until_blocked(ends.server, 100, received);
  EXPECT_TRUE(end.ended && !end.broken);
  EXPECT_EQ(ends.server.send("imok").bytes, 4U);
  (void)read_until_blocked(ends.client, 100, received);
  EXPECT_EQ(received, "ruokimok");
}

TEST(tls, a_forged_record_breaks_the_stream) {
  Ends ends;
  ASSERT_TRUE(ends.shake_hands());
  (void)send_socket(ends.client.number(), std::string("\x17\x03\x03\x00\x20", 5) + std::string(32, 'x'));
  std::string received;
  EXPECT_TRUE(read_until_blocked(ends.server, 100, received).broken);
  EXPECT_EQ(received, "");
  EXPECT_NE(failure_of(ends.server), "");
}

}  // namespace
}  // namespace quorate::net::tls
