#include "support/net/http/service.hpp"

#include <algorithm>
#include <array>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "support/base/ensure.hpp"
#include "support/net/clock.hpp"
#include "support/net/http/connection.hpp"
#include "support/net/mailbox.hpp"
#include "support/net/poller.hpp"
#include "support/net/rate_limiter.hpp"

namespace quorate::net::http {

namespace {

// Tag 0 is the mailbox, the next ones are ports, and connections follow. An id is never used twice.
constexpr std::uint64_t first_connection_id = 1U << 16;
constexpr std::size_t accepts_a_turn = 8;
constexpr std::int64_t accept_pause_ms = 100;
constexpr std::size_t large_message_bytes = 64U << 10;

}  // namespace

// A rate limit for each client address. A burst may be twice the rate per second.
class AddressRate {
 public:
  AddressRate(std::int64_t per_second, const char* what)
      : tokens_(1'000'000 / per_second, 2 * per_second),
        refusal_("more than " + std::to_string(per_second) + " " + what + " a second") {}

  std::optional<std::string> refusal(const std::string& host, MonoTime now) {
    return tokens_.take_token(host, now) ? std::nullopt : std::optional(refusal_);
  }
  void refund(const std::string& host) { tokens_.return_token(host); }

 private:
  RateLimiter tokens_;
  std::string refusal_;
};

class Service::Engine final : public Connection::Owner {
 public:
  Engine(const Limits& limits, Complaint complaint)
      : limits_(limits),
        complaint_(std::move(complaint)),
        rates_{AddressRate(limits.long_polls_per_second(), "connections"),
               AddressRate(limits.requests_per_second, "requests"),
               AddressRate(limits.long_polls_per_second(), "waiting requests")} {
    ensure(poller_.add(tasks_->waker().number(), Interest::input_level, Tag{0}).has_value(),
           "a new poller can watch the mailbox");
  }

  Result<void> serve(Listener listener, Port port) {
    Result<void> watched = poller_.add(listener.number(), Interest::input_level, Tag{ports_.size() + 1});
    if (watched) {
      ports_.push_back({.listener = std::move(listener), .port = std::move(port)});
    }
    return watched;
  }
  void after(std::int64_t delay_ms, Task task) {
    timers_.emplace(after_ms(monotonic_now(), delay_ms), std::move(task));
  }
  Result<std::uint64_t> watch(int descriptor, std::function<void()> on_ready) {
    if (const Result<void> added = poller_.add(descriptor, Interest::input_or_output, Tag{next_id_}); !added) {
      return std::unexpected(added.error());
    }
    watchers_[next_id_] = std::move(on_ready);
    return next_id_++;
  }
  void unwatch(std::uint64_t id) { watchers_.erase(id); }

  void post(Task task) { tasks_->post(std::move(task)); }
  void stop() {
    post([this] { is_stopped_ = true; });
  }

  void run() {
    std::vector<Ready> reports;
    while (!is_stopped_) {
      poller_.wait(monotonic_now(), next_deadline(), reports);
      now_ = monotonic_now();
      resume_handshakes();
      for (const Ready& report : reports) {
        dispatch(report);
      }
      keep_time();
    }
    connections_.clear();
  }

  [[nodiscard]] const Limits& limits() const { return limits_; }

  std::optional<std::string> refusal(const std::string& peer_host, Connection::Rate rate) override {
    return rates_.at(std::to_underlying(rate)).refusal(peer_host, now_);
  }
  void refund_connection(const std::string& peer_host) override {
    rates_.at(std::to_underlying(Connection::Rate::connections)).refund(peer_host);
  }
  tls::HandshakeLimit& handshake_limit() override { return handshakes_; }
  Responder responder_for(const Connection& connection) override {
    return Responder(deliver_to(connection, &Connection::respond), connection.signals());
  }
  BodySink sink_for(const Connection& connection) override {
    return BodySink(deliver_to(connection, &Connection::add_piece));
  }
  void complain(const std::string& peer_host, std::string_view reason) override {
    if (complaint_) {
      complaint_(peer_host, reason);
    }
  }

 private:
  struct OpenPort {
    Listener listener;
    Port port;
  };

  // Returns a function that any thread may call. It passes its argument to the connection on the service's thread, if
  // the service and the connection still exist.
  template <class Value>
  std::function<void(Value)> deliver_to(const Connection& connection, void (Connection::*take)(Value, MonoTime)) {
    return [this, take, id = connection.id(), tasks = std::weak_ptr(tasks_)](Value value) {
      if (const std::shared_ptr<Mailbox<Task>> alive = tasks.lock()) {
        alive->post([this, take, id, delivered = std::move(value)]() mutable {
          if (const auto found = connections_.find(id); found != connections_.end()) {
            (found->second.*take)(std::move(delivered), now_);
          }
        });
      }
    };
  }

  [[nodiscard]] std::optional<MonoTime> next_deadline() const {
    std::optional<MonoTime> next = timers_.empty() ? std::nullopt : std::optional(timers_.begin()->first);
    for (const auto& [id, connection] : connections_) {
      const MonoTime due = connection.is_waiting() ? next_turn_ : connection.deadline();
      next = std::min(next.value_or(due), due);
    }
    return next;
  }

  void resume_handshakes() {
    if (now_ < next_turn_) {
      return;
    }
    next_turn_ = tls::HandshakeLimit::next_turn(now_);
    for (auto& [id, connection] : connections_) {
      if (connection.is_waiting()) {
        connection.advance(now_);
      }
    }
  }

