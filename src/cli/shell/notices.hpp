#pragma once

#include <cstddef>
#include <mutex>
#include <string>

namespace quorate::cli::shell {

// Carries the text of watch events from the client's callback thread to the shell's, which prints it between commands
// and while it waits for input. It holds 1 MiB; beyond that, events are only counted.
class Notices {
 public:
  Notices();
  Notices(const Notices&) = delete;
  Notices& operator=(const Notices&) = delete;
  ~Notices();

  void post(const std::string& text);
  [[nodiscard]] std::string take();
  // Readable while there is something to take.
  [[nodiscard]] int descriptor() const { return descriptor_; }

 private:
  int descriptor_;
  std::mutex mutex_;
  std::string text_;
  std::size_t dropped_ = 0;
};

}  // namespace quorate::cli::shell
