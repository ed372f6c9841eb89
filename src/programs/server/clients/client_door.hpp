#pragma once

// Accepts client connections, rejects those that exceed a connection limit, and passes the others on.

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "programs/server/clients/client_limits.hpp"
#include "programs/server/clients/client_port.hpp"
#include "replicated_log/host/common/line_limit.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "support/net/listener.hpp"
#include "support/net/poller.hpp"

namespace quorate::server {

class ClientDoor {
 public:
  // `let_in` receives each accepted client after ClientLimits::enter() has counted it.
  ClientDoor(net::Poller& poller, ClientLimits& limits, std::vector<net::Listener> listeners, bool keep_alive,
             std::function<void(NewClient&&)> let_in);

  // Starts accepting clients. Until then, they wait in the kernel's listen queue.
  void open();
  void close() { listeners_.clear(); }
  // Listens on another port at the same addresses. Existing connections stay open. On failure, nothing changes.
  Result<void> move(std::uint16_t port, int backlog);
  // Replaces the current listeners. Returns false, and changes nothing, if the new ones cannot be added to the poller.
  [[nodiscard]] bool replace(std::vector<net::Listener> listeners);
  // Handles a poller event for a listener.
  void on_ready(const net::Ready& ready, MonoTime now);
  // Resumes accepting after a pause. Call it periodically.
  void tick();

  [[nodiscard]] std::uint64_t refused() const { return refused_; }  // Counts the refusals for all limits.
  [[nodiscard]] const std::vector<net::Listener>& listeners() const { return listeners_; }

 private:
  [[nodiscard]] bool watch(const std::vector<net::Listener>& listeners);
  void pause();
  void report_clients(net::Interest interest);
  void admit(net::Listener::Accepted&& accepted, MonoTime now);
  void note_refusal(const std::string& host, const char* why, MonoTime now);

  net::Poller& poller_;
  ClientLimits& limits_;
  std::vector<net::Listener> listeners_;
  const bool keep_alive_;
  std::function<void(NewClient&&)> let_in_;
  bool paused_ = false;  // The poller does not report waiting clients again until the next tick.
  std::uint64_t refused_ = 0;
  host::LineLimit refusal_lines_;
};

}  // namespace quorate::server
