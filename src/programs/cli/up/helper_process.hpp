#pragma once

#include <functional>
#include <string>
#include <sys/types.h>
#include <vector>

#include "support/base/result.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::cli::up {

// A forked process that cleans up after `quorate up`. It holds one end of a socket, which the kernel closes even if
// `quorate up` is killed. The parent must have only one thread.
class HelperProcess {
 public:
  // Runs the command with the "NAME=value" `variables` added to its environment. When the command or `quorate up` ends,
  // the helper kills all of the command's descendants. It exits as the command did, with 126 or 127 if that could not
  // be run.
  [[nodiscard]] static Result<HelperProcess> run_command(const std::vector<std::string>& words,
                                                         const std::vector<std::string>& variables);
  // Deletes the directory when `quorate up` ends.
  [[nodiscard]] static Result<HelperProcess> guard_directory(const std::string& path);

  HelperProcess(HelperProcess&&) = default;
  HelperProcess& operator=(HelperProcess&&) = delete;
  ~HelperProcess() { (void)finish(); }

  // Passes a signal on to the command.
  void signal(int number) const;
  // A descriptor that becomes readable once the helper has ended.
  [[nodiscard]] int number() const { return socket_.number(); }
  // Makes the helper clean up, waits for that, and returns its exit code.
  [[nodiscard]] int finish();

 private:
  HelperProcess(pid_t pid, net::Descriptor socket) : pid_(pid), socket_(std::move(socket)) {}

  [[nodiscard]] static Result<HelperProcess> start(const std::function<int(int socket)>& work);

  pid_t pid_;
  net::Descriptor socket_;
};

}  // namespace quorate::cli::up
