#include "rsm/member/runner.hpp"

#include <algorithm>
#include <csignal>
#include <pthread.h>
#include <system_error>
#include <utility>

#include "net/clock.hpp"
#include "storage/posix_disk.hpp"

namespace quorate::rsm {

namespace {

constexpr std::chrono::hours timeout_max{24 * 365};  // A longer one would overflow the clock.

constexpr const char* no_group_yet =
    "this member had not joined its group until the timeout; the others must run, with the same application, secret "
    "and list of members";

thread_local const Runner* running_here = nullptr;

// The program's signals go to the program's threads. The disk threads inherit this mask.
void block_signals() {
  sigset_t signals;
  sigfillset(&signals);
  for (const int fault : {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGPROF}) {
    sigdelset(&signals, fault);
  }
  pthread_sigmask(SIG_BLOCK, &signals, nullptr);
}

}  // namespace

Result<std::shared_ptr<Runner>> Runner::start(Settings settings, Factory make) {
  auto runner = std::make_shared<Runner>(std::move(settings), make);
  std::future<Result<void>> opening = runner->opening_->get_future();
  try {
    runner->thread_ = std::thread([runner] { runner->run(); });
  } catch (const std::system_error& trouble) {
    return error(Code::unusable, std::string("cannot start the member's thread: ") + trouble.what());
  }
  if (const Result<void> opened = opening.get(); !opened) {
    runner->stop();
    return std::unexpected(opened.error());
  }
  return runner;
}

void Runner::stop() {
  shared_.must_stop = true;
  shared_.waker.wake();
  if (is_own_thread()) {
    thread_.detach();
  } else {
    thread_.join();
  }
}

bool Runner::is_own_thread() const {
  return running_here == this;
}

Result<void> Runner::submit(Call&& call, Timeout timeout) {
  call.deadline = after_ms(net::monotonic_now(), std::clamp<Timeout>(timeout, Timeout{}, timeout_max).count());
  const Result<bool> is_first = shared_.calls.push(std::move(call));
  if (!is_first) {
    return std::unexpected(is_first.error());
  }
  if (*is_first) {
    shared_.waker.wake();
  }
  return {};
}

void Runner::announce(const Result<void>& opened) {
  if (opening_) {
    opening_->set_value(opened);
    opening_.reset();
  }
}

void Runner::run() {
  running_here = this;
  pthread_setname_np(pthread_self(), "rsm");
  block_signals();
  Result<void> outcome;
  try {
    outcome = serve();
  } catch (...) {
    outcome = error(Code::failed, describe_exception());  // A constructor of the user's, or no thread is left.
  }
  if (!outcome && !opening_ && !shared_.must_stop) {
    settings_.start.logger.error("the member has stopped: " + outcome.error().message);
    const std::scoped_lock lock(shared_.mutex);
    shared_.status.is_serving = false;
    shared_.status.failure = outcome.error();
  }
  announce(outcome);
  shared_.calls.close(outcome ? "the member has been closed" : "the member has stopped: " + outcome.error().message);
}

Result<void> Runner::serve() {
  storage::PosixDisk disk;
  const host::WaitHooks hooks{.should_stop = [this] { return shared_.must_stop.load(); },
                              .on_waiting = [this] { announce({}); },
                              .attend = [this](MonoTime now) { shared_.calls.expire(now, no_group_yet); }};
  for (;;) {
    Result<OpenedMember> opened = open_member(settings_, make_, disk, hooks);
    if (!opened) {
      return shared_.must_stop ? Result<void>() : std::unexpected(std::move(opened.error()));
    }
    MemberLoop loop(settings_, make_, std::move(*opened), shared_);
    announce({});
    const Result<host::Sequel> sequel = loop.run();
    if (!sequel || *sequel == host::Sequel::none) {
      return sequel ? Result<void>() : std::unexpected(sequel.error());
    }
    settings_.start.begins_anew = *sequel == host::Sequel::begin_anew;
  }
}

}  // namespace quorate::rsm
