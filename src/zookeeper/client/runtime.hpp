#pragma once

// The threads behind a zk::Client, and the interface through which the public recipe classes use them. The I/O thread
// owns the Session and everything built on it, and never runs user code. The callback thread runs only user code.
//
// The threads live as long as the Runtime. Tasks still run after Client::close(), on a closed session.

#include <functional>
#include <memory>
#include <optional>
#include <quorate/client.hpp>
#include <utility>

#include "zookeeper/client/scope.hpp"
#include "zookeeper/client/session.hpp"

namespace quorate::client {

class CallbackQueue;
class IoLoop;
class TlsConnector;

using SessionTask = std::move_only_function<void(Session&)>;

// The state of one blocking wait, except for its result. Only Runtime::wait() and Finish use it.
class Wait;

// Ends a Runtime::wait() with a result. It can be copied, converts to zk::Callback<T>, and is used on the I/O thread.
// The first call counts. If all copies are destroyed without a call, the wait ends with Code::cancelled.
template <class T>
class Finish;

// Lets an object stop its user's callbacks before it is destroyed. Copies share their state.
class CallbackGate {
 public:
  CallbackGate();
  // Runs `task` unless the gate is closed.
  void pass(Task& task) const;
  // Closes the gate, so that no further task runs. Waits for a running task, unless that task is the caller.
  void close() const;

 private:
  struct Shared;
  std::shared_ptr<Shared> shared_;
};

// Hands tasks to the callback thread. It is cheap to copy and does not keep the Runtime alive, so objects on the I/O
// thread hold this and never the Runtime.
class Deliverer {
 public:
  Deliverer(std::shared_ptr<CallbackQueue> queue, CallbackGate gate)
      : queue_(std::move(queue)), gate_(std::move(gate)) {}

  // Runs `task` on the callback thread after all earlier tasks, unless the gate is closed by then.
  void operator()(Task task) const;
  // Whether Options::max_queued_events tasks are waiting. A source of unlimited events must then merge or drop them.
  [[nodiscard]] bool is_backlogged() const;
  // Wraps a user's object so that the I/O thread can hold it. When the last copy of the result is destroyed, the object
  // is released on the callback thread, because its destructor is user code and may wait for a callback.
  template <class T>
  [[nodiscard]] std::shared_ptr<T> lend(std::shared_ptr<T> object) const {
    T* const address = object.get();
    return {address, [queue = queue_, object = std::move(object)](T*) mutable { release(*queue, std::move(object)); }};
  }

 private:
  static void release(CallbackQueue& queue, std::shared_ptr<const void> object);

  std::shared_ptr<CallbackQueue> queue_;
  CallbackGate gate_;
};

class Runtime {
 public:
  // Starts both threads. The options have passed check_options().
  Runtime(const zk::Options& options, std::shared_ptr<TlsConnector> tls);  // `tls` is null for plaintext.
  Runtime(const Runtime&) = delete;
  Runtime& operator=(const Runtime&) = delete;
  // Runs the tasks that were posted and stops the threads.
  ~Runtime();

  [[nodiscard]] static std::shared_ptr<Runtime> of(const zk::Client& client) { return client.runtime_; }

  // Runs `task` on the I/O thread, in order with other tasks and the Client's calls. In a forked child it does nothing.
  void post(SessionTask task);
  // Like post(), but waits until the task has run, so the task may capture by reference. Errors: forked.
  zk::Result<void> run(SessionTask task);

  // Runs `start(session, finish)` on the I/O thread and blocks until `finish` is called. If `timeout` passes first,
  // `on_timeout` runs on the I/O thread, where it can withdraw the attempt before anything else happens, and the result
  // is deadline_exceeded with Outcome::unknown, unless `on_timeout` itself calls `finish`. Both functions may capture
  // by reference, but callbacks that `start` registers may not. A timeout of 0 means Options::call_timeout. Errors:
  // forked; would_deadlock for zk::forever on the callback thread (T-14).
  template <class T>
  zk::Result<T> wait(zk::Duration timeout, std::move_only_function<void(Session&, Finish<T>)> start,
                     SessionTask on_timeout = {});

  [[nodiscard]] Deliverer deliverer(CallbackGate gate = {}) const { return {callbacks_, std::move(gate)}; }
  [[nodiscard]] bool is_callback_thread() const;
  [[nodiscard]] bool is_forked() const;
  [[nodiscard]] const zk::Options& options() const { return options_; }

  // The following methods are used by zk::Client.
  [[nodiscard]] zk::Result<void> check_can_block() const;  // Errors: forked; would_deadlock on the I/O thread.
  [[nodiscard]] IoLoop& loop() const { return *loop_; }
  [[nodiscard]] CallbackQueue& callbacks() const { return *callbacks_; }

