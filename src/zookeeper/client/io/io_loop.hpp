#pragma once

// The socket driver of a Session: the body of the I/O thread. Other threads reach it through post() and submit().

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include "support/net/descriptor.hpp"
#include "support/net/poller.hpp"
#include "zookeeper/client/io/callback_queue.hpp"
#include "zookeeper/client/io/resolver.hpp"
#include "zookeeper/client/io/sasl_login.hpp"
#include "zookeeper/client/io/transport.hpp"
#include "zookeeper/client/operations.hpp"
#include "zookeeper/client/session.hpp"

namespace quorate::client {

class IoLoop {
 public:
  IoLoop(const zk::Options& options, std::shared_ptr<CallbackQueue> callbacks, std::shared_ptr<TlsConnector> tls);

  // These methods are thread-safe. Tasks and requests are processed in the order in which they were submitted.
  void post(std::move_only_function<void(Session&)> task);
  void submit(Request&& request);
  void stop();
  [[nodiscard]] bool is_own_thread() const { return thread_.load() == std::this_thread::get_id(); }
  [[nodiscard]] const Operations& operations() const { return operations_; }

  // Returns after stop(), when all tasks have run and the session is destroyed.
  void run();
  // Only the I/O thread may call this.
  [[nodiscard]] Session& session() { return *session_; }

  // Counters that zk::Client keeps outside the session, because several threads update them.
  struct Load {
    std::atomic<std::size_t> calls{0};  // Asynchronous calls whose callback has not run yet.
    std::atomic<std::size_t> bytes{0};  // The total size of the unanswered asynchronous requests.
    std::atomic<std::size_t> calls_rejected{0};
    std::atomic<std::size_t> events_dropped{0};
    std::atomic<bool> is_closed{false};
  };
  Load load;

 private:
  using Job = std::variant<Request, std::move_only_function<void(Session&)>>;

  void enqueue(Job&& job);
  void wait();
  bool take_jobs();
  void carry_out_actions();
  void use_addresses(std::optional<Resolver::Addresses> addresses);
  void try_next_address(std::string last_failure);
  void establish();
  void receive();
  void follow_login();
  [[nodiscard]] ByteView output();
  void transmit();
  void close_transport();
  void report_closed(std::string_view reason);

  const Operations operations_;
  std::shared_ptr<CallbackQueue> callbacks_;
  std::shared_ptr<net::Waker> waker_ = std::make_shared<net::Waker>();
  std::atomic<std::thread::id> thread_{};

  std::mutex mutex_;  // Guards the next three members.
  std::vector<Job> inbox_;
  bool is_sleeping_ = false;
  bool is_stopping_ = false;

  std::unique_ptr<Session> session_;
  std::vector<Job> jobs_;
  net::Poller poller_;
  std::vector<net::Ready> ready_;
  net::Descriptor alarm_;
  MonoTime alarm_at_{};
  Resolver resolver_;
  std::vector<char> buffer_;
  std::shared_ptr<TlsConnector> tls_;  // Null for plaintext.

  // The latest connection.
  ConnectionId connection_{};
  std::string host_;
  std::optional<Endpoint> unresolved_;
  std::vector<net::Address> untried_;
  std::unique_ptr<Transport> transport_;
  std::optional<SaslLogin> login_;  // A login in progress. It receives the incoming bytes instead of the session.
  std::optional<ConnectionId> unanswered_login_;  // The latest connection that had to wait for the result of its login.
  bool is_established_ = false;
  bool is_readable_ = false;
  bool is_writable_ = false;
  bool has_hung_up_ = false;
};

}  // namespace quorate::client
