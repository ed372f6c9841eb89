#include "programs/cli/guard/wrappers.hpp"

#include <array>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <quorate/lock.hpp>
#include <quorate/queue.hpp>
#include <quorate/registry.hpp>
#include <ranges>
#include <unistd.h>
#include <utility>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/guard/guard.hpp"
#include "support/base/excerpt.hpp"
#include "support/base/text.hpp"
#include "support/net/address.hpp"
#include "zookeeper/replica/common/lock_hold.hpp"

namespace quorate::cli::guard {
namespace {

// The timeout for releasing a lost grant. It is short because the servers are probably unreachable, and the end of the
// session removes the znodes anyway.
constexpr zk::Duration release_after_loss{1000};

// The timeout for each request that follows a wait in vain, so that the command ends near its --timeout.
constexpr zk::Duration after_giving_up{1000};

// A create that is held back also delays the session's later requests, so a client sees only silence.
void report_possible_hold(const std::string& name) {
  report(name,
         fmt::format("the server is slow or unreachable, or holds new locks back after a recovery. That hold ends "
                     "by itself. If quorate doctor shows it and all clients of the old cluster have stopped, an "
                     "operator can run quorate sessions end {}",
                     hex_id(raw(replica::lock_hold_session))));
}

int wrapper_failure(const std::string& name, const zk::Error& error) {
  report(name, to_string(error));
  return exit_failed;
}

std::string host_and_pid() {
  std::array<char, 256> host{};
  (void)::gethostname(host.data(), host.size() - 1);
  return std::string(host.data()) + ":" + std::to_string(::getpid());
}

std::unique_ptr<zk::Lock> make_lock(zk::Client& client, const WrapperOptions& options, zk::HolderCallbacks callbacks) {
  zk::LockOptions how{.identifier = options.id.empty() ? host_and_pid() : options.id,
                      .callbacks = std::move(callbacks)};
  if (options.slots > 0) {
    return std::make_unique<zk::Semaphore>(client, options.path, options.slots, std::move(how));
  }
  if (options.is_shared) {
    return std::make_unique<zk::ReadLock>(client, options.path, std::move(how));
  }
  return std::make_unique<zk::Mutex>(client, options.path, std::move(how));
}

// Says who holds a lock that --try did not get. That takes another read, whose failure changes only the message.
// Sets `is_silent` if the server does not answer it.
std::string describe_holders(zk::Client& client, const WrapperOptions& options, bool& is_silent) {
  constexpr std::size_t named_max = 3;
  const zk::Duration timeout = options.is_try ? zk::Duration(5000) : after_giving_up;
  zk::Result<std::vector<zk::Contender>> holders =
      options.slots > 0 ? zk::list_semaphore_contenders(client, options.path, options.slots, timeout)
                        : zk::list_contenders(client, options.path, timeout);
  if (!holders) {
    is_silent = holders.error().code == zk::Code::deadline_exceeded;
    return "was not acquired, and its contenders cannot be read: " + to_string(holders.error());
  }
  std::erase_if(*holders, [](const zk::Contender& contender) { return !contender.holds; });
  if (holders->empty()) {
    return "was busy, but has no holder now";
  }
  std::string text;
  for (const zk::Contender& holder : *holders | std::views::take(named_max)) {
    append_item(
        text,
        fmt::format("{} ({}, fence {})",
                    holder.identifier.empty() ? "a client without an id" : "'" + excerpt(holder.identifier) + "'",
                    holder.session_id == 0 ? "persistent znode " + holder.path : "session " + hex_id(holder.session_id),
                    holder.fence));
  }
  if (holders->size() > named_max) {
    text += fmt::format(" and {} more", holders->size() - named_max);
  }
  // Readers alone would not have kept a reader out.
  return "is held by " + text + (options.is_shared && holders->front().is_shared ? ", and a writer was waiting" : "");
}

// Acquires a lock or a queue item, honoring --try and --timeout. On failure, returns the exit code. If either gets
// nothing, `describe_busy` returns the words that follow the path in the message.
template <class T, class Try, class Start, class Describe>
std::expected<T, int> obtain(Guard& guard, const std::string& name, const WrapperOptions& options, Try try_once,
                             Start start, Describe describe_busy) {
  auto result = std::make_shared<std::optional<zk::Result<T>>>();
  if (options.is_try) {
    zk::Result<std::optional<T>> tried = try_once();
    if (tried && !*tried) {
      report(name, options.path + " " + describe_busy());
      return std::unexpected(exit_not_acquired);
    }
    *result = tried ? zk::Result<T>(std::move(**tried)) : std::unexpected(tried.error());
  } else {
    const zk::Result<void> started = start([&guard, result](zk::Result<T> got) {
      guard.post([result, got = std::move(got)]() mutable { *result = std::move(got); });
    });
    if (!started) {
      *result = std::unexpected(started.error());
    }
  }
  const zk::Duration timeout = options.timeout_ms > 0 ? zk::Duration(options.timeout_ms) : zk::forever;
  if (const std::optional<int> code = guard.await([&] { return result->has_value(); }, timeout)) {
    if (*code == exit_not_acquired) {
      report(name, options.path + " " + describe_busy());
    }
    return std::unexpected(*code);
  }
  if (!**result) {
    const int code = wrapper_failure(name, (*result)->error());
    if (options.is_try && (*result)->error().code == zk::Code::deadline_exceeded) {
      report_possible_hold(name);
    }
    return std::unexpected(code);
  }
  return std::move(***result);
}

// Releases the lock or item. A failure is only a warning, because the command has run and the end of the session also
// releases it.
template <class Recipe>
void give_back(Recipe& recipe, const std::string& name, const Guard& guard) {
  const zk::Result<void> released = recipe.release(guard.is_lost() ? release_after_loss : zk::Duration(0));
  if (!released && !guard.is_lost()) {
    report(name, "warning: not released before the session ends: " + to_string(released.error()));
  }
}

// Leaves the line after a wait in vain. If that takes long, it is left to the end of the session.
template <class Recipe>
void leave_line(Recipe& recipe, const std::string& name, const WrapperOptions& options) {
  if (const zk::Result<void> left = recipe.release(after_giving_up); !left) {
    report(name, "warning: not released before the session ends: " + to_string(left.error()));
    if (!options.is_try && left.error().code == zk::Code::deadline_exceeded) {
      report_possible_hold(name);
    }
  }
}

}  // namespace

int run_locked(const std::string& name, const WrapperOptions& options) {
  zk::Result<zk::Client> client = open_session(options.connection, /*renew_session=*/true);
  if (!client) {
    return wrapper_failure(name, client.error());
  }
  Guard guard(name);
  const std::unique_ptr<zk::Lock> lock = make_lock(*client, options, guard.callbacks());
  bool is_silent = false;
  const std::expected<zk::Grant, int> grant = obtain<zk::Grant>(
      guard, name, options, [&] { return lock->try_acquire(); },
      [&](zk::Callback<zk::Grant> done) { return lock->acquire_async(std::move(done)); },
      [&] { return describe_holders(*client, options, is_silent); });
  if (!grant) {
    if (is_silent) {
      report_possible_hold(name);
    } else {
      leave_line(*lock, name, options);
    }
    return grant.error();
  }
  if (!options.no_kill) {
    guard.enforce(grant->deadline);
  }
  const std::vector<std::string> variables{"QUORATE_FENCE=" + std::to_string(grant->fence),
                                           "QUORATE_LOCK=" + grant->path};
  int status = options.on_gain.empty() ? 0 : guard.run({{"/bin/sh", "-c", options.on_gain}, variables});
  // A termination signal arrived during the --on-gain hook, which still exited with 0. Do not start the command.
  if (status == 0 && guard.forwarded_signal() != 0) {
    status = 128 + guard.forwarded_signal();
  } else if (status == 0) {
    status = guard.run({options.command, variables});
  } else if (!guard.is_lost()) {
    report(name, "--on-gain ended with status " + std::to_string(status) + ", so the command was not started");
    status = exit_failed;
  }
  const bool is_lost = guard.is_lost();
  if (!is_lost) {
    give_back(*lock, name, guard);
  }
  guard.forget_grant();
  if (const int hook = options.on_loss.empty() ? 0 : guard.run({{"/bin/sh", "-c", options.on_loss}, variables})) {
    report(name, "warning: --on-loss ended with status " + std::to_string(hook));
  }
  if (is_lost) {
    give_back(*lock, name, guard);
  }
  return status;
}

int run_queue_take(const WrapperOptions& options) {
  const std::string name = "queue take";
  zk::Result<zk::Client> client = open_session(options.connection, /*renew_session=*/true);
  if (!client) {
    return wrapper_failure(name, client.error());
  }
  Guard guard(name);
  zk::Queue queue(*client, options.path,
                  {.max_attempts = options.max_attempts,
                   .callbacks = guard.callbacks(),
                   .retry_delay = zk::Duration(options.retry_delay_ms),
                   .max_retry_delay = zk::Duration(options.max_retry_delay_ms)});
  std::expected<zk::QueueItem, int> item = obtain<zk::QueueItem>(
      guard, name, options, [&] { return queue.try_take(); },
      [&](zk::Callback<zk::QueueItem> done) { return queue.take_async(std::move(done)); },
      [] { return "has nothing to grant right now"; });
  if (!item) {
    leave_line(queue, name, options);
    return item.error();
  }
  if (!options.no_kill) {
    guard.enforce(item->claim.deadline);
  }
  const int status = guard.run({options.command,
                                {"QUORATE_ITEM=" + item->name, "QUORATE_FENCE=" + std::to_string(item->claim.fence)},
                                std::move(item->data)});
  if (status != 0) {
    give_back(queue, name, guard);
    return status;
  }
  const zk::Result<void> completed = queue.complete();
  if (!completed) {
    report(name, "the command succeeded, but the item may be delivered again: " + to_string(completed.error()));
    return completed.error().code == zk::Code::lost ? exit_lost : exit_failed;
  }
  return 0;
}

int run_registered(const WrapperOptions& options) {
  const std::string name = "register";
  const Result<net::HostPort> address = net::parse_host_port(options.address, 0);
  if (!address || address->port == 0) {
    report(name, "'" + options.address + "' is not HOST:PORT");
    return exit_failed;
  }
  zk::Result<zk::Client> client = open_session(options.connection, /*renew_session=*/true);
  if (!client) {
    return wrapper_failure(name, client.error());
  }
  Guard guard(name);
  std::optional<zk::Result<void>> first;
  const auto on_status = [&](const zk::Result<void>& status) {
    if (!first) {
      first = status;
    } else {
      report(name, status ? "registered again" : "warning: not registered: " + to_string(status.error()));
    }
  };
  zk::Result<zk::GroupMember> member = zk::register_service(
      *client, options.path,
      {.host = address->host, .port = address->port, .id = options.id, .payload = options.payload},
      [&](const zk::Result<void>& status) { guard.post([&on_status, status] { on_status(status); }); });
  if (!member) {
    return wrapper_failure(name, member.error());
  }
  if (const std::optional<int> code = guard.await([&] { return first.has_value(); })) {
    return *code;
  }
  if (!*first) {
    return wrapper_failure(name, first->error());
  }
  const int status = guard.run({options.command});
  if (const zk::Result<void> left = member->leave(); !left) {
    report(name, "warning: the registration stays until the session ends: " + to_string(left.error()));
  }
  return status;
}

}  // namespace quorate::cli::guard