 private:
  template <class T>
  friend class Finish;
  struct Threads;
  using WaitStart = std::move_only_function<void(Session&, std::shared_ptr<Wait>)>;

  zk::Result<void> block(zk::Duration timeout, WaitStart start, SessionTask on_timeout);
  // Runs `store` and wakes the waiting thread, unless the wait is over.
  static void end_wait(Wait& wait, Task store);

  zk::Options options_;
  std::shared_ptr<CallbackQueue> callbacks_;
  std::shared_ptr<IoLoop> loop_;
  std::unique_ptr<Threads> threads_;
  unsigned fork_depth_;
};

template <class T>
class Finish {
 public:
  Finish() = default;  // Calling a default-constructed Finish does nothing.
  Finish(std::shared_ptr<Wait> wait, std::optional<zk::Result<T>>* into) : wait_(std::move(wait)), into_(into) {}

  void operator()(zk::Result<T> result) const {
    if (wait_) {
      Runtime::end_wait(*wait_, [&] { into_->emplace(std::move(result)); });
    }
  }

 private:
  std::shared_ptr<Wait> wait_;
  std::optional<zk::Result<T>>* into_ = nullptr;  // On the waiting thread's stack.
};

template <class T>
zk::Result<T> Runtime::wait(zk::Duration timeout, std::move_only_function<void(Session&, Finish<T>)> start,
                            SessionTask on_timeout) {
  std::optional<zk::Result<T>> result;
  zk::Result<void> ended = block(
      timeout,
      [&](Session& session, std::shared_ptr<Wait> wait) { start(session, Finish<T>(std::move(wait), &result)); },
      std::move(on_timeout));
  if (result) {
    return std::move(*result);
  }
  return std::unexpected(std::move(ended.error()));
}

// Owns an object that lives on the I/O thread, such as a recipe's state machine. Public classes use it as their pimpl.
template <class Machine>
class Hosted {
 public:
  // Runs `make(session, deliverer)`, which returns a std::unique_ptr<Machine>, on the I/O thread and waits for it.
  template <class Make>
  Hosted(const zk::Client& client, Make make) : runtime_(Runtime::of(client)) {
    (void)runtime_->run([&](Session& session) { machine_ = make(session, runtime_->deliverer(gate_)); });
  }
  // Stops the user's callbacks, then destroys the machine on the I/O thread. Does neither in a forked child.
  ~Hosted() {
    Machine* machine = machine_.release();
    if (!runtime_->is_forked()) {
      gate_.close();
      (void)runtime_->run([machine](Session&) { delete machine; });
    }
  }

  // Runs `task(machine)` on the I/O thread and waits for it. Errors: forked.
  template <class Function>
  zk::Result<void> run(Function task) const {
    return runtime_->run([&](Session&) { task(*machine_); });
  }
  // Runs `task(machine)` on the I/O thread without waiting for it.
  template <class Function>
  void post(Function task) const {
    runtime_->post([machine = machine_.get(), task = std::move(task)](Session&) mutable { task(*machine); });
  }
  // Runtime::wait() with `start(machine, finish)` and `on_timeout(machine)`.
  template <class T, class Start, class OnTimeout>
  zk::Result<T> wait(zk::Duration timeout, Start start, OnTimeout on_timeout) const {
    return runtime_->wait<T>(
        timeout, [&](Session&, const Finish<T>& finish) { start(*machine_, finish); },
        [&](Session&) { on_timeout(*machine_); });
  }
  template <class T, class Start>
  zk::Result<T> wait(zk::Duration timeout, Start start) const {
    return wait<T>(timeout, std::move(start), [](Machine&) {});
  }
  // Turns a user's callback into one that the machine can call on the I/O thread.
  template <class T>
  [[nodiscard]] zk::Callback<T> on_callback_thread(zk::Callback<T> done) const {
    const Deliverer deliver = runtime_->deliverer(gate_);
    return [deliver,
            user = deliver.lend(std::make_shared<zk::Callback<T>>(std::move(done)))](zk::Result<T> result) mutable {
      deliver([user = std::move(user), result = std::move(result)]() mutable {
        if (user && *user) {
          (*user)(std::move(result));
        }
      });
    };
  }

  [[nodiscard]] Runtime& runtime() const { return *runtime_; }

 private:
  std::shared_ptr<Runtime> runtime_;
  CallbackGate gate_;
  std::unique_ptr<Machine> machine_;
};

}  // namespace quorate::client
