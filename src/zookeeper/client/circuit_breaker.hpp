#pragma once

// Decides whether calls are worth sending (HA-05). After enough failures in a row the circuit opens and calls fail at
// once. The session then probes at intervals, and any reply from a server closes the circuit.

#include <cstdint>
#include <quorate/options.hpp>

#include "support/base/ids.hpp"
#include "zookeeper/client/session.hpp"

namespace quorate::client {

class CircuitBreaker {
 public:
  explicit CircuitBreaker(const zk::CircuitBreakerOptions& options) : options_(options) {}

  void on_reply() {
    failures_ = 0;
    state_ = zk::CircuitState::closed;
  }
  void on_failure(MonoTime now) {
    if (is_closed() && options_.failures != 0 && ++failures_ >= options_.failures) {
      ++opens_;
      open(now);
    }
  }
  // Whether the caller has to send a probe now.
  bool begin_probe(MonoTime now) {
    if (now < next_probe()) {
      return false;
    }
    state_ = zk::CircuitState::half_open;
    ++probes_;
    return true;
  }
  void on_probe_failed(MonoTime now) {
    if (state_ == zk::CircuitState::half_open) {
      open(now);
    }
  }

  [[nodiscard]] bool is_closed() const { return state_ == zk::CircuitState::closed; }
  [[nodiscard]] zk::CircuitState state() const { return state_; }
  [[nodiscard]] MonoTime next_probe() const { return state_ == zk::CircuitState::open ? probe_at_ : end_of_time; }
  [[nodiscard]] std::uint64_t opens() const { return opens_; }
  [[nodiscard]] std::uint64_t probes() const { return probes_; }

 private:
  void open(MonoTime now) {
    state_ = zk::CircuitState::open;
    probe_at_ = after(now, options_.probe_interval);
  }

  zk::CircuitBreakerOptions options_;
  zk::CircuitState state_ = zk::CircuitState::closed;
  std::uint32_t failures_ = 0;
  MonoTime probe_at_{};
  std::uint64_t opens_ = 0;
  std::uint64_t probes_ = 0;
};

}  // namespace quorate::client
