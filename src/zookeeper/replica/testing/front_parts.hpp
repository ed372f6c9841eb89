#pragma once

// A test fixture with the helper classes of a Front, wired to an empty tree, so that each can be tested on its own.

#include <cstdint>
#include <string>
#include <vector>

#include "zookeeper/replica/front/requests/read_executor.hpp"
#include "zookeeper/replica/front/requests/reply_delivery.hpp"
#include "zookeeper/replica/front/requests/request_reader.hpp"
#include "zookeeper/replica/front/requests/write_submitter.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::replica::testing {

struct FrontParts {
  // A connection that serves the session with this id. It is in none of the table's queues.
  Connection& client(std::int64_t session = 1) {
    Connection& connection = handshake.accept("10.0.0.1", 5000, clock.now());
    connection.phase = Phase::serving;
    connection.session.id = SessionId{session};
    connection.session.timeout_ms = 10000;
    table.bind_session(connection);
    return connection;
  }
  void pass_ms(std::int64_t ms) { clock.advance(after_ms(clock.now(), ms)); }

  // The headers of the frames in the connection's output.
  static std::vector<wire::ReplyHeader> sent(const Connection& connection) {
    std::vector<wire::ReplyHeader> headers;
    for (ByteView rest = connection.output.view(); !rest.empty();) {
      wire::Reader frame(rest);
      rest.remove_prefix(sizeof(std::int32_t) + static_cast<std::size_t>(frame.read_int()));
      headers.push_back({.xid = frame.read_int(),
                         .zxid = Zxid{frame.read_long()},
                         .status = static_cast<tree::Status>(frame.read_int())});
    }
    return headers;
  }

  FrontConfig config;  // Tests may change this after construction, because most settings are read on each use.
  FrontStats stats;
  FrontClock clock;
  tree::Tree znodes{1};
  Prng prng{1};
  std::vector<Submission> submissions;
  ConnectionTable table{clock};
  FlowControl flow{config, stats, table};
  ConnectionCloser closer{config, stats, clock, table, flow, submissions};
  ReplyWriter replies{config, stats, clock, table, flow, closer};
  RequestReader reader{config, stats, clock, table, flow, replies};
  RequestDecoder decoder{config, znodes};
  ReadExecutor reads{config, stats, znodes, decoder, closer, 1};
  WriteSubmitter writes{config, clock, reads.view(), flow, decoder, submissions};
  ReadBarriers barriers{config, clock, table, closer};
  Authenticator authenticator{config, stats, clock, znodes, reads.watches(), table, closer, replies};
  SessionHandshake handshake{config,  stats,    clock,         znodes,      table, closer,
                             replies, barriers, authenticator, submissions, prng};
  ReplyDelivery delivery{config, znodes, table, flow, closer, replies, barriers, handshake, reads.watches()};
};

}  // namespace quorate::replica::testing
