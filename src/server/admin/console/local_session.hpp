#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "base/ids.hpp"
#include "net/blocking_stream.hpp"
#include "server/admin/http/caller.hpp"
#include "server/admin/http/loop_link.hpp"
#include "tree/common/status.hpp"
#include "wire/zookeeper/opcodes.hpp"

namespace quorate::server {

// A ZooKeeper session of this server with itself, over a socket pair and with the caller's identity. The console's
// writes therefore meet the same ACLs, quotas, limits and audit as those of any client. Its calls block, each for at
// most `timeout_ms`, so it belongs on a worker thread.
class LocalSession {
 public:
  static constexpr std::int32_t timeout_ms = 10'000;

  struct Reply {
    tree::Status status = tree::Status::ok;
    std::string body;
  };

  explicit LocalSession(LoopLink& loop) : loop_(loop) {}
  ~LocalSession();
  LocalSession(const LocalSession&) = delete;
  LocalSession& operator=(const LocalSession&) = delete;

  // False: the server gives no session now.
  [[nodiscard]] bool open(const Caller& caller);
  // nullopt: there was no reply, so a write may or may not have happened, and the session is of no further use.
  [[nodiscard]] std::optional<Reply> request(wire::Opcode opcode, ByteView body);
  // The two halves of request(), for several small requests in flight. Replies come in the order of the requests.
  void send(wire::Opcode opcode, ByteView body);
  [[nodiscard]] std::optional<Reply> next_reply();
  // Runs `task` on the main loop and waits for it. After false it may still run, so it must own what it uses.
  [[nodiscard]] bool on_loop(std::function<void(LoopView&)> task);

 private:
  bool send_frame(ByteView frame);
  // Without its length.
  std::optional<std::string> next_frame();
  std::optional<std::string> receive(std::size_t bytes, MonoTime deadline);
  [[nodiscard]] bool is_loop_running() const;

  LoopLink& loop_;
  net::BlockingStream stream_;
  std::int32_t xid_ = 0;
  std::int32_t answered_xid_ = 0;
  bool is_usable_ = false;
};

}  // namespace quorate::server
