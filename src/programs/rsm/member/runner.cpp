#include "programs/rsm/member/runner.hpp"

#include <algorithm>
#include <new>
#include <system_error>
#include <utility>

#include "programs/rsm/member/member_thread.hpp"
#include "programs/rsm/member/threaded_host.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "support/net/clock.hpp"

namespace quorate::rsm {

namespace {

constexpr const char* no_group_yet =
    "this member had not joined its group until the timeout; the others must run, with the same application, secret "
    "and list of members";
constexpr const char* not_admitted_yet =
    "no group had admitted this member until the timeout; Options::members must name a present member, and "
    "set_members() this one. After a rescue, a majority of the listed members must run";

Timeout bounded(Timeout timeout) {
  return std::clamp<Timeout>(timeout, Timeout{}, timeout_max);
}

thread_local const Runner* running_here = nullptr;

}  // namespace

std::unexpected<Error> error_of_exception() {
  try {
    try {
      throw;
    } catch (const std::system_error& trouble) {
      return error(Code::unusable, trouble.what());
    } catch (const std::bad_alloc&) {
      throw;
    } catch (...) {
      return error(Code::failed, describe_exception());
    }
  } catch (const std::bad_alloc&) {  // Making the other messages needs memory too.
    return error(Code::unusable, describe_exception());
  }
}

Result<std::shared_ptr<Runner>> Runner::start(Settings settings, Maker maker) {
  auto runner = std::make_shared<Runner>(std::move(settings), std::move(maker));
  runner->thread_ = start_member_thread("rsm", [runner] { runner->run(); });
  if (const auto opened = runner->opening_.wait(timeout_max).value_or(std::string()); !opened) {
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
  call.deadline = after_ms(net::monotonic_now(), bounded(timeout).count());
  const Result<bool> is_first = shared_.calls.push(std::move(call));
  if (!is_first) {
    return std::unexpected(is_first.error());
  }
  if (*is_first) {
    shared_.waker.wake();
  }
  return {};
}

// Waits a little longer than the timeout, so that the member's thread can report the exact reason for it.
Result<std::string> Runner::await(Call&& call, Timeout timeout, const Waiter::Reader* reader) {
  constexpr Timeout grace{30};
  if (is_own_thread()) {
    return error(Code::invalid, "a call that waits would block the member's own thread; use the form with a callback");
  }
  const bool has_effect = reader == nullptr && call.kind != Call::Kind::snapshot;
  const auto waiter = std::make_shared<Waiter>();
  waiter->attach(call, reader);
  if (const Result<void> submitted = submit(std::move(call), timeout); !submitted) {
    return std::unexpected(submitted.error());
  }
  if (std::optional<Result<std::string>> result = waiter->wait(bounded(timeout) + grace)) {
    return std::move(*result);
  }
  const bool was_taken = !shared_.calls.withdraw(waiter.get());
  return error(was_taken && has_effect ? Code::unknown : Code::refused,
               "at the timeout this member was busy with its start or its end, or its process was overloaded");
}

void Runner::announce(const Result<void>& opened) {
  is_open_ = true;
  opening_.finish(opened ? Result<std::string>() : std::unexpected(opened.error()));
}

void Runner::run() {
  running_here = this;
  Result<void> outcome;
  try {
    outcome = serve();
  } catch (...) {
    outcome = error_of_exception();
  }
  try {
    if (!outcome && is_open_ && !shared_.must_stop) {
      report_failure(outcome.error());
    }
    announce(outcome);
    shared_.calls.close(outcome ? "the member has been closed" : "the member has stopped: " + outcome.error().message);
  } catch (...) {
    opening_.finish(error_of_exception());  // Memory is still lacking, or a last callback has thrown.
  }
}

void Runner::report_failure(const Error& why) {
  shared_.status.update([&why](Status& status) {
    status.is_serving = status.is_voter = false;
    status.leader = 0;
    status.failure = why;
    return false;
  });
  settings_.start.logger.error("the member has stopped: " + why.message);
  shared_.status.deliver_news();
}

Result<void> Runner::serve() {
  storage::PosixDisk disk;
  // A group of one normally waits for nobody, so open() stays to return the errors of its whole start.
  constexpr std::int64_t lone_wait_ms_max = 5000;
  const MonoTime returns_at = after_ms(net::monotonic_now(), may_found_alone() ? lone_wait_ms_max : 0);
  bool is_waiting = false;
  const auto announce_wait = [&](MonoTime now) {
    if (is_waiting && !is_open_ && now >= returns_at) {
      announce({});
    }
  };
  const host::WaitHooks hooks{.should_stop = [this] { return shared_.must_stop.load(); },
                              .on_waiting =
                                  [&] {
                                    is_waiting = true;
                                    announce_wait(net::monotonic_now());
                                  },
                              .attend =
                                  [&](MonoTime now) {
                                    announce_wait(now);
                                    shared_.calls.expire(now, [this] {
                                      return settings_.peers.cluster.only_joins ? not_admitted_yet : no_group_yet;
                                    });
                                  }};
  for (;;) {
    ThreadedHost host(maker_, settings_.start.paths.data, [this] { shared_.waker.wake(); }, hooks.should_stop);
    Result<OpenedMember> opened = open_member(settings_, host, disk, hooks);
    if (!opened) {
      return shared_.must_stop ? Result<void>() : std::unexpected(std::move(opened.error()));
    }
    MemberLoop loop(settings_, host, std::move(*opened), shared_);
    if (loop.load()) {
      announce({});
    }
    const Result<host::RestartReason> restart_reason = loop.run();
    if (!restart_reason || *restart_reason == host::RestartReason::none) {
      return restart_reason ? Result<void>() : std::unexpected(restart_reason.error());
    }
    settings_.start.begins_anew = *restart_reason == host::RestartReason::begin_anew;
  }
}

}  // namespace quorate::rsm
