#pragma once

// Another process on this machine, in any namespace, as seen through /proc. It is held by a pidfd, so a signal can
// never reach a different process that has reused the id.

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "support/base/result.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::migrate {

class Process {
 public:
  struct OpenFile {
    std::filesystem::path name;    // The path as the process sees it, possibly in another mount namespace.
    std::filesystem::path handle;  // The link in /proc/PID/fd through which we can reach the file.

    [[nodiscard]] bool is_for_writing() const;
  };

  // Lists all process ids. The list is empty if /proc belongs to another PID namespace, whose ids are not valid here.
  [[nodiscard]] static std::vector<int> all_ids();
  // Returns nothing if the process has ended or the id belongs to a thread. Errors: io.
  static Result<std::optional<Process>> open(int id);

  // Waits up to `wait_ms`. Returns true once all threads of the process have ended and its files and ports are closed.
  [[nodiscard]] bool has_exited(int wait_ms = 0) const;
  // Returns whether the process has begun to exit. This can be true before has_exited() is.
  [[nodiscard]] bool is_exiting() const;
  // Sends a signal. It is not an error if the process has already exited. Signal 0 only checks the permission.
  Result<void> signal(int number) const;
  [[nodiscard]] int id() const { return id_; }

  // These are empty or false if the process has ended, or may not be inspected.
  [[nodiscard]] std::vector<OpenFile> open_files() const;
  [[nodiscard]] std::string last_argument() const;
  [[nodiscard]] bool listens_on(std::uint16_t port) const;  // Checks the process's network namespace, not ours.
  [[nodiscard]] bool is_java() const;
  [[nodiscard]] bool shares_process_namespace() const;
  // Translates a path of that process into one that we can open, through its root or working directory in /proc.
  [[nodiscard]] std::filesystem::path resolve(const std::string& path) const;

 private:
  Process(int id, net::Descriptor descriptor) : id_(id), descriptor_(std::move(descriptor)) {}
  [[nodiscard]] std::string entry(const char* name) const;

  int id_;
  net::Descriptor descriptor_;
};

}  // namespace quorate::migrate
