#pragma once

// The single-threaded event loop of `quorate up`. It handles the server processes, keys, control requests and signals.

#include <optional>
#include <string>
#include <vector>

#include "cli/up/control.hpp"
#include "cli/up/member.hpp"
#include "cli/up/order.hpp"
#include "cli/up/terminal.hpp"
#include "net/poller.hpp"
#include "server/process/exit_codes.hpp"
#include "server/process/signals.hpp"

namespace quorate::cli::up {

class Supervisor {
 public:
  // All three arguments must outlive this object.
  Supervisor(const Layout& layout, server::Signals& signals, ControlPort& control);

  // Starts all servers, and runs until the user stops the cluster (returns 0) or all have failed (returns server 1's
  // exit code).
  int run();

 private:
  // A connection on the control socket. A nonzero `server` means that the reply is held until that server has exited.
  struct Waiting {
    Caller caller;
    int server = 0;
  };

  void take(const net::Ready& report, MonoTime now);
  void take_signal(MonoTime now);
  void take_keys(MonoTime now);
  void take_caller();
  void take_question(std::size_t position, MonoTime now);
  void take_end(Member& member);
  void stop_all(MonoTime now);
  void show();
  void say_changes(const std::vector<Row>& rows);
  Outcome obey(const Order& order, MonoTime now);
  [[nodiscard]] bool is_over() const;
  [[nodiscard]] std::vector<Row> rows() const;

  server::Signals& signals_;
  ControlPort& control_;
  net::Poller poller_;
  Screen screen_;
  Keyboard keyboard_;
  Keys keys_;
  std::vector<Member> members_;
  std::vector<std::optional<Waiting>> callers_;  // Indexed by poller tag minus caller_tags.
  std::vector<std::string> told_states_;         // Each server's last printed state, if no table is shown.
  bool is_stopping_ = false;
};

}  // namespace quorate::cli::up
