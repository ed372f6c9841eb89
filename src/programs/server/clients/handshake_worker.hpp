#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <thread>

#include "programs/server/clients/client_door.hpp"
#include "programs/server/config/config.hpp"
#include "programs/server/tls/reloading_context.hpp"
#include "support/net/mailbox.hpp"
#include "support/net/poller.hpp"
#include "support/net/tls/handshake_limit.hpp"

namespace quorate::server {

// Any thread may read these.
struct HandshakeFigures {
  std::atomic<std::uint64_t> outstanding{0};
  std::atomic<std::uint64_t> failed{0};
  std::atomic<std::uint64_t> over_limit{0};  // Closed by the limit on concurrent handshakes.
  std::atomic<std::uint64_t> refused{0};     // Closed by a connection limit.
  std::atomic<std::uint64_t> plaintext_remote{0};
  std::atomic<std::uint64_t> plaintext_local{0};
};

// Carries out the TLS handshakes of the clients that it is given, on a thread of its own.
class HandshakeWorker {
 public:
  // State that all workers of a server share.
  struct Shared {
    std::shared_ptr<const ClientTlsConfig> config;
    std::int32_t timeout_ms = 0;
    std::unique_ptr<ReloadingContext> context;
    ClientLimits& limits;
    std::function<void(NewClient&&)> let_in;  // It is called on a worker's thread.
    net::tls::HandshakeLimit limit{25};
    HandshakeFigures figures{};
  };

  explicit HandshakeWorker(Shared& shared);
  ~HandshakeWorker();

  void start();
  // Set `may_be_plaintext` for a client of the unified port, whose first byte shows whether it uses TLS. Any thread.
  void take(NewClient&& client, bool may_be_plaintext) {
    arrivals_.post(Pending{.client = std::move(client), .may_be_plaintext = may_be_plaintext});
  }

 private:
  struct Pending {
    NewClient client;
    bool may_be_plaintext = false;
    MonoTime began{};
    net::tls::HandshakeLimit::Ticket ticket{};
  };
  using Position = std::map<std::uint64_t, Pending>::iterator;

  void run();
  void add(NewClient&& client, bool may_be_plaintext);
  void proceed(Position position);
  [[nodiscard]] bool begin_handshake(Position position);
  void finish_handshake(Position position);
  void put_off(Position position);
  void resume_waiting_ones();
  void end_late_ones();
  void hand_over(Position position);
  void fail(Position position, const std::string& reason);
  void close(Position position, const std::string& reason);
  NewClient remove(Position position);

  Shared& shared_;
  net::Poller poller_;
  net::Mailbox<Pending> arrivals_;
  std::map<std::uint64_t, Pending> pending_;  // Keyed by serial number, so the oldest comes first.
  std::uint64_t serial_ = 0;
  std::set<std::uint64_t> waiting_;  // The keys of the handshakes that the rate limit has postponed until next_turn_.
  MonoTime next_turn_{};
  host::LineLimit lines_;
  host::LineLimit delay_lines_;
  MonoTime now_{};
  std::atomic<bool> is_stopping_{false};
  std::thread thread_;
};

}  // namespace quorate::server
