#include "programs/server/disk/abort_watch.hpp"

#include <array>
#include <fcntl.h>
#include <fmt/format.h>
#include <mutex>
#include <unistd.h>
#include <utility>

#include "programs/server/process/logging.hpp"
#include "programs/server/process/version.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/checksum.hpp"

namespace quorate::server {

namespace {

using AbortWork = formats::Abort::Work;

thread_local const AbortWatch* watch_of_thread = nullptr;
// The handlers that were installed before, such as a sanitizer's, by the signal's number.
std::array<struct sigaction, NSIG> former_actions{};

}  // namespace

AbortWatch::AbortWatch(const node::Node& node, const storage::DataDirectory& directory,
                       host::ReportExchange* report_exchange, Post post)
    : node_(node),
      directory_(directory),
      report_exchange_(report_exchange),
      post_(std::move(post)),
      path_(directory.paths().data + "/" + host::abort_file_name),
      own_{.incarnation = directory.identity().incarnation_high,
           .start = directory.identity().starts,
           .release = checksum(commit(), checksum(version()))} {
  std::optional<host::AbortRecord> stored = host::read_abort_record(directory.disk(), directory.paths().data);
  if (stored && stored->incarnation == own_.incarnation && stored->release == own_.release) {
    earlier_ = stored->abort;
    stored->start = own_.start;
    const host::AbortBytes bytes = host::encode_abort_record(*stored);
    // If this write fails, the only harm is that the doctor overlooks the record until the next abort.
    (void)storage::write_whole_file(directory.disk(), directory.paths().data, host::abort_file_name,
                                    ByteView(bytes.data(), bytes.size()));
  } else if (stored) {
    forget();  // Another release may have the fix.
  }
  if (earlier_.is_repeated()) {
    log_warning(fmt::format("this server has aborted {} times at entry {}. If it does so again, run quorate doctor",
                            earlier_.count, raw(earlier_.entry)));
  }
  publish();

  static std::once_flag is_installed;
  std::call_once(is_installed, [] {
    struct sigaction action{};
    action.sa_sigaction = on_signal;
    action.sa_flags = SA_SIGINFO | SA_RESTART;
    for (const int number : {SIGABRT, SIGSEGV, SIGFPE, SIGILL}) {
      ::sigaction(number, &action, &former_actions.at(static_cast<std::size_t>(number)));
    }
  });
  watch_of_thread = this;
}

AbortWatch::~AbortWatch() {
  watch_of_thread = nullptr;
}

void AbortWatch::on_signal(int number, siginfo_t* info, void* /*context*/) {
  const bool is_fault = info->si_code > 0;
  if (watch_of_thread != nullptr && (is_fault || info->si_pid == ::getpid())) {
    watch_of_thread->record();
  }
  ::sigaction(number, &former_actions.at(static_cast<std::size_t>(number)), nullptr);
  // After a fault, the instruction runs again when the handler returns, and so raises the signal again.
  if (!is_fault) {
    (void)::raise(number);
  }
}

// This runs in a signal handler, so it allocates nothing and takes no lock.
void AbortWatch::record() const {
  host::AbortRecord record = own_;
  // The node counts an entry as applied before executing the entry, and tells the core afterwards.
  if (node_.applied() > node_.core().applied_index()) {
    record.abort = {.entry = node_.applied(), .work = AbortWork::applying};
  } else if (const auto& change = node_.state().pending_change()) {
    record.abort = {.entry = change->asked, .work = AbortWork::changing_members};
  } else {
    return;
  }
  record.abort.count = record.abort.is_at(earlier_) ? earlier_.count + 1 : 1;
  const host::AbortBytes bytes = host::encode_abort_record(record);
  const int file = ::open(path_.c_str(), O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
  if (file < 0) {
    return;
  }
  if (::write(file, bytes.data(), bytes.size()) > 0) {
    ::fsync(file);
  }
  ::close(file);
}

void AbortWatch::forget_if_past() {
  const auto& change = node_.state().pending_change();
  const bool is_pending = earlier_.work == AbortWork::changing_members && change && change->asked == earlier_.entry;
  if (node_.applied() >= earlier_.entry && !is_pending) {
    forget();
    publish();
  }
}

void AbortWatch::forget() {
  earlier_ = {};
  post_([&disk = directory_.disk(), folder = directory_.paths().data] {
    (void)storage::remove_files(disk, folder, host::abort_file_name);
  });
}

void AbortWatch::publish() {
  if (report_exchange_ == nullptr) {
    return;
  }
  if (formats::ServerReport report = report_exchange_->own(); std::exchange(report.abort, earlier_) != earlier_) {
    report_exchange_->set_own(std::move(report));
  }
}

}  // namespace quorate::server
