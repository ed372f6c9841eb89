#include "programs/server/process/audit_log.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <fcntl.h>
#include <fmt/format.h>
#include <mutex>
#include <poll.h>
#include <pthread.h>
#include <pwd.h>
#include <string_view>
#include <sys/stat.h>
#include <system_error>
#include <thread>
#include <unistd.h>
#include <utility>
#include <vector>

#include "programs/server/process/audit_formatter.hpp"
#include "replicated_log/host/common/line_limit.hpp"
#include "support/net/clock.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::server {

struct TimedAuditEvent {
  WallTime time{};
  replica::AuditEvent event;
};

namespace {

std::string process_user() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> storage{};
  ::getpwuid_r(::geteuid(), &entry, storage.data(), storage.size(), &found);
  return found != nullptr ? found->pw_name : std::to_string(::geteuid());
}

std::unexpected<Error> audit_file_failure(const std::string& path) {
  return failure(ErrorCode::io, "cannot write the audit log " + path + ": " + std::generic_category().message(errno));
}

}  // namespace

// Writes to standard error or to a file, which is reopened after log rotation.
class AuditOutput {
 public:
  explicit AuditOutput(std::string path) : path_(std::move(path)) {}

  Result<void> follow_rotation() {
    struct stat named{};
    struct stat opened{};
    if (path_.empty() || (::stat(path_.c_str(), &named) == 0 && ::fstat(file_.number(), &opened) == 0 &&
                          named.st_dev == opened.st_dev && named.st_ino == opened.st_ino)) {
      return {};
    }
    // Not blocking, because opening a pipe that nobody reads would hang.
    const int number = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC | O_NONBLOCK, 0640);
    if (number < 0) {
      return audit_file_failure(path_);
    }
    file_ = net::Descriptor(number);
    return {};
  }

  // Standard error is shared with the server's log, and writes to a pipe are atomic only up to PIPE_BUF.
  [[nodiscard]] std::size_t bytes_a_write() const { return path_.empty() ? PIPE_BUF : std::size_t{256} << 10U; }

  // Removes the written bytes from the front of `lines`.
  Result<void> write(std::string_view& lines) {
    const int number = path_.empty() ? STDERR_FILENO : file_.number();
    std::string_view line_end = is_torn_ ? "\n" : "";
    while (!lines.empty()) {
      std::string_view& rest = line_end.empty() ? lines : line_end;
      const ssize_t written = ::write(number, rest.data(), rest.size());
      if (written > 0) {
        is_torn_ = rest[static_cast<std::size_t>(written) - 1] != '\n';
        rest.remove_prefix(static_cast<std::size_t>(written));
      } else if (errno == EAGAIN) {
        pollfd wanted{.fd = number, .events = POLLOUT, .revents = 0};
        ::poll(&wanted, 1, -1);
      } else if (errno != EINTR) {
        return audit_file_failure(path_.empty() ? "to standard error" : path_);
      }
    }
    return {};
  }

 private:
  std::string path_;
  net::Descriptor file_;
  bool is_torn_ = false;  // The last line was written only in part.
};

struct AuditLog::Queue {
  Queue(const std::string& path, LogFormat the_format) : output(path), formatter(the_format) {}

  void run() {
    std::unique_lock lock(mutex);
    while (true) {
      changed.wait(lock, [this] { return !events.empty() || is_closed; });
      if (events.empty()) {
        return;
      }
      const std::vector<TimedAuditEvent> batch = std::exchange(events, {});
      const std::size_t batch_bytes = bytes;
      const std::uint64_t overflow = std::exchange(dropped, 0);
      lock.unlock();
      write(batch, overflow);
      lock.lock();
      bytes -= batch_bytes;
      changed.notify_all();
    }
  }

  void write(const std::vector<TimedAuditEvent>& batch, std::uint64_t overflow) {
    complain(output.follow_rotation());  // If reopening fails, keep writing to the old file.
    for (const TimedAuditEvent& event : batch) {
      const std::size_t before = text.size();
      formatter.append(text, event.time, event.event);
      if (text.size() > output.bytes_a_write()) {
        write_text(before);
      }
    }
    write_text(text.size());
    lost += overflow;
    if (overflow > 0) {
      complain(failure(ErrorCode::io, "audit events were dropped because the audit log is written too slowly"));
    }
    if (lost > 0) {
      const replica::AuditEvent gap{.operation = fmt::format("eventsLost:{}", lost), .result = "failure"};
      std::string line;
      formatter.append(line, net::wall_now(), gap);
      std::string_view rest = line;
      lost = output.write(rest) ? 0 : lost;
    }
  }

