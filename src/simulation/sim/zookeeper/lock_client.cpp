#include "simulation/sim/zookeeper/lock_client.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::sim {

void LockClient::step(Prng& prng) {
  constexpr std::int64_t silence_us = 2'000'000;
  constexpr std::int32_t auth_xid = -4;
  constexpr const char* lock_path = "/fenced-lock";
  if (connection_ == ConnectionId{}) {
    server_ = servers_[prng.below(servers_.size())];
    connection_ = server_->connect(*this);
    xid_ = 0;
    // Send 0 as the last seen zxid, so that the server cannot reject the client for being ahead. This tests that
    // session expiry alone keeps a former lock holder out.
    send(connect_frame(timeout_ms, credentials_, Zxid{}) +
         request_frame(auth_xid, wire::Opcode::auth, auth_body("digest", operator_secret)));
  } else if (!is_waiting_) {
    ++xid_;
    send(grant_ != 0
             ? request_frame(xid_, wire::Opcode::set_data, set_data_body(lock_path, "", -1))
             : request_frame(xid_, wire::Opcode::create, create_body(lock_path, "", tree::CreateMode::ephemeral)));
  } else if (elapsed_us(asked_, around_.scheduler.now()) > silence_us) {
    server_->hang_up(connection_);
    hung_up(connection_);
  }
}

void LockClient::send(std::string frame) {
  is_waiting_ = true;
  asked_ = around_.scheduler.now();
  when_asked_ = resource_;
  server_->send(connection_, std::move(frame));
}

void LockClient::hung_up(ConnectionId connection) {
  if (connection != connection_) {
    return;
  }
  connection_ = ConnectionId{};
  received_.clear();
  if (grant_ == 0) {
    // The client may have created the lock's znode without learning of it. Abandoning the session makes that znode
    // expire.
    credentials_ = {};
  }
}

void LockClient::receive(ConnectionId connection, ByteView bytes) {
  if (connection != connection_) {
    return;
  }
  received_.append(bytes);
  for (;;) {
    wire::Reader reader(received_);
    const ByteView frame = reader.read_buffer();
    if (!reader.ok()) {
      return;
    }
    if (xid_ == 0) {
      take_session(frame);
    } else {
      take_reply(frame);
    }
    received_.erase(0, received_.size() - reader.remaining());
  }
}

void LockClient::take_session(ByteView frame) {
  wire::Reader reader(frame);
  reader.read_int();
  xid_ = 1;
  if (reader.read_int() <= 0) {
    resource_.expired_holders += std::exchange(grant_, 0) != 0 ? 1U : 0U;
    credentials_ = {};
    return;
  }
  if (around_.judges.checks("R-424") && std::exchange(cluster_, server_->cluster().id) != server_->cluster().id &&
      credentials_.session != SessionId{}) {
    around_.judges.violate("R-424", fmt::format("session {:x} outlives an accepted loss", raw(credentials_.session)));
  }
  credentials_.session = static_cast<SessionId>(reader.read_long());
  credentials_.password = reader.read_buffer();
  is_waiting_ = false;
}

void LockClient::take_reply(ByteView frame) {
  wire::Reader reader(frame);
  if (reader.read_int() != xid_) {
    return;
  }
  is_waiting_ = false;
  const std::int64_t zxid = reader.read_long();
  const auto status = static_cast<tree::Status>(reader.read_int());
  if (grant_ != 0 && around_.judges.checks("R-424") &&
      (status == tree::Status::no_node || (status == tree::Status::ok && when_asked_.grants > grant_))) {
    around_.judges.violate(
        "R-424", fmt::format("session {:x} is still alive, but has lost its lock", raw(credentials_.session)));
  }
  if (status != tree::Status::ok) {
    return;
  }
  if (around_.judges.checks("R-424") && zxid <= when_asked_.highest_zxid) {
    around_.judges.violate(
        "R-424", fmt::format("a fencing token decreases: zxid {:#x} follows {:#x}", zxid, when_asked_.highest_zxid));
  }
  resource_.highest_zxid = std::max(resource_.highest_zxid, zxid);
  ++resource_.writes;
  if (grant_ == 0) {
    grant_ = ++resource_.grants;
  }
}

}  // namespace quorate::sim
