#pragma once

// Carries a zk::Client's calls to the I/O thread, and their results, watch events and state changes back: to the
// waiting thread or to the callback thread.

#include <map>
#include <mutex>
#include <utility>

#include "zookeeper/client/io/io_loop.hpp"
#include "zookeeper/client/io/latch.hpp"
#include "zookeeper/client/runtime.hpp"

namespace quorate::client {

class ClientCalls {
 public:
  explicit ClientCalls(Runtime& runtime) : runtime_(runtime) {}

  [[nodiscard]] const Operations& operations() const { return runtime_.loop().operations(); }

  // Adds the watcher, if it is not empty, to a read or an addWatch.
  template <class T>
  [[nodiscard]] Operation<T> watched(Operation<T> operation, const zk::Watcher& watcher) const {
    attach(operation.request, watcher);
    return operation;
  }

  // The session completes every request by its deadline, so this needs no timeout of its own.
  template <class T>
  zk::Result<T> blocking(Operation<T> operation, const zk::CallOptions& call) const {
    if (zk::Result<void> allowed = runtime_.check_can_block(); !allowed) {
      return std::unexpected(std::move(allowed.error()));
    }
    struct Slot {
      zk::Result<T> (*decode)(const Answer&);
      zk::Result<T> result{};
      Latch latch{};
    } slot{.decode = operation.decode};
    operation.request.done = [&slot](const Answer& answer) {
      slot.result = slot.decode(answer);
      slot.latch.open();
    };
    submit(std::move(operation.request), call);
    slot.latch.wait();
    return std::move(slot.result);
  }

  template <class T>
  zk::Result<void> async(Operation<T> operation, zk::Callback<T> done, const zk::CallOptions& call) const {
    zk::Result<void> admitted = admit(operation.request);
    if (!admitted) {
      return admitted;
    }
    // One allocation serves both the I/O thread and the callback thread. Each closure captures a single pointer, and so
    // needs no allocation of its own.
    struct Pending {
      zk::Result<T> (*decode)(const Answer&);
      zk::Callback<T> done;
      IoLoop::Load* load;
      CallbackQueue* queue;
      zk::Result<T> result{};
    };
    auto made =
        std::make_unique<Pending>(operation.decode, std::move(done), &runtime_.loop().load, &runtime_.callbacks());
    operation.request.done = [pending = std::move(made)](const Answer& answer) mutable {
      pending->load->bytes.fetch_sub(answer.request.body.size(), std::memory_order_relaxed);
      pending->result = pending->decode(answer);
      CallbackQueue& queue = *pending->queue;
      queue.push([finished = std::move(pending)] {
        finished->load->calls.fetch_sub(1, std::memory_order_relaxed);
        if (finished->done) {
          finished->done(std::move(finished->result));
        }
      });
    };
    submit(std::move(operation.request), call);
    return admitted;
  }

  void unwatch(const zk::Watcher& watcher) const;
  zk::ListenerId add_listener(StateHandler listener);
  void remove_listener(zk::ListenerId id);
  // Waits until the callbacks of all earlier calls and events have run.
  zk::Result<void> flush(zk::Duration timeout) const;

 private:
  void attach(Request& request, const zk::Watcher& watcher) const;
  [[nodiscard]] zk::Result<void> admit(const Request& request) const;
  void submit(Request&& request, const zk::CallOptions& call) const;

  Runtime& runtime_;
  std::mutex mutex_;
  std::map<zk::ListenerId, CallbackGate> listeners_;
};

}  // namespace quorate::client
