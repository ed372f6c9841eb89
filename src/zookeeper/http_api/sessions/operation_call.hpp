#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "zookeeper/http_api/reads/call_turns.hpp"
#include "zookeeper/http_api/sessions/gateway_call.hpp"

namespace quorate::http_api {

// Runs state machines of src/zookeeper/subtree for one call, in a session of its own with the caller's identity, and
// turns their warnings and errors into the answer. Once it has begun, it has no deadline and is never started again.
class OperationCall : public GatewayCall, public std::enable_shared_from_this<OperationCall>, private subtree::Host {
 public:
  OperationCall(http_api::Host& host, const ApiCall& request, Subject subject)
      : GatewayCall(host, request, std::nullopt, std::move(subject)) {}

  void keep_turn(CallTurns::Turn turn) { turn_ = std::move(turn); }

  void start(client::Session& session, ReadGate& gate, const std::function<void()>& wake) final;
  void stop() final;
  [[nodiscard]] bool is_in_doubt() const final { return context_ != nullptr; }
  [[nodiscard]] bool may_have_changed() const final { return is_in_doubt() && !request().flag("dry_run"); }
  [[nodiscard]] bool owns_session() const final { return true; }

 protected:
  // Creating the session went through the log, so this server has applied every write that was acknowledged earlier.
  virtual void run() = 0;
  [[nodiscard]] subtree::Context& context() { return *context_; }

  // Runs `work` on the executor, and then `done` with its result, unless the call has ended.
  template <class T>
  void execute(http_api::Host::Work kind, std::move_only_function<T()> work, std::move_only_function<void(T)> done) {
    host().execute(kind, [self = shared_from_this(), work = std::move(work), done = std::move(done)]() mutable {
      T result = work();
      resume(std::move(self),
             [done = std::move(done), value = std::move(result)]() mutable { done(std::move(value)); });
    });
  }
  // Reads the tree regardless of the caller's permissions. Fails with connection_loss if the main loop does not answer.
  void look(std::function<zk::Result<zk::Acl>(const tree::Tree&)> read, zk::Callback<zk::Acl> done);

  // Adds the key "warnings", and answers the call.
  void succeed(JsonWriter& json);
  // `addition` is appended to the message, so it must be empty or begin with a space.
  void refuse(const zk::Error& error, std::string_view addition = {});

 private:
  // Any thread may call it. It takes over `self`, so that the call is destroyed on the HTTP thread.
  static void resume(std::shared_ptr<OperationCall> self, client::Task task);
  void warn(const std::string& message) override;

  CallTurns::Turn turn_;
  ReadGate* gate_ = nullptr;
  std::function<void()> wake_;
  std::unique_ptr<subtree::Context> context_;  // It outlives stop(), because the subclasses' machines refer to it.
  std::vector<std::string> warnings_;
};

}  // namespace quorate::http_api
