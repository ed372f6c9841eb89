#pragma once

#include <functional>
#include <memory>
#include <quorate/client.hpp>
#include <string>
#include <string_view>

#include "zookeeper/subtree/context.hpp"
#include "zookeeper/subtree_blocking/runner.hpp"

namespace quorate::cli::znodes {

using subtree::outcome_of;

// Runs a subtree operation (a state machine from src/zookeeper/subtree) on the client's I/O thread. It shows the
// operation's progress, prints its warnings, and extends its errors with advice such as which flag to use.
class OperationRunner final : private subtree::Host {
 public:
  // `command` must outlive this object.
  OperationRunner(zk::Client& client, std::string_view command);
  ~OperationRunner() override;

  // The context for constructing a state machine. Requests on it may be made only inside run().
  [[nodiscard]] subtree::Context& context() { return runner_.context(); }
  // The underlying runner, for the functions of subtree_blocking. Pass their results to with_advice().
  [[nodiscard]] subtree_blocking::Runner& runner() { return runner_; }
  // The listener is called on the I/O thread.
  void set_move_listener(std::function<void(const subtree::MoveState&)> listener) { on_move_ = std::move(listener); }

  // Calls `start` on the I/O thread, and waits for its callback. Afterwards the state machine may be inspected or
  // destroyed.
  template <class T>
  [[nodiscard]] zk::Result<T> run(const std::function<void(zk::Callback<T>)>& start) {
    return with_advice(runner_.run<T>(start));
  }
  template <class T>
  [[nodiscard]] zk::Result<T> with_advice(zk::Result<T> result) {
    if (!result) {
      result.error().message += advice_for(result.error());
    }
    return result;
  }
  template <class Machine>
  [[nodiscard]] zk::Result<void> run_to_end(Machine& machine) {
    return run<void>([&machine](zk::Callback<void> done) { machine.start(std::move(done)); });
  }

 private:
  class DeferredSignals;

  void warn(const std::string& message) override;
  void begin_step(std::string_view step, std::string_view unit, std::size_t total) override;
  void advance() override;
  void on_move(const subtree::MoveState& state) override;
  void before_grants(bool may_log_in, zk::Callback<zk::Acl> done) override;
  [[nodiscard]] bool is_interrupted() const override;

  [[nodiscard]] zk::Result<zk::Acl> add_random_login();
  [[nodiscard]] std::string_view advice_for(const zk::Error& error);

  zk::Client& client_;
  const std::string_view command_;
  std::function<void(const subtree::MoveState&)> on_move_;
  // Defers termination signals while ACLs may contain a temporary entry, so that the entry can be removed first.
  std::unique_ptr<DeferredSignals> signals_;
  subtree_blocking::Runner runner_;  // Declared last, because its state machines use the other members.
};

}  // namespace quorate::cli::znodes
