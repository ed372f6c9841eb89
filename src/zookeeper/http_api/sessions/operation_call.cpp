#include "zookeeper/http_api/sessions/operation_call.hpp"

#include "zookeeper/http_api/routes/znode_json.hpp"

namespace quorate::http_api {

void OperationCall::start(client::Session& session, ReadGate& gate, const std::function<void()>& wake) {
  subtree::Host& listener = *this;
  context_ = std::make_unique<subtree::Context>(session, listener);
  gate_ = &gate;
  wake_ = wake;
  lift_deadline();
  run();
}

void OperationCall::stop() {
  if (std::exchange(wake_, nullptr)) {
    context_->scope().reset();
  }
  turn_.reset();
}

// The task runs as a timer of the session, whose clock is current only then.
void OperationCall::resume(std::shared_ptr<OperationCall> self, client::Task task) {
  http_api::Host& host = self->host();
  host.post([call = std::move(self), next = std::move(task)]() mutable {
    if (call->wake_) {
      call->context_->scope().after(zk::Duration(0), std::move(next));
      call->wake_();
    }
  });
}

void OperationCall::look(std::function<zk::Result<zk::Acl>(const tree::Tree&)> read, zk::Callback<zk::Acl> done) {
  const auto pending = std::make_shared<zk::Callback<zk::Acl>>(std::move(done));
  const auto no_answer = [] { return zk::error(zk::Code::connection_loss, "the server is busy or stopping"); };
  const client::Handle timer = context_->scope().after(
      zk::Duration(call_ms_max), [pending, no_answer] { std::exchange(*pending, {})(no_answer()); });
  gate_->ask(
      ReadLevel::session, [read = std::move(read)](MainLoop& loop) { return read(loop.replica().tree()); },
      [self = shared_from_this(), pending, timer, no_answer](std::expected<zk::Result<zk::Acl>, HttpRefusal> found) {
        resume(self,
               [&scope = self->context_->scope(), pending, timer, result = std::move(found).value_or(no_answer())] {
                 scope.cancel(timer);
                 if (*pending) {
                   std::exchange(*pending, {})(result);
                 }
               });
      });
}

void OperationCall::warn(const std::string& message) {
  warnings_.push_back(as_sentence(message));
}

void OperationCall::succeed(JsonWriter& json) {
  reply(json.field("warnings", warnings_));
}

void OperationCall::refuse(const zk::Error& error, std::string_view addition) {
  HttpRefusal answer = refusal_of(error, context_->cause());
  answer.message += addition;
  for (const std::string& warning : warnings_) {
    answer.message += " " + warning;
  }
  fail(answer);
}

}  // namespace quorate::http_api
