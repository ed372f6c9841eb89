#include "zookeeper/migrate/io/shell_command.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <string_view>
#include <sys/wait.h>
#include <unistd.h>
#include <vector>

#include "support/net/descriptor.hpp"

namespace quorate::migrate {

Result<ShellCommand> ShellCommand::start(std::string command, int inherited) {
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_t actions;
  sigset_t none;
  sigset_t all;
  ::sigemptyset(&none);
  ::sigfillset(&all);
  ::posix_spawnattr_init(&attributes);
  ::posix_spawnattr_setsigmask(&attributes, &none);
  ::posix_spawnattr_setsigdefault(&attributes, &all);
  ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  if (inherited >= 0) {
    ::posix_spawn_file_actions_adddup2(&actions, inherited, inherited);  // This clears close-on-exec.
  }
  // Drops the QUORATE_ variables, so that ZooKeeper does not inherit Quorate's credentials.
  std::vector<char*> variables;
  for (char** each = environ; *each != nullptr; ++each) {
    if (!std::string_view(*each).starts_with("QUORATE_")) {
      variables.push_back(*each);
    }
  }
  variables.push_back(nullptr);
  std::string shell = "/bin/sh";
  std::string flag = "-c";
  const std::array<char*, 4> arguments{shell.data(), flag.data(), command.data(), nullptr};
  pid_t child = 0;
  const int error = ::posix_spawn(&child, shell.c_str(), &actions, &attributes, arguments.data(), variables.data());
  ::posix_spawn_file_actions_destroy(&actions);
  ::posix_spawnattr_destroy(&attributes);
  if (error != 0) {
    return std::unexpected(net::system_error("cannot run /bin/sh", error));
  }
  return ShellCommand(child);
}

std::optional<int> ShellCommand::exit_code(int wait_ms) {
  constexpr int look_ms = 5;
  constexpr int signal_base = 128;
  for (int left_ms = wait_ms; !exit_code_; left_ms -= look_ms) {
    int status = 0;
    if (const pid_t ended = ::waitpid(id_, &status, WNOHANG); ended == id_) {
      exit_code_ = WIFEXITED(status) ? WEXITSTATUS(status) : signal_base + WTERMSIG(status);
    } else if (ended < 0 && errno == ECHILD) {
      exit_code_ = signal_base;  // The exit status is lost, so report a failure.
    } else if (left_ms <= 0) {
      break;
    } else {
      ::poll(nullptr, 0, look_ms);
    }
  }
  return exit_code_;
}

}  // namespace quorate::migrate
