#include "simulation/sim/recipes/client_driver.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::sim {

client::Session& ClientDriver::start(const zk::Options& options) {
  ensure(client::check_options(options).has_value(), "a simulated client's options are valid");
  session_ = std::make_unique<client::Session>(options, Prng(prng_.next_u64()), scheduler_.now());
  return *session_;
}

void ClientDriver::crash(bool closes_socket) {
  if (!closes_socket) {
    connection_ = ConnectionId{};
  }
  hang_up();
  session_.reset();
}

void ClientDriver::pause(std::int64_t microseconds) {
  if (!std::exchange(is_paused_, true)) {
    scheduler_.after(microseconds, [this] {
      is_paused_ = false;
      turn();
    });
  }
}

void ClientDriver::silence(std::int64_t microseconds) {
  silent_until_ = std::max(silent_until_, after_us(scheduler_.now(), microseconds));
  scheduler_.at(silent_until_, [this] { turn(); });
}

void ClientDriver::receive(ConnectionId connection, ByteView bytes) {
  if (connection != connection_ || has_input_ended_) {
    return;
  }
  if (loses_next_reply_) {
    ++lost_replies_;
    break_connection();
  } else {
    input_.append(bytes);
  }
  turn();
}

void ClientDriver::hung_up(ConnectionId connection) {
  if (connection == connection_) {
    has_input_ended_ = true;
    turn();
  }
}

void ClientDriver::turn() {
  if (!session_ || is_paused_) {
    return;
  }
  constexpr int rounds_max = 10'000;
  for (int round = 0; round == 0 || session_->next_wakeup() <= scheduler_.now() || (has_input_ended_ && !is_silent());
       ++round) {
    ensure(round < rounds_max, "a client becomes idle after a bounded number of rounds");
    take_input();
    session_->tick(scheduler_.now());
    while (const std::optional<client::SessionAction> action = session_->take_action()) {
      carry_out(*action);
    }
    send_output();
  }
  wake_at(session_->next_wakeup());
}

void ClientDriver::take_input() {
  if (is_silent()) {
    return;
  }
  if (!input_.empty()) {
    session_->on_bytes(attempt_, std::exchange(input_, {}), scheduler_.now());
  }
  if (has_input_ended_) {
    hang_up();
    session_->on_closed(attempt_, "the connection ended", scheduler_.now());
  }
}

void ClientDriver::carry_out(const client::SessionAction& action) {
  hang_up();
  if (action.kind == client::SessionAction::Kind::close) {
    return;
  }
  attempt_ = action.connection;
  if (is_silent()) {
    return;  // This connection attempt will time out.
  }
  server_ = servers_.at(std::stoul(action.endpoint.host.substr(1)) - 1);
  connection_ = server_->connect(*this);
  if (connection_ == ConnectionId{}) {
    has_input_ended_ = true;
  } else {
    session_->on_connected(attempt_, scheduler_.now());
  }
}

// Sends the session's output to the server. While the network is blocked, the bytes are buffered, as in a real socket.
void ClientDriver::send_output() {
  for (ByteView bytes = session_->output(); !bytes.empty() && connection_ != ConnectionId{};
       bytes = session_->output()) {
    const bool breaks = prng_.chance(breaks_per_mille_, 1000);
    if (breaks && prng_.chance(1, 3)) {
      break_connection();
    }
    loses_next_reply_ = loses_next_reply_ || breaks;
    if (!has_input_ended_) {
      output_.append(bytes);
    }
    session_->sent(bytes.size());
  }
  if (!output_.empty() && !is_silent()) {
    server_->send(connection_, std::exchange(output_, {}));
  }
}

void ClientDriver::break_connection() {
  server_->hang_up(connection_);
  output_.clear();
  has_input_ended_ = true;
}

// Closes the connection. If the network is blocked, the server does not notice, and keeps its end open until the
// session ends or moves to another connection.
void ClientDriver::hang_up() {
  if (connection_ != ConnectionId{} && !is_silent()) {
    server_->hang_up(connection_);
  }
  connection_ = ConnectionId{};
  input_.clear();
  output_.clear();
  has_input_ended_ = false;
  loses_next_reply_ = false;
}

void ClientDriver::wake_at(MonoTime when) {
  if (when < wakeup_) {
    wakeup_ = when;
    scheduler_.at(when, [this, when] {
      if (wakeup_ == when) {
        wakeup_ = MonoTime{INT64_MAX};
        turn();
      }
    });
  }
}

}  // namespace quorate::sim
