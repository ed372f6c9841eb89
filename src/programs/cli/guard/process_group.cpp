#include "programs/cli/guard/process_group.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <fcntl.h>
#include <string_view>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

namespace quorate::cli::guard {
namespace {

constexpr int never_started_status = 125;

struct Pipe {
  Pipe() {
    std::array<int, 2> ends{};
    if (::pipe2(ends.data(), O_CLOEXEC) == 0) {
      reading = net::Descriptor(ends[0]);
      writing = net::Descriptor(ends[1]);
    }
  }

  net::Descriptor reading;
  net::Descriptor writing;
};

std::vector<const char*> pointers_to(const std::vector<std::string>& words) {
  std::vector<const char*> pointers;
  pointers.reserve(words.size() + 1);
  for (const std::string& word : words) {
    pointers.push_back(word.c_str());
  }
  pointers.push_back(nullptr);
  return pointers;
}

std::vector<std::string> environment_with(const std::vector<std::string>& added) {
  std::vector<std::string> all = added;
  for (char** inherited = environ; *inherited != nullptr; ++inherited) {
    const std::string_view variable = *inherited;
    const std::string_view name = variable.substr(0, variable.find('=') + 1);
    if (std::ranges::none_of(added, [&](const std::string& own) { return own.starts_with(name); })) {
      all.emplace_back(variable);
    }
  }
  return all;
}

// Returns an in-memory file that contains `bytes`. Writing them to a pipe instead could block, if the command never
// reads its input.
net::Descriptor file_holding(std::string_view bytes) {
  net::Descriptor file(::memfd_create("input", MFD_CLOEXEC));
  const bool is_written = ::pwrite(file.number(), bytes.data(), bytes.size(), 0) == static_cast<ssize_t>(bytes.size());
  return is_written ? std::move(file) : net::Descriptor();
}

}  // namespace

Result<ProcessGroup> ProcessGroup::prepare(const Command& command, const sigset_t& mask) {
  const std::vector<std::string> environment = environment_with(command.variables);
  const std::vector<const char*> words = pointers_to(command.words);
  const std::vector<const char*> variables = pointers_to(environment);
  const net::Descriptor input = command.input ? file_holding(*command.input) : net::Descriptor();
  Pipe gate;
  Pipe exec_error;
  if (!gate.reading.is_open() || !exec_error.reading.is_open() || (command.input && !input.is_open())) {
    return std::unexpected(net::system_error("cannot prepare the command", errno));
  }
  // Orphans of the group become children of this process, so that finish() can wait for their death.
  (void)::prctl(PR_SET_CHILD_SUBREAPER, 1);
  ProcessGroup group;
  group.id_ = ::fork();
  if (group.id_ == 0) {  // The forked child of a multithreaded process may only make system calls.
    gate.writing.reset();
    char byte = 0;
    if (::read(gate.reading.number(), &byte, 1) != 1 || (input.is_open() && ::dup2(input.number(), 0) < 0)) {
      ::_exit(never_started_status);
    }
    (void)::pthread_sigmask(SIG_SETMASK, &mask, nullptr);
    ::execvpe(words[0], const_cast<char* const*>(words.data()), const_cast<char* const*>(variables.data()));
    const int error = errno;
    ::_exit(::write(exec_error.writing.number(), &error, sizeof(error)) < 0 ? never_started_status : 0);
  }
  if (group.id_ < 0 || ::setpgid(group.id_, group.id_) != 0) {
    return std::unexpected(net::system_error("cannot start the command", errno));
  }
  group.gate_ = std::move(gate.writing);
  group.exec_error_ = std::move(exec_error.reading);
  group.terminal_ = net::Descriptor(::open("/dev/tty", O_RDWR | O_CLOEXEC));
  group.pass_terminal(::getpgrp(), group.id_);
  return group;
}

int ProcessGroup::await_exec() const {
  int error = 0;
  while (::read(exec_error_.number(), &error, sizeof(error)) < 0 && errno == EINTR) {
  }
  return error;
}

void ProcessGroup::signal(int number) const {
  (void)::kill(-id_, number);
}

void ProcessGroup::follow_stop() const {
  siginfo_t stop{};
  if (::waitid(P_PID, static_cast<id_t>(id_), &stop, WSTOPPED | WNOHANG) != 0 || stop.si_pid == 0 ||
      stop.si_status == SIGSTOP || !terminal_.is_open()) {
    return;
  }
  // Suspend the wrapper along with the command. The exception is a command that stopped on terminal I/O after the
  // wrapper was brought to the foreground: that command only needs to be given the terminal.
  if (stop.si_status == SIGTSTP || ::tcgetpgrp(terminal_.number()) != ::getpgrp()) {
    pass_terminal(id_, ::getpgrp());
    (void)::kill(0, SIGTSTP);
  }
  pass_terminal(::getpgrp(), id_);
  signal(SIGCONT);
}

int ProcessGroup::finish() const {
  signal(SIGKILL);
  (void)::kill(id_, SIGKILL);  // Kill the command by its pid too, in case it has left the group.
  pass_terminal(id_, ::getpgrp());
  int status = 0;
  while (::waitpid(id_, &status, 0) < 0 && errno == EINTR) {
  }
  while (::waitpid(-id_, nullptr, 0) > 0 || errno == EINTR) {
  }
  return WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
}

void ProcessGroup::pass_terminal(pid_t from, pid_t to) const {
  if (terminal_.is_open() && ::tcgetpgrp(terminal_.number()) == from) {
    (void)::tcsetpgrp(terminal_.number(), to);  // This works from the background, because the caller blocks SIGTTOU.
  }
}

}  // namespace quorate::cli::guard