  void dispatch(const Ready& report) {
    const std::uint64_t id = std::to_underlying(report.tag);
    if (id == 0) {
      std::vector<Task> tasks;
      tasks_->waker().drain();
      tasks_->take_all(tasks);
      for (Task& task : tasks) {
        task();
      }
    } else if (id < first_connection_id) {
      accept(ports_[id - 1], report.tag);
    } else if (const auto found = connections_.find(id); found != connections_.end()) {
      if (report.hangup) {
        found->second.note_hangup();
      }
      found->second.advance(now_);
      if (report.broken) {
        found->second.drop();
      }
    } else if (const auto watcher = watchers_.find(id); watcher != watchers_.end()) {
      const std::function<void()> on_ready = watcher->second;  // The call may erase the original.
      on_ready();
    }
  }

  void accept(OpenPort& open, Tag tag) {
    for (std::size_t count = 0; count < accepts_a_turn; ++count) {
      Listener::Accepted accepted;
      const Listener::Outcome outcome = open.listener.accept(accepted);
      // Pause the listener, or the poller would report it again at once.
      if (outcome == Listener::Outcome::exhausted) {
        const int number = open.listener.number();
        poller_.change(number, Interest::input_edge, tag);
        after(accept_pause_ms, [this, number, tag] { poller_.change(number, Interest::input_level, tag); });
      }
      if (outcome != Listener::Outcome::accepted) {
        return;
      }
      admit(std::move(accepted), open.port);
    }
  }

  void admit(Listener::Accepted&& accepted, const Port& port) {
    const std::string host = accepted.peer.host();
    forget_closed();
    // On a TLS port a connection counts towards the rate only after its handshake, unless it evicts another connection.
    const std::size_t connections_max = limits_.connections_max + limits_.long_polls_max;
    const bool is_counted = !port.tls_context || connections_.size() >= connections_max;
    if (const auto refused = is_counted ? refusal(host, Connection::Rate::connections) : std::nullopt) {
      complain(host, *refused);
      return;
    }
    const std::uint64_t id = next_id_++;
    if (!poller_.add(accepted.stream.number(), Interest::input_or_output, Tag{id})) {
      return;
    }
    if (connections_.size() >= connections_max) {
      // Evict a connection, because refusing the new one would let idle clients lock out a liveness probe.
      const auto least =
          std::ranges::min_element(connections_, {}, [](const auto& each) { return each.second.worth(); });
      least->second.drop("more than " + std::to_string(connections_max) + " connections are open");
      connections_.erase(least);
    }
    connections_.try_emplace(id, id, std::move(accepted.stream), host, port, limits_, *this, now_);
  }

  void forget_closed() {
    std::erase_if(connections_, [](const auto& each) { return each.second.is_closed(); });
  }

  void keep_time() {
    while (!timers_.empty() && timers_.begin()->first <= now_) {
      timers_.extract(timers_.begin()).mapped()();
    }
    for (auto& [id, connection] : connections_) {
      if (!connection.is_closed() && connection.deadline() <= now_) {
        connection.time_out(now_);
      }
    }
    forget_closed();
    bound_memory();
  }

  // While memory is over its limit, closes connections that hold large messages, until only `connections_max` of them
  // remain. The extra slots for long polls must stay cheap.
  void bound_memory() {
    std::size_t bytes = 0;
    std::vector<Connection*> large;
    for (auto& [id, connection] : connections_) {
      bytes += connection.held_bytes();
      if (connection.held_bytes() >= large_message_bytes) {
        large.push_back(&connection);
      }
    }
    while (bytes > limits_.held_bytes_max && large.size() > limits_.connections_max) {
      const auto least = std::ranges::min_element(large, {}, &Connection::worth);
      bytes -= (*least)->held_bytes();
      (*least)->drop("requests and responses take more than " + std::to_string(limits_.held_bytes_max) + " bytes");
      connections_.erase((*least)->id());
      large.erase(least);
    }
  }

  const Limits limits_;
  Complaint complaint_;
  std::array<AddressRate, 3> rates_;  // Indexed by Connection::Rate.
  tls::HandshakeLimit handshakes_{25};
  MonoTime next_turn_{};
  Poller poller_;
  std::shared_ptr<Mailbox<Task>> tasks_ = std::make_shared<Mailbox<Task>>();
  std::multimap<MonoTime, Task> timers_;
  std::deque<OpenPort> ports_;  // A deque, because connections hold references into it.
  std::map<std::uint64_t, Connection> connections_;
  std::map<std::uint64_t, std::function<void()>> watchers_;
  std::uint64_t next_id_ = first_connection_id;
  MonoTime now_{};
  bool is_stopped_ = false;
};

Service::Service(const Limits& limits, Complaint complaint)
    : engine_(std::make_unique<Engine>(limits, std::move(complaint))) {}

Service::~Service() = default;

Result<void> Service::serve(Listener listener, Port port) {
  return engine_->serve(std::move(listener), std::move(port));
}

void Service::after(std::int64_t delay_ms, Task task) {
  engine_->after(delay_ms, std::move(task));
}

Result<std::uint64_t> Service::watch(int descriptor, std::function<void()> on_ready) {
  return engine_->watch(descriptor, std::move(on_ready));
}

void Service::unwatch(std::uint64_t id) {
  engine_->unwatch(id);
}

const Limits& Service::limits() const {
  return engine_->limits();
}

void Service::run() {
  engine_->run();
}

void Service::post(Task task) {
  engine_->post(std::move(task));
}

void Service::stop() {
  engine_->stop();
}

}  // namespace quorate::net::http