  // Writes the first `count` bytes of the text, which are whole lines.
  void write_text(std::size_t count) {
    std::string_view rest = std::string_view(text).substr(0, count);
    if (complain(output.write(rest))) {
      lost += static_cast<std::uint64_t>(std::ranges::count(rest, '\n'));
    }
    text.erase(0, count);
  }

  // Logs `outcome` and returns true if it is an error.
  bool complain(const Result<void>& outcome) {
    if (!outcome && complaints.admit(net::monotonic_now())) {
      const std::lock_guard lock(mutex);
      if (!is_stopping) {  // During shutdown, the server's log may already be closed.
        log_error(outcome.error().message);
      }
    }
    return !outcome;
  }

  // Used only by the writer thread.
  AuditOutput output;
  AuditFormatter formatter;
  std::string text;  // Lines that are not written yet.
  host::LineLimit complaints;
  std::uint64_t lost = 0;

  std::mutex mutex;
  std::condition_variable changed;
  std::vector<TimedAuditEvent> events;
  std::size_t bytes = 0;  // The size of the queued events and of the batch being written.
  std::uint64_t dropped = 0;
  bool is_stopping = false;
  bool is_closed = false;
};

Result<std::shared_ptr<AuditLog>> AuditLog::open(const std::string& path, LogFormat format) {
  auto queue = std::make_shared<Queue>(path, path.empty() ? format : LogFormat::text);
  if (const Result<void> opened = queue->output.follow_rotation(); !opened) {
    return std::unexpected(opened.error());
  }
  return std::make_shared<AuditLog>(std::move(queue));
}

AuditLog::AuditLog(std::shared_ptr<Queue> queue) : queue_(std::move(queue)) {
  std::thread([queue = queue_] {
    ::pthread_setname_np(::pthread_self(), "audit");
    queue->run();
  }).detach();
}

AuditLog::~AuditLog() {
  flush();
  const std::lock_guard lock(queue_->mutex);
  queue_->is_stopping = true;
  queue_->is_closed = true;
  queue_->changed.notify_all();
}

void AuditLog::write(const replica::AuditEvent& event) {
  const std::size_t bytes = sizeof(TimedAuditEvent) + event.user.size() + event.znode.size() + event.acl.size();
  const std::lock_guard lock(queue_->mutex);
  // An empty queue always accepts an event, so that the thread wakes up and reports the dropped ones.
  if (!queue_->events.empty() && queue_->bytes + bytes > queue_bytes_max) {
    ++queue_->dropped;
    return;
  }
  queue_->bytes += bytes;
  queue_->events.push_back({.time = net::wall_now(), .event = event});
  if (queue_->events.size() == 1) {
    queue_->changed.notify_all();
  }
}

void AuditLog::note_start() {
  has_started_ = true;
  write({.user = process_user(), .operation = "serverStart"});
}

void AuditLog::note_stop(bool is_orderly) {
  if (has_started_ && is_orderly) {
    write({.user = process_user(), .operation = "serverStop", .result = "invoked"});
  }
  flush();
  const std::lock_guard lock(queue_->mutex);
  queue_->is_stopping = true;
}

void AuditLog::flush() {
  std::unique_lock lock(queue_->mutex);
  queue_->changed.wait_for(lock, std::chrono::seconds(5), [this] { return queue_->bytes == 0; });
}

Result<void> check_audit_file(const std::string& path) {
  if (path.empty() || ::access(path.c_str(), W_OK) == 0) {
    return {};
  }
  const std::size_t slash = path.rfind('/');
  const std::string directory = slash == std::string::npos ? "." : path.substr(0, slash + 1);
  if (errno == ENOENT && ::access(directory.c_str(), W_OK | X_OK) == 0) {
    return {};
  }
  return audit_file_failure(path);
}

}  // namespace quorate::server
