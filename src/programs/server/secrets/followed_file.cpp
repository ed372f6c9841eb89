#include "programs/server/secrets/followed_file.hpp"

#include <chrono>
#include <fmt/format.h>
#include <optional>
#include <pthread.h>
#include <sys/stat.h>
#include <utility>

#include "programs/server/config/config.hpp"
#include "programs/server/process/logging.hpp"
#include "programs/server/process/pause.hpp"

namespace quorate::server {

FollowedFile::FollowedFile(std::string what, std::string path, Receiver take)
    : what_(std::move(what)),
      path_(std::move(path)),
      take_(std::move(take)),
      thread_([this](const std::stop_token& stop) { follow(stop); }) {}

void FollowedFile::follow(const std::stop_token& stop) {
  (void)::pthread_setname_np(::pthread_self(), "secret-reload");
  std::optional<std::string> previous;
  std::optional<std::string> handled;
  while (pause_unless_stopped(stop, std::chrono::milliseconds(500))) {
    // A pipe gives its content only once, and opening it again could block for ever.
    if (struct stat file{}; ::stat(path_.c_str(), &file) == 0 && !S_ISREG(file.st_mode)) {
      continue;
    }
    const Result<std::string> text = read_config_file(path_);
    const std::string present = text ? *text : text.error().message;
    if (std::exchange(previous, present) != present || std::exchange(handled, present) == present) {
      continue;
    }
    const Result<bool> has_changed = text ? take_(*text) : std::unexpected(text.error());
    if (!has_changed) {
      log_warning(fmt::format("cannot reload {}, so the previous one stays in use: {}: {}", what_, path_,
                              has_changed.error().message));
    } else if (*has_changed) {
      log_info(fmt::format("reloaded {} from {}", what_, path_));
    }
  }
}

}  // namespace quorate::server
