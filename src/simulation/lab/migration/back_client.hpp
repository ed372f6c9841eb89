#pragma once

// A client of the simulated way back. Like the real ones, it adopts the password of each connect reply, and moves to
// another server when its own is silent. It has one request open at a time: a ping, or the create of a new znode.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "simulation/lab/migration/back_member.hpp"

namespace quorate::lab::migration {

class BackClient {
 public:
  BackClient(std::size_t number, bool writes) : number_(number), writes_(writes) {}

  [[nodiscard]] bool needs_server() const { return socket_ == nullptr; }
  void connect(std::shared_ptr<ClientSocket> socket, Time now);
  // Reads a reply, if there is one, and sends the next request. With `loses_password`, the connection breaks before the
  // reply to a resume is read. Unless `may_write`, the request is a ping.
  void turn(Time now, bool loses_password, bool may_write);

  std::int64_t session = 0;
  std::string password = std::string(limits::password_bytes, '\0');
  std::int64_t last_zxid = 0;
  bool has_expired = false;
  std::vector<std::string> acknowledged;  // The paths of its creates that have succeeded.
  Time answered = 0;                      // When it last had a reply to a request.

 private:
  void send(const std::string& body, Time now);
  void send_request(Time now, bool is_write);
  void disconnect();

  const std::size_t number_;
  const bool writes_;
  std::shared_ptr<ClientSocket> socket_;
  bool is_connected_ = false;
  Time sent_ = 0;
  std::int32_t xid_ = 0;
  std::string path_;  // The path of the open create; empty if a ping is open.
};

}  // namespace quorate::lab::migration
