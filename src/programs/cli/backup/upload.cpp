#include "programs/cli/backup/upload.hpp"

#include <array>
#include <cerrno>
#include <fmt/format.h>
#include <spawn.h>
#include <string_view>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <vector>

namespace quorate::cli::backup {

Result<void> upload_file(std::string command, std::string file) {
  std::vector<char*> variables;
  for (char** each = environ; *each != nullptr; ++each) {
    if (!std::string_view(*each).starts_with("QUORATE_AUTH=")) {
      variables.push_back(*each);
    }
  }
  variables.push_back(nullptr);
  std::string shell = "/bin/sh";
  std::string flags = "-ec";
  const std::array<char*, 6> words{shell.data(), flags.data(), command.data(), shell.data(), file.data(), nullptr};
  pid_t child = 0;
  int status = 0;
  int error = ::posix_spawn(&child, shell.c_str(), nullptr, nullptr, words.data(), variables.data());
  while (error == 0 && ::waitpid(child, &status, 0) < 0) {
    error = errno == EINTR ? 0 : errno;
  }
  if (error == 0 && status == 0) {
    return {};
  }
  const std::string why = error != 0          ? std::generic_category().message(error)
                          : WIFEXITED(status) ? fmt::format("the command exited with {}", WEXITSTATUS(status))
                                              : fmt::format("signal {} ended the command", WTERMSIG(status));
  return failure(ErrorCode::refused, fmt::format("the upload of {} failed: {}", file, why));
}

}  // namespace quorate::cli::backup
