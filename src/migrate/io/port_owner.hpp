#pragma once

// PortOwner is the process that listens on a TCP port of this machine, found through /proc. It is held by a process
// descriptor, so a signal can never reach another process that has got its id.

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "net/descriptor.hpp"

namespace quorate::migrate {

class PortOwner {
 public:
  struct OpenFile {
    std::filesystem::path name;    // As the process knows it, perhaps in another mount namespace.
    std::filesystem::path handle;  // Leads to the file from here.
  };

  // The listener may be at one of `host`'s addresses, or at all. nullopt: there is none. Errors: refused if this
  // process may not see or signal its owner; io.
  static Result<std::optional<PortOwner>> find(const std::string& host, std::uint16_t port);

  // Waits up to `wait_ms`. True: all of its threads have ended, and its files and ports are closed.
  [[nodiscard]] bool has_exited(int wait_ms = 0) const;
  // It has ended or was killed, although has_exited() may not say so yet.
  [[nodiscard]] bool is_exiting() const;
  // SIGKILL. A process that has exited already is no error.
  Result<void> kill() const;
  [[nodiscard]] int id() const { return id_; }
  // These two are empty if the process has ended.
  [[nodiscard]] std::vector<OpenFile> open_files() const;
  [[nodiscard]] std::string last_argument() const;
  // A path that leads from here to what `path` means to the process.
  [[nodiscard]] std::filesystem::path resolve(const std::string& path) const;

 private:
  PortOwner(int id, net::Descriptor descriptor) : id_(id), descriptor_(std::move(descriptor)) {}
  Result<void> signal(int number) const;

  int id_;
  net::Descriptor descriptor_;
};

}  // namespace quorate::migrate
