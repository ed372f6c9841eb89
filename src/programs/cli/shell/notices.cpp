#include "programs/cli/shell/notices.hpp"

#include <fmt/format.h>
#include <utility>

namespace quorate::cli::shell {

void Notices::post(const std::string& text) {
  constexpr std::size_t bytes_max = 1U << 20;
  const std::lock_guard lock(mutex_);
  if (text_.size() < bytes_max) {
    text_ += text;
  } else {
    ++dropped_;
  }
  waker_.wake();
}

std::string Notices::take() {
  const std::lock_guard lock(mutex_);
  waker_.drain();
  if (dropped_ > 0) {
    text_ += fmt::format("{} more events were not shown\n", std::exchange(dropped_, 0));
  }
  return std::exchange(text_, {});
}

}  // namespace quorate::cli::shell
