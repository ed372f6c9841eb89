#include "simulation/lab/migration/back_client.hpp"

#include <algorithm>
#include <utility>

#include "zookeeper/wire/migration/transaction.hpp"

namespace quorate::lab::migration {

void BackClient::connect(std::shared_ptr<ClientSocket> socket, Time now) {
  socket_ = std::move(socket);
  std::string body;
  wire::Writer writer(body);
  writer.write_int(0);
  writer.write_long(last_zxid);
  writer.write_int(client_timeout_ms);
  writer.write_long(session);
  writer.write_buffer(password);
  send(body, now);
}

void BackClient::send(const std::string& body, Time now) {
  wire::Writer(socket_->to_server).write_buffer(body);
  sent_ = now;
}

void BackClient::send_request(Time now, bool is_write) {
  constexpr std::int32_t ping_xid = -2;
  std::string body;
  wire::Writer writer(body);
  writer.write_int(is_write ? ++xid_ : ping_xid);
  writer.write_int(std::to_underlying(is_write ? wire::Opcode::create : wire::Opcode::ping));
  path_.clear();
  if (is_write) {
    const tree::AclEntry open{.permissions = 31, .identity = {.scheme = "world", .id = "anyone"}};
    path_ = fmt::format("/c{}-{}", number_, xid_);
    writer.write_string(path_);
    writer.write_buffer(empty_bytes);
    wire::write_stored_acl(writer, {&open, 1});
    writer.write_int(0);
  }
  send(body, now);
}

void BackClient::disconnect() {
  std::exchange(socket_, nullptr)->is_closed = true;
  is_connected_ = false;
}

void BackClient::turn(Time now, bool loses_password, bool may_write) {
  if (socket_ == nullptr) {
    return;
  }
  if (socket_->to_client.empty()) {
    if (socket_->is_closed || now > sent_ + ms(300)) {
      disconnect();
    }
    return;
  }
  const std::string frame = std::exchange(socket_->to_client, {});
  wire::Reader reader(wire::Reader(frame).read_buffer());
  (void)reader.read_int();  // The xid, or the version of the protocol.
  if (is_connected_) {
    last_zxid = std::max(last_zxid, reader.read_long());
    if (reader.read_int() == 0) {
      answered = now;
      if (!path_.empty()) {
        acknowledged.push_back(path_);
      }
    }
  } else if (reader.read_int() <= 0) {
    has_expired = true;
  } else if (loses_password && session != 0) {
    disconnect();
    return;
  } else {
    session = reader.read_long();
    password = reader.read_buffer();
    is_connected_ = true;
  }
  send_request(now, writes_ && may_write);
}

}  // namespace quorate::lab::migration
