#pragma once

// Helpers with which the public data recipes run their state machines on the I/O thread.

#include <chrono>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <quorate/freshness.hpp>
#include <utility>

#include "support/net/clock.hpp"
#include "zookeeper/client/recipes/common/readiness.hpp"
#include "zookeeper/client/runtime.hpp"

namespace quorate::client {

// Constructs a Machine from `arguments`, runs `start(machine, finish)` and waits. Each call has its own machine, so
// concurrent calls do not interfere, and a call that has timed out makes no further request.
template <class T, class Machine, class Start, class... Arguments>
zk::Result<T> run_once(Runtime& runtime, zk::Duration timeout, Start start, const Arguments&... arguments) {
  std::unique_ptr<Machine> machine;
  Finish<T> kept;  // Without this copy, destroying the machine would end the wait as cancelled.
  zk::Result<T> result = runtime.wait<T>(
      timeout,
      [&](Session& session, const Finish<T>& finish) {
        kept = finish;
        machine = std::make_unique<Machine>(session, arguments...);
        start(*machine, finish);
      },
      [&](Session&) { machine.reset(); });
  runtime.post([machine = std::move(machine), kept = std::move(kept)](Session&) {});
  return result;
}

// Waits for the machine's readiness(), and then runs `use(machine, finish)` on the I/O thread.
template <class T, class Machine, class Use>
zk::Result<T> when_ready(const Hosted<Machine>& hosted, zk::Duration timeout, Use use) {
  recipes::Readiness::Ticket ticket{};
  Finish<T> kept;
  return hosted.template wait<T>(
      timeout,
      [&](Machine& machine, const Finish<T>& finish) {
        kept = finish;
        ticket = machine.readiness().await([&machine, use, finish](const zk::Result<void>& ready) {
          if (ready) {
            use(machine, finish);
          } else {
            finish(std::unexpected(ready.error()));
          }
        });
      },
      [&](Machine& machine) {
        machine.readiness().withdraw(ticket);
        kept(zk::error(zk::Code::deadline_exceeded, "the recipe was not ready in time"));
      });
}

[[nodiscard]] inline zk::StaleSince by_wall_clock(std::optional<MonoTime> since) {
  if (!since) {
    return std::nullopt;
  }
  return std::chrono::system_clock::now() - std::chrono::microseconds(elapsed_us(*since, net::monotonic_now()));
}

// Passes values from the I/O thread to a function on the callback thread. A value that still waits is replaced by the
// next, so a slow function cannot make the queue grow.
template <class T>
class NewestOnly {
 public:
  NewestOnly(Deliverer deliver, std::function<void(const T&)> receive)
      : deliver_(std::move(deliver)), shared_(deliver_.lend(std::make_shared<Shared>())) {
    shared_->receive = std::move(receive);
  }

  [[nodiscard]] bool has_receiver() const { return shared_->receive != nullptr; }
  void operator()(T value) const {
    const std::scoped_lock lock(shared_->mutex);
    if (!std::exchange(shared_->waiting, std::move(value))) {
      deliver_([shared = shared_] { shared->receive(shared->take()); });
    }
  }

 private:
  struct Shared {
    T take() {
      const std::scoped_lock lock(mutex);
      return *std::exchange(waiting, std::nullopt);
    }

    std::function<void(const T&)> receive;
    std::mutex mutex;
    std::optional<T> waiting;
  };

  Deliverer deliver_;
  std::shared_ptr<Shared> shared_;
};

// Creates a view that passes `snapshot(machine)` to `receive` after every change.
template <class Machine, class Value>
std::unique_ptr<Machine> make_reporting_view(Session& session, std::string path, NewestOnly<zk::Result<Value>> receive,
                                             Value (*snapshot)(const Machine&)) {
  auto self = std::make_shared<Machine*>();
  auto machine = std::make_unique<Machine>(session, std::move(path), [self, receive = std::move(receive), snapshot] {
    if (receive.has_receiver()) {
      const std::optional<zk::Error>& failure = (*self)->readiness().failure();
      receive(failure ? zk::Result<Value>(std::unexpected(*failure)) : snapshot(**self));
    }
  });
  *self = machine.get();
  return machine;
}

}  // namespace quorate::client
