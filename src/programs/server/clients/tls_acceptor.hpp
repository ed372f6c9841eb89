#pragma once

// Accepts clients on the secure port, and passes them to a pool of threads for their TLS handshakes: a handshake costs
// as much as thousands of reads, and neither a slow one nor a flood of them may delay a loop (S-207). A loop gets a
// connection only when it is established.

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "programs/server/clients/handshake_worker.hpp"
#include "support/net/listener.hpp"

namespace quorate::server {

// The TLS context and listeners that the server prepares at startup.
struct SecurePort {
  std::unique_ptr<ReloadingContext> context;  // Null if TLS for clients is off.
  std::vector<net::Listener> listeners;       // Empty if only the unified port takes TLS.
};

// The size of the pool: half of the cores, from 1 to 16.
[[nodiscard]] std::size_t handshake_threads(const Config& config);

class TlsAcceptor {
 public:
  // config.client_tls must be set. `let_in` is called on a thread of the pool, with clients that `limits` has counted.
  TlsAcceptor(const Config& config, SecurePort port, ClientLimits& limits, std::function<void(NewClient&&)> let_in);
  ~TlsAcceptor();

  void start();
  // Takes a client of the unified port. It is passed to `let_in` after its first plaintext byte or its handshake. Any
  // thread.
  void take_undecided(NewClient&& client) { next_worker().take(std::move(client), true); }

  // Replaces the current listeners. Any thread.
  void replace_listeners(std::vector<net::Listener> listeners) { new_listeners_.post(std::move(listeners)); }

  // Counts a client that is served without TLS. Any thread.
  void note_plaintext(const NewClient& client);

  // The context of the next handshake. Any thread.
  [[nodiscard]] net::tls::ContextPtr context() const { return shared_.context->current(); }
  [[nodiscard]] const HandshakeFigures& figures() const { return shared_.figures; }

 private:
  void run();
  void take_new_listeners();
  HandshakeWorker& next_worker() { return *workers_[accepted_++ % workers_.size()]; }

  HandshakeWorker::Shared shared_;
  std::vector<std::unique_ptr<HandshakeWorker>> workers_;
  std::atomic<std::size_t> accepted_{0};
  net::Poller poller_;
  ClientDoor door_;
  net::Mailbox<std::vector<net::Listener>> new_listeners_;
  std::atomic<bool> is_stopping_{false};
  std::thread thread_;
};

}  // namespace quorate::server
