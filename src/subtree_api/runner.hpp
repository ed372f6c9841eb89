#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <quorate/client.hpp>
#include <utility>

#include "client/runtime.hpp"
#include "subtree/context.hpp"

namespace quorate::subtree_api {

// Runs the state machines of src/subtree on a client's I/O thread, for a thread that waits for them.
class Runner {
 public:
  // `host` must outlive it. Without `may_raise_level`, the cluster's feature level stays as it is.
  Runner(zk::Client& client, subtree::Host& host, bool may_raise_level);
  ~Runner();
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  // False in a forked child, where nothing else may be called.
  [[nodiscard]] bool is_usable() const { return context_.has_value(); }
  // For making a machine. Only run() may use it further.
  [[nodiscard]] subtree::Context& context() { return *context_; }
  [[nodiscard]] client::Runtime& runtime() const { return *runtime_; }

  // Calls `start` on the I/O thread, and waits for its callback. The machine may then be looked at or destroyed.
  template <class T>
  [[nodiscard]] zk::Result<T> run(const std::function<void(zk::Callback<T>)>& start) {
    zk::Result<T> result =
        runtime_->wait<T>(no_deadline, [&start](client::Session&, const client::Finish<T>& finish) { start(finish); });
    (void)runtime_->run([](client::Session&) {});  // Until then, that thread may still be inside the machine.
    return result;
  }

 private:
  // Ten years. Each request has a deadline of its own, and the runtime refuses zk::forever in a callback.
  static constexpr zk::Duration no_deadline{10LL * 365 * 86'400'000};

  const std::shared_ptr<client::Runtime> runtime_;
  std::optional<subtree::Context> context_;
};

}  // namespace quorate::subtree_api
