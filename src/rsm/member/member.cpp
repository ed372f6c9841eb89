#include <fmt/format.h>
#include <future>
#include <quorate/rsm/member.hpp>
#include <utility>

#include "rsm/member/runner.hpp"

namespace quorate::rsm {
namespace {

// Calls begin(callback), and waits for that callback.
template <class T, class Begin>
Result<T> await_call(const Runner& runner, Begin begin) {
  if (runner.is_own_thread()) {
    return error(Code::invalid, "a call that waits would block the member's own thread; use the form with a callback");
  }
  std::promise<Result<T>> promise;
  std::future<Result<T>> future = promise.get_future();
  const Result<void> begun =
      begin([promise = std::move(promise)](Result<T> result) mutable { promise.set_value(std::move(result)); });
  if (!begun) {
    return std::unexpected(begun.error());
  }
  try {
    return future.get();
  } catch (const std::future_error&) {
    return error(Code::unknown, "the member has stopped, because a callback threw");
  }
}

std::unexpected<Error> no_callback() {
  return error(Code::invalid, "the callback is empty");
}

}  // namespace

MemberBase::MemberBase(std::shared_ptr<Runner> runner) : runner_(std::move(runner)) {}
MemberBase::MemberBase(MemberBase&& other) noexcept = default;

MemberBase& MemberBase::operator=(MemberBase&& other) noexcept {
  const MemberBase former(std::exchange(runner_, std::move(other.runner_)));
  return *this;
}

MemberBase::~MemberBase() {
  if (runner_) {
    runner_->stop();
  }
}

Result<std::shared_ptr<Runner>> MemberBase::start(const Options& options, Factory make) {
  Result<Settings> settings = settings_of(options);
  return settings ? Runner::start(std::move(*settings), make) : std::unexpected(std::move(settings.error()));
}

Result<std::string> MemberBase::write(std::string_view command, Timeout timeout) {
  return await_call<std::string>(*runner_, [&](auto done) { return write_async(command, std::move(done), timeout); });
}

Result<void> MemberBase::write_async(std::string_view command, Callback<std::string> done, Timeout timeout) {
  if (command.size() > bytes_max) {
    return error(Code::invalid, fmt::format("a command has at most {} bytes, not {}", bytes_max, command.size()));
  }
  return done ? runner_->submit({.bytes = std::string(command), .on_reply = std::move(done)}, timeout) : no_callback();
}

Result<void> MemberBase::set_members(const Members& members, Timeout timeout) {
  return await_call<void>(*runner_, [&](auto done) { return set_members_async(members, std::move(done), timeout); });
}

Result<void> MemberBase::set_members_async(const Members& members, Callback<void> done, Timeout timeout) {
  const Result<node::ServerList> lines = lines_of(members);
  if (!lines || !done) {
    return lines ? no_callback() : std::unexpected(lines.error());
  }
  if (runner_->lists_only_itself() && members.size() > 1) {
    return error(Code::invalid,
                 "this member lists only itself, so it would found a second group after losing its disk. Open it again "
                 "with the new list; it then adds the new members by itself");
  }
  auto on_reply = [done = std::move(done)](Result<std::string> reply) mutable {
    done(reply ? Result<void>() : std::unexpected(std::move(reply.error())));
  };
  return runner_->submit(
      {.kind = Call::Kind::set_members, .bytes = node::describe(*lines), .on_reply = std::move(on_reply)}, timeout);
}

Result<void> MemberBase::read_state(const std::function<void(const StateMachine&)>& reader, Timeout timeout) {
  std::exception_ptr thrown;
  Result<void> outcome = await_call<void>(*runner_, [&](auto done) {
    auto on_read = [&, done = std::move(done)](Result<const StateMachine*> state) mutable {
      try {
        if (state) {
          reader(**state);
        }
      } catch (...) {
        thrown = std::current_exception();
      }
      done(state ? Result<void>() : std::unexpected(std::move(state.error())));
    };
    return read_state_async(std::move(on_read), timeout);
  });
  if (thrown) {
    std::rethrow_exception(thrown);
  }
  return outcome;
}

Result<void> MemberBase::read_state_async(Callback<const StateMachine*> done, Timeout timeout) {
  return done ? runner_->submit({.kind = Call::Kind::read, .on_read = std::move(done)}, timeout) : no_callback();
}

Result<void> MemberBase::accept_loss() {
  Shared& shared = runner_->shared();
  const std::scoped_lock lock(shared.mutex);
  if (!shared.status.is_repairing) {
    return error(Code::refused, "this member is not waiting for lost entries");
  }
  if (shared.loss_refusal) {
    return error(Code::refused, "going on could leave two groups: " + *shared.loss_refusal +
                                    ". Open the absent members, or list the group's real members in Options::members");
  }
  shared.accepts_loss = true;
  return {};
}

Status MemberBase::status() const {
  const Shared& shared = runner_->shared();
  const std::scoped_lock lock(shared.mutex);
  return shared.status;
}

}  // namespace quorate::rsm
