#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include "support/base/result.hpp"
#include "support/net/http/limits.hpp"
#include "support/net/http/port.hpp"
#include "support/net/listener.hpp"

namespace quorate::net::http {

// An HTTP/1.1 server with keep-alive: one event loop for any number of ports. It runs on the thread that calls run(),
// and so do all handlers and tasks. A connection has one request in progress at a time.
class Service {
 public:
  using Task = std::move_only_function<void()>;
  // Called with the reason when a connection is closed because of bad input or a limit.
  using Complaint = std::function<void(std::string_view peer_host, std::string_view reason)>;

  explicit Service(const Limits& limits = {}, Complaint complaint = {});
  ~Service();

  // These two are called before run() or on the service's thread. `listener` must be listening.
  Result<void> serve(Listener listener, Port port);
  void after(std::int64_t delay_ms, Task task);
  // Calls `on_ready` whenever a handler's own socket becomes readable or writable, edge-triggered. Call unwatch() with
  // the result when the socket is closed. Both belong on the service's thread.
  [[nodiscard]] Result<std::uint64_t> watch(int descriptor, std::function<void()> on_ready);
  void unwatch(std::uint64_t id);

  [[nodiscard]] const Limits& limits() const;

  // Returns after stop(), with all connections closed.
  void run();

  // These two may be called from any thread.
  void post(Task task);
  void stop();

 private:
  class Engine;
  std::unique_ptr<Engine> engine_;
};

}  // namespace quorate::net::http
