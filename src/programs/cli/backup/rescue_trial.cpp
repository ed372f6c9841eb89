#include "programs/cli/backup/rescue_trial.hpp"

#include <cerrno>
#include <csignal>
#include <sys/resource.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>

#include "replicated_log/host/startup/abort_record.hpp"

namespace quorate::cli {

Result<Index> find_fatal_entry(const recovery::Environment& environment, recovery::RescueOptions options) {
  const std::optional<host::AbortRecord> record = host::read_abort_record(environment.disk, options.from.data);
  if (!record || record->abort.work != formats::Abort::Work::applying) {
    return Index{};
  }
  const pid_t child = ::fork();
  if (child == 0) {
    const rlimit no_core{};
    ::setrlimit(RLIMIT_CORE, &no_core);
    options.act = false;
    (void)recovery::rescue(environment, options);  // The real run reports any error.
    ::_exit(0);
  }
  int status = 0;
  if (child < 0 || ::waitpid(child, &status, 0) != child) {
    return failure(ErrorCode::io, "cannot try the log in a child process: " + std::generic_category().message(errno));
  }
  // If the child ends in another way, such as a kill for lack of memory, the entry may not be the cause.
  const int signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
  const bool has_crashed = signal == SIGABRT || signal == SIGSEGV || signal == SIGFPE || signal == SIGILL;
  return has_crashed ? record->abort.entry : Index{};
}

}  // namespace quorate::cli
