#pragma once

#include <csignal>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

#include "support/base/result.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::cli::guard {

struct Command {
  std::vector<std::string> words{};
  std::vector<std::string> variables{};  // "NAME=value", added to the environment.
  std::optional<std::string> input{};    // The command's standard input. If unset, it is inherited.
};

// Runs a command in its own process group. If this process is in the terminal's foreground, the group takes its place
// (G-1, G-7). The group's leader is not reaped before finish(), so that the group id cannot be reused while signal()
// may still be called.
class ProcessGroup {
 public:
  // Forks the command, which waits until a byte is written to the pipe from take_gate(). If the pipe is closed first,
  // the command never runs. `mask` is the command's signal mask.
  [[nodiscard]] static Result<ProcessGroup> prepare(const Command& command, const sigset_t& mask);

  [[nodiscard]] net::Descriptor take_gate() { return std::move(gate_); }
  // Waits until exec has succeeded or failed. Returns its errno, or 0.
  [[nodiscard]] int await_exec() const;

  [[nodiscard]] pid_t id() const { return id_; }
  void signal(int number) const;
  // If the terminal has stopped the command (Ctrl-Z), stops this process too, and continues both together.
  void follow_stop() const;
  // Kills what is left of the group, waits until it is dead, and takes the terminal back. Returns the command's exit
  // code, or 128 plus the signal that ended it.
  int finish() const;

 private:
  ProcessGroup() = default;
  void pass_terminal(pid_t from, pid_t to) const;

  pid_t id_ = 0;
  net::Descriptor gate_;
  net::Descriptor exec_error_;
  net::Descriptor terminal_;
};

}  // namespace quorate::cli::guard
