#pragma once

// The loop of `quorate up`: processes, keys, second commands and signals, one after the other in one thread.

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
  // All three outlive it.
  Supervisor(const Layout& layout, server::Signals& signals, ControlPort& control);

  // Starts all servers, and returns when all were stopped together: 0; or have failed: the code of the first one.
  int run();

 private:
  // A second command whose answer has to wait until a process has ended.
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
  std::vector<std::optional<Waiting>> callers_;  // By position, which is in their tags.
  std::vector<std::string> told_states_;         // Where there is no table.
  bool is_stopping_ = false;
};

}  // namespace quorate::cli::up
