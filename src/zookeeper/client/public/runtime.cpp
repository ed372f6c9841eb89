#include "zookeeper/client/runtime.hpp"

#include <csignal>
#include <mutex>
#include <pthread.h>
#include <thread>

#include "support/base/generic/immovable.hpp"
#include "zookeeper/client/io/callback_queue.hpp"
#include "zookeeper/client/io/io_loop.hpp"
#include "zookeeper/client/io/latch.hpp"
#include "zookeeper/client/session_core.hpp"

namespace quorate::client {
namespace {

// Starts a thread with all signals blocked, so that signals go to the application's own threads.
template <class Body>
std::thread start_without_signals(const char* name, Body body) {
  struct SignalsBlocked {
    sigset_t before{};
    SignalsBlocked() {
      sigset_t all{};
      ::sigfillset(&all);
      ::pthread_sigmask(SIG_SETMASK, &all, &before);
    }
    ~SignalsBlocked() { ::pthread_sigmask(SIG_SETMASK, &before, nullptr); }
  };
  const SignalsBlocked blocked;
  return std::thread([name, body = std::move(body)] {
    ::pthread_setname_np(::pthread_self(), name);
    body();
  });
}

}  // namespace

// The I/O thread's state for one blocking wait.
struct WaitState {
  Session& session;
  Latch& latch;             // `latch` and `ended` are on the waiting thread's stack, and valid until the wait is over.
  zk::Result<void>& ended;  // The error to return if the wait ends without a result.
  Registration timer{};
  bool is_over = false;

  // Wakes the waiting thread from a timer instead of immediately, because the caller may still use references into that
  // thread's stack.
  void end() {
    if (!std::exchange(is_over, true)) {
      SessionCore& core = session.core();
      core.cancel(timer);
      core.add_timer({.serial = core.next_serial()}, core.now(), false, [waiting = &latch] { waiting->open(); });
    }
  }
};

class Wait : private Immovable {
 public:
  explicit Wait(std::shared_ptr<WaitState> shared) : state(std::move(shared)) {}
  ~Wait() { state->end(); }

  std::shared_ptr<WaitState> state;
};

struct CallbackGate::Shared {
  std::recursive_mutex running;
  std::atomic<bool> is_closed{false};
};

CallbackGate::CallbackGate() : shared_(std::make_shared<Shared>()) {}

void CallbackGate::pass(Task& task) const {
  const std::shared_ptr<Shared> shared = shared_;  // The task may destroy the gate's owner.
  const std::lock_guard lock(shared->running);
  if (!shared->is_closed) {
    task();
  }
}

void CallbackGate::close() const {
  shared_->is_closed = true;
  const std::lock_guard lock(shared_->running);
}

void Deliverer::operator()(Task task) const {
  queue_->push_event([gate = gate_, task = std::move(task)]() mutable { gate.pass(task); });
}

bool Deliverer::is_backlogged() const {
  return queue_->is_backlogged();
}

void Deliverer::release(CallbackQueue& queue, std::shared_ptr<const void> object) {
  queue.push([last = std::move(object)] {});
}

struct Runtime::Threads {
  std::thread io;
  std::thread callbacks;
};

Runtime::Runtime(const zk::Options& options, std::shared_ptr<TlsConnector> tls)
    : options_(options),
      callbacks_(std::make_shared<CallbackQueue>(options.max_queued_events)),
      loop_(std::make_shared<IoLoop>(options, callbacks_, std::move(tls))),
      threads_(std::make_unique<Threads>()),
      fork_depth_(fork_depth()) {
  // Callbacks update counters in the loop, so the callback thread also keeps the loop alive.
  threads_->callbacks = start_without_signals("quorate-events", [queue = callbacks_, loop = loop_] { queue->run(); });
  try {
    threads_->io = start_without_signals("quorate-io", [loop = loop_, queue = callbacks_] {
      loop->run();
      queue->stop();
    });
  } catch (...) {
    callbacks_->stop();
    threads_->callbacks.join();
    throw;
  }
}

Runtime::~Runtime() {
  if (is_forked()) {
    // A forked child has no threads to join. The references that they held are leaked on purpose, so that the loop and
    // the queue, whose locks may be held, are never destroyed.
    [[maybe_unused]] const Threads* const left = threads_.release();
    return;
  }
  const bool is_inside = loop_->is_own_thread() || callbacks_->is_own_thread();
  loop_->stop();
  for (std::thread* thread : {&threads_->io, &threads_->callbacks}) {
    if (is_inside) {
      thread->detach();
    } else {
      thread->join();
    }
  }
}

bool Runtime::is_forked() const {
  return fork_depth() != fork_depth_;
}

bool Runtime::is_callback_thread() const {
  return callbacks_->is_own_thread();
}

zk::Result<void> Runtime::check_can_block() const {
  if (is_forked()) {
    return zk::error(zk::Code::forked, "the client belongs to the parent process; make a new one after fork()");
  }
  if (loop_->is_own_thread()) {
    return zk::error(zk::Code::would_deadlock, "the client's I/O thread cannot wait for the client");
  }
  return {};
}

void Runtime::post(SessionTask task) {
  if (!is_forked()) {
    loop_->post(std::move(task));
  }
}

zk::Result<void> Runtime::run(SessionTask task) {
  // The I/O thread gets here if it destroys a user's callback after the callback thread has ended.
  if (!is_forked() && loop_->is_own_thread()) {
    task(loop_->session());
    return {};
  }
  zk::Result<void> allowed = check_can_block();
  if (allowed) {
    Latch latch;
    loop_->post([&](Session& session) {
      std::exchange(task, nullptr)(session);
      latch.open();
    });
    latch.wait();
  }
  return allowed;
}

zk::Result<void> Runtime::block(zk::Duration timeout, WaitStart start, SessionTask on_timeout) {
  if (zk::Result<void> allowed = check_can_block(); !allowed) {
    return allowed;
  }
  if (timeout == zk::forever && is_callback_thread()) {
    return zk::error(zk::Code::would_deadlock,
                     "a callback cannot wait without a timeout, because what it waits for may need a later callback");
  }
  Latch latch;
  zk::Result<void> ended = zk::error(zk::Code::cancelled, "the wait was cancelled");
  loop_->post([&](Session& session) {
    SessionCore& core = session.core();
    const auto state = std::make_shared<WaitState>(
        WaitState{.session = session, .latch = latch, .ended = ended, .timer = {.serial = core.next_serial()}});
    core.add_timer(state->timer, deadline_of({.timeout = timeout}, options_, core.now()), false, [state, &on_timeout] {
      state->ended = zk::error(zk::Code::deadline_exceeded, "the wait timed out", zk::Outcome::unknown);
      if (on_timeout) {
        on_timeout(state->session);
      }
      state->end();
    });
    start(session, std::make_shared<Wait>(state));
  });
  latch.wait();
  return ended;
}

void Runtime::end_wait(Wait& wait, Task store) {
  if (!wait.state->is_over) {
    store();
    wait.state->end();
  }
}

}  // namespace quorate::client
