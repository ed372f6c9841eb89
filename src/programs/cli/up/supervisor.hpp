#pragma once

// The single-threaded event loop of `quorate up`. It handles the server processes, keys, control requests and signals.

#include <optional>
#include <string>
#include <vector>

#include "programs/cli/up/control.hpp"
#include "programs/cli/up/faults.hpp"
#include "programs/cli/up/fixture.hpp"
#include "programs/cli/up/helper_process.hpp"
#include "programs/cli/up/member.hpp"
#include "programs/cli/up/order.hpp"
#include "programs/cli/up/service_wait.hpp"
#include "programs/cli/up/terminal.hpp"
#include "support/net/poller.hpp"
#include "support/net/signal_reader.hpp"

namespace quorate::cli::up {

class Supervisor {
 public:
  // All arguments must outlive this object.
  Supervisor(const Layout& layout, const Fixture& fixture, net::SignalReader& signals, ControlPort& control,
             Faults& faults);

  // Starts all servers, and runs until the user stops the cluster (returns 0) or all have failed (returns server 1's
  // exit code). With a command, it runs until that has ended, and returns its exit code.
  int run();

 private:
  // A connection on the control socket. A nonzero `server` means that the reply is held until that server has exited.
  // With `service`, it is held until the servers serve.
  struct Waiting {
    Caller caller;
    int server = 0;
    std::optional<Order> order = {};  // It is repeated until `deadline` while its outcome is `again`.
    MonoTime deadline{};
    bool has_begun = false;  // See Faults::disturb().
    std::optional<ServiceWait> service = {};
  };

  void take(const net::Ready& report, MonoTime now);
  void take_signal(MonoTime now);
  void take_keys(MonoTime now);
  void take_caller();
  void take_question(std::size_t position, MonoTime now);
  void take_end(Member& member, MonoTime now);
  void stop_all(MonoTime now);
  void show();
  void say_changes(const std::vector<Row>& rows);
  void await_readiness(MonoTime now);
  // Prints the message. If a fixture is not ready yet, it stops the cluster and exits with `code`.
  void report_failure(const std::string& message, int code);
  void attempt(std::optional<Waiting>& waiting, MonoTime now);
  void await_service(std::optional<Waiting>& waiting, MonoTime now);
  // Replaces Order::leader by that server's id.
  Outcome obey(Order& order, MonoTime now);
  Outcome obey_at(Member& member, Verb verb, MonoTime now);
  [[nodiscard]] bool is_over() const;
  [[nodiscard]] std::vector<Row> rows() const;

  const Fixture& fixture_;
  net::SignalReader& signals_;
  ControlPort& control_;
  Faults& faults_;
  net::Poller poller_;
  Screen screen_;
  Keyboard keyboard_;
  Keys keys_;
  std::vector<Member> members_;
  std::vector<std::optional<Waiting>> callers_;  // Indexed by poller tag minus caller_tags.
  std::vector<std::string> told_states_;         // Each server's last printed state, if no table is shown.
  bool is_stopping_ = false;
  std::optional<MonoTime> ready_by_;  // It is set while a fixture waits for its cluster.
  std::optional<HelperProcess> command_;
  bool has_signaled_command_ = false;
  int exit_code_ = 0;
};

}  // namespace quorate::cli::up
