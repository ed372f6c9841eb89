#include "programs/cli/play/isolation.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>

#include "support/net/descriptor.hpp"

namespace quorate::cli::play {
namespace {

constexpr int child_refused = 2;  // The child's exit code if its output is an error message.

// This is noexcept so that an exception terminates the forked child, instead of unwinding into the HTTP server's loop.
// NOLINTNEXTLINE(bugprone-exception-escape)
[[noreturn]] void work_as_child(const std::function<Result<std::string>()>& work, int output) noexcept {
  const Result<std::string> result = work();
  std::string_view rest = result ? *result : result.error().message;
  while (!rest.empty()) {
    const ssize_t written = ::write(output, rest.data(), rest.size());
    if (written < 0 && errno != EINTR) {
      ::_exit(1);
    }
    rest.remove_prefix(written < 0 ? 0 : static_cast<std::size_t>(written));
  }
  ::_exit(result ? 0 : child_refused);
}

// Reads the pipe to its end. The pipe is also closed after a read error, so that the child does not block writing to
// it.
std::string read_child_output(net::Descriptor input) {
  std::string output;
  std::array<char, 65536> piece{};
  while (true) {
    const ssize_t got = ::read(input.number(), piece.data(), piece.size());
    if (got > 0) {
      output.append(piece.data(), static_cast<std::size_t>(got));
    } else if (got == 0 || errno != EINTR) {
      input.reset();
      return output;
    }
  }
}

}  // namespace

Result<std::string> run_isolated(const std::function<Result<std::string>()>& work, unsigned seconds_max) {
  std::array<int, 2> ends{};
  if (::pipe2(ends.data(), O_CLOEXEC) != 0) {
    return failure(ErrorCode::io, net::system_error("cannot create a pipe", errno).message);
  }
  net::Descriptor input(ends[0]);
  net::Descriptor output(ends[1]);
  (void)std::signal(SIGCHLD, SIG_DFL);  // If SIGCHLD were ignored, waitpid() could not get the child's exit code.
  const pid_t child = ::fork();
  if (child < 0) {
    return failure(ErrorCode::io, net::system_error("cannot start a process for the run", errno).message);
  }
  if (child == 0) {
    input.reset();
    (void)std::signal(SIGALRM, SIG_DFL);
    ::alarm(seconds_max);
    work_as_child(work, output.number());
  }
  output.reset();
  std::string text = read_child_output(std::move(input));
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
    return text;
  }
  if (WIFEXITED(status) && WEXITSTATUS(status) == child_refused) {
    return failure(ErrorCode::invalid, std::move(text));
  }
  if (WIFSIGNALED(status) && WTERMSIG(status) == SIGALRM) {
    return failure(ErrorCode::refused,
                   fmt::format("the run takes more than {} s to compute; use `quorate lab run` for it", seconds_max));
  }
  return failure(ErrorCode::io, "the simulation ended abnormally; see the output of `quorate play`");
}

}  // namespace quorate::cli::play
