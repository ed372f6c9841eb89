#include <fmt/format.h>
#include <openssl/crypto.h>
#include <quorate/rsm/member.hpp>
#include <utility>

#include "programs/rsm/member/runner.hpp"
#include "programs/rsm/member/survivor.hpp"

namespace quorate::rsm {
namespace {

// By default OpenSSL frees its tables at exit, while the threads of a global Member may still be using them. The option
// that disables this cleanup works only in the process's first OpenSSL call, so this function runs before the program's
// global constructors.
[[gnu::constructor(1000)]] void keep_openssl_at_exit() {
  (void)::OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, nullptr);
}

Result<void> without_value(Result<std::string> reply) {
  return reply ? Result<void>() : std::unexpected(std::move(reply.error()));
}

Result<void> submit_with(Runner& runner, Result<Call> call, Callback<std::string> done, Timeout timeout) {
  if (!call || !done) {
    return call ? error(Code::invalid, "the callback is empty") : std::unexpected(std::move(call.error()));
  }
  call->on_reply = std::move(done);
  return runner.submit(std::move(*call), timeout);
}

Callback<std::string> ignoring_value(Callback<void> done) {
  if (!done) {
    return nullptr;
  }
  return [done = std::move(done)](Result<std::string> reply) mutable { done(without_value(std::move(reply))); };
}

Result<std::string> wait_for(Runner& runner, Result<Call> call, Timeout timeout) {
  return call ? runner.await(std::move(*call), timeout) : std::unexpected(std::move(call.error()));
}

Result<Call> write_call(std::string_view command) {
  if (command.size() > bytes_max) {
    return error(Code::invalid, fmt::format("a command has at most {} bytes, not {}", bytes_max, command.size()));
  }
  return Call{.bytes = std::string(command)};
}

Result<Call> members_call(const Runner& runner, const Members& members) {
  const Result<node::ServerList> lines = lines_of(members);
  if (!lines) {
    return std::unexpected(lines.error());
  }
  if (runner.may_found_alone() && members.size() > 1) {
    return error(Code::invalid,
                 "this member lists only itself, so it would found a second group after losing its disk. Open it again "
                 "with the new list; it then adds the new members by itself");
  }
  return Call{.kind = Call::Kind::set_members, .bytes = node::describe(*lines)};
}

Call transfer_call(std::uint32_t id) {
  return {.kind = Call::Kind::transfer, .target = id == 0 ? NodeId{} : node_id(id)};
}

Call::Kind read_kind(bool is_local) {
  return is_local ? Call::Kind::local_read : Call::Kind::read;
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

Result<std::shared_ptr<Runner>> MemberBase::start(const Options& options, Maker maker) {
  try {
    Result<Settings> settings = settings_of(options);
    return settings ? Runner::start(std::move(*settings), std::move(maker))
                    : std::unexpected(std::move(settings.error()));
  } catch (...) {
    return error_of_exception();
  }
}

Result<Rescued> MemberBase::rescue_state(const Options& options, const std::filesystem::path& to, const Maker& maker) {
  try {
    const Result<Settings> settings = settings_of(options);
    return settings ? rescue_directory(*settings, maker, to) : std::unexpected(settings.error());
  } catch (...) {
    return error_of_exception();
  }
}

Result<std::string> MemberBase::write(std::string_view command, Timeout timeout) {
  return wait_for(*runner_, write_call(command), timeout);
}

Result<void> MemberBase::write_async(std::string_view command, Callback<std::string> done, Timeout timeout) {
  return submit_with(*runner_, write_call(command), std::move(done), timeout);
}

Result<void> MemberBase::set_members(const Members& members, Timeout timeout) {
  return without_value(wait_for(*runner_, members_call(*runner_, members), timeout));
}

Result<void> MemberBase::set_members_async(const Members& members, Callback<void> done, Timeout timeout) {
  return submit_with(*runner_, members_call(*runner_, members), ignoring_value(std::move(done)), timeout);
}

Result<void> MemberBase::transfer_leadership(std::uint32_t id, Timeout timeout) {
  return without_value(runner_->await(transfer_call(id), timeout));
}

Result<void> MemberBase::transfer_leadership_async(std::uint32_t id, Callback<void> done, Timeout timeout) {
  return submit_with(*runner_, transfer_call(id), ignoring_value(std::move(done)), timeout);
}

Result<void> MemberBase::snapshot(Timeout timeout) {
  return without_value(runner_->await({.kind = Call::Kind::snapshot}, timeout));
}

Result<void> MemberBase::snapshot_async(Callback<void> done, Timeout timeout) {
  return submit_with(*runner_, Call{.kind = Call::Kind::snapshot}, ignoring_value(std::move(done)), timeout);
}

Result<void> MemberBase::read_state(const std::function<void(const StateMachine&)>& reader, Timeout timeout,
                                    bool is_local) {
  return without_value(runner_->await({.kind = read_kind(is_local)}, timeout, &reader));
}

Result<void> MemberBase::read_state_async(Callback<const StateMachine*> done, Timeout timeout, bool is_local) {
  return done ? runner_->submit({.kind = read_kind(is_local), .on_read = std::move(done)}, timeout)
              : error(Code::invalid, "the callback is empty");
}

Result<void> MemberBase::accept_loss() {
  Shared& shared = runner_->shared();
  if (!shared.status.get().is_repairing) {
    return error(Code::refused, "this member is not waiting for lost entries");
  }
  const std::scoped_lock lock(shared.mutex);
  if (shared.loss_refusal) {
    return error(Code::refused, *shared.loss_refusal);
  }
  shared.accepts_loss = true;
  return {};
}

Status MemberBase::status() const {
  return runner_->shared().status.get();
}

}  // namespace quorate::rsm
