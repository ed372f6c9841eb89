#include "cli/shell/notices.hpp"

#include <fmt/format.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <utility>

namespace quorate::cli::shell {

Notices::Notices() : descriptor_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {}

Notices::~Notices() {
  ::close(descriptor_);
}

void Notices::post(const std::string& text) {
  constexpr std::size_t bytes_max = 1U << 20;
  const std::lock_guard lock(mutex_);
  if (text_.size() < bytes_max) {
    text_ += text;
  } else {
    ++dropped_;
  }
  (void)::eventfd_write(descriptor_, 1);
}

std::string Notices::take() {
  const std::lock_guard lock(mutex_);
  eventfd_t posts = 0;
  (void)::eventfd_read(descriptor_, &posts);
  if (dropped_ > 0) {
    text_ += fmt::format("{} more events were not shown\n", std::exchange(dropped_, 0));
  }
  return std::exchange(text_, {});
}

}  // namespace quorate::cli::shell
