#include "zookeeper/client/public/client_calls.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <future>

#include "support/net/clock.hpp"
#include "zookeeper/client/session_core.hpp"

namespace quorate::client {
namespace {

// Returns a new id for a watcher, watch or listener. The ids start at 2^63 so as not to collide with a session's
// serials.
std::uint64_t next_public_number() {
  static std::atomic<std::uint64_t> next{std::uint64_t{1} << 63U};
  return next++;
}

}  // namespace
}  // namespace quorate::client

namespace quorate::zk {

struct Watcher::Shared {
  std::move_only_function<void(const Event&)> function;
  std::uint64_t owner = client::next_public_number();
  client::CallbackGate gate{};
};

std::shared_ptr<Watcher::Shared> Watcher::share(std::move_only_function<void(const Event&)> function) {
  return function ? std::make_shared<Shared>(Shared{.function = std::move(function)}) : nullptr;
}

}  // namespace quorate::zk

namespace quorate::client {

void ClientCalls::attach(Request& request, const zk::Watcher& watcher) const {
  const bool is_persistent = request.opcode == wire::Opcode::add_watch;
  if (runtime_.is_forked() || !watcher.shared_) {
    if (is_persistent) {
      request.refuse(zk::Code::bad_arguments, "add_watch needs a watcher");
    }
    return;
  }
  // While the callback thread is backlogged, the events of a persistent watch are replaced by one resync event. It is
  // delivered after the dropped events occurred, so a read in its handler sees their changes.
  auto is_resync_queued = is_persistent ? std::make_shared<std::atomic<bool>>(false) : nullptr;
  const Deliverer deliver = runtime_.deliverer(watcher.shared_->gate);
  auto on_event =
      [user = deliver.lend(watcher.shared_), deliver, is_resync_queued, load = &runtime_.loop().load,
       path = std::string(without_chroot(request.server_path(), request.chroot_bytes))](const zk::Event& event) {
        const bool is_last = event.type == zk::EventType::removed || event.type == zk::EventType::session_expired;
        if (!is_resync_queued || is_last || !deliver.is_backlogged()) {
          deliver([user, event] { user->function(event); });
          return;
        }
        ++load->events_dropped;
        if (!is_resync_queued->exchange(true)) {
          deliver([user, is_resync_queued, path] {
            *is_resync_queued = false;
            user->function({.type = zk::EventType::resync, .path = path});
          });
        }
      };
  request.watch({.owner = watcher.shared_->owner, .serial = next_public_number()}, std::move(on_event));
}

void ClientCalls::unwatch(const zk::Watcher& watcher) const {
  if (watcher.shared_ && !runtime_.is_forked()) {
    watcher.shared_->gate.close();
    runtime_.post([owner = watcher.shared_->owner](Session& session) { session.core().cancel_owner(owner); });
  }
}

zk::Result<void> ClientCalls::admit(const Request& request) const {
  if (runtime_.is_forked()) {
    return runtime_.check_can_block();
  }
  IoLoop::Load& load = runtime_.loop().load;
  if (load.is_closed) {
    return std::unexpected(request.error(zk::Code::closed, "the client was closed"));
  }
  const zk::Options& options = runtime_.options();
  if (load.calls.fetch_add(1, std::memory_order_relaxed) >= options.max_pending_calls ||
      load.bytes.load(std::memory_order_relaxed) >= options.max_pending_bytes) {
    load.calls.fetch_sub(1, std::memory_order_relaxed);
    ++load.calls_rejected;
    return std::unexpected(request.error(zk::Code::queue_full, "not sent, because too many calls are pending"));
  }
  load.bytes.fetch_add(request.body.size(), std::memory_order_relaxed);
  return {};
}

void ClientCalls::submit(Request&& request, const zk::CallOptions& call) const {
  request.begin(call, runtime_.options(), net::monotonic_now());
  runtime_.loop().submit(std::move(request));
}

zk::ListenerId ClientCalls::add_listener(StateHandler listener) {
  const std::uint64_t number = next_public_number();
  if (runtime_.is_forked() || !listener) {
    return zk::ListenerId{number};
  }
  const CallbackGate gate;
  {
    const std::lock_guard lock(mutex_);
    listeners_.emplace(zk::ListenerId{number}, gate);
  }
  const Deliverer deliver = runtime_.deliverer(gate);
  auto on_change = [user = deliver.lend(std::make_shared<StateHandler>(std::move(listener))),
                    deliver](const zk::StateChange& change) { deliver([user, change] { (*user)(change); }); };
  runtime_.post([number, on_change = std::move(on_change)](Session& session) mutable {
    on_change(session.core().last_change());
    session.core().add_listener({.owner = number}, std::move(on_change));
  });
  return zk::ListenerId{number};
}

void ClientCalls::remove_listener(zk::ListenerId id) {
  if (runtime_.is_forked()) {
    return;
  }
  std::unique_lock lock(mutex_);
  if (const auto listener = listeners_.extract(id)) {
    lock.unlock();
    listener.mapped().close();
    runtime_.post([id](Session& session) { session.core().cancel_owner(std::to_underlying(id)); });
  }
}

zk::Result<void> ClientCalls::flush(zk::Duration timeout) const {
  if (zk::Result<void> allowed = runtime_.check_can_block(); !allowed) {
    return allowed;
  }
  if (runtime_.is_callback_thread()) {
    return zk::error(zk::Code::would_deadlock, "a callback cannot wait for the callbacks behind it");
  }
  std::promise<void> promise;
  const std::future<void> flushed = promise.get_future();
  runtime_.post([queue = &runtime_.callbacks(), promise = std::move(promise)](Session& session) mutable {
    session.core().after_pending_calls([queue, promise = std::move(promise)]() mutable {
      queue->push([promise = std::move(promise)]() mutable { promise.set_value(); });
    });
  });
  // The limit keeps the clock's arithmetic from overflowing.
  if (flushed.wait_for(std::min<zk::Duration>(timeout, std::chrono::years(100))) != std::future_status::ready) {
    return zk::error(zk::Code::deadline_exceeded, "calls or callbacks are still pending");
  }
  return {};
}

}  // namespace quorate::client
