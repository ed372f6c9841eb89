#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <quorate/client.hpp>

#include "support/base/generic/immovable.hpp"
#include "zookeeper/client/runtime.hpp"
#include "zookeeper/subtree/context.hpp"

namespace quorate::subtree_blocking {

// Runs the state machines of src/zookeeper/subtree on a client's I/O thread, and blocks the calling thread until they
// finish.
class Runner : private Immovable {
 public:
  // `host` must outlive this object.
  Runner(zk::Client& client, subtree::Host& host);
  ~Runner();

  // Returns false in a forked child process, where context() and run() must not be called.
  [[nodiscard]] bool is_usable() const { return context_.has_value(); }
  // The context for constructing a state machine. Requests on it may be made only inside run().
  [[nodiscard]] subtree::Context& context() { return *context_; }
  [[nodiscard]] client::Runtime& runtime() const { return *runtime_; }

  // Calls `start` on the I/O thread, and waits for its callback. Afterwards the state machine may be inspected or
  // destroyed.
  template <class T>
  [[nodiscard]] zk::Result<T> run(const std::function<void(zk::Callback<T>)>& start) {
    zk::Result<T> result =
        runtime_->wait<T>(no_deadline, [&start](client::Session&, const client::Finish<T>& finish) { start(finish); });
    (void)runtime_->run([](client::Session&) {});  // Wait until the I/O thread has returned from the state machine.
    return result;
  }

 private:
  // Ten years, because the runtime rejects zk::forever inside a callback. Each request still has its own deadline.
  static constexpr zk::Duration no_deadline{10LL * 365 * 86'400'000};

  const std::shared_ptr<client::Runtime> runtime_;
  std::optional<subtree::Context> context_;
};

}  // namespace quorate::subtree_blocking
