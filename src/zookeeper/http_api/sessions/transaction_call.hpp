#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "zookeeper/http_api/routes/znode_json.hpp"
#include "zookeeper/http_api/sessions/gateway_call.hpp"
#include "zookeeper/http_api/sessions/transaction.hpp"

namespace quorate::http_api {

// Carries out POST txn, or the write of one znode, as one log entry. That is a multi with a plan (W-110) if the request
// needs one. Any other request is an ordinary write (W-101), which works at every feature level.
class TransactionCall final : public GatewayCall, private subtree::Host {
 public:
  TransactionCall(http_api::Host& host, const ApiCall& request, std::optional<SessionToken> token, Transaction wanted);

  void start(client::Session& session, ReadGate& gate, const std::function<void()>& wake) override;
  void stop() override;
  [[nodiscard]] bool is_in_doubt() const override { return is_sent_; }

 private:
  using Results = zk::Result<std::vector<zk::OpResult>>;

  void send_planned();
  void on_planned_reply(const zk::Result<std::string>& body);
  // Fills in inherited ACLs and the keys of locks, and compares the czxids, on a tree that has all acknowledged writes.
  // Then it sends the write.
  void inspect();
  void send(const std::vector<zk::Op>& operations);
  void send_alone(const zk::Op& operation);
  void on_results(Results results, const std::vector<std::size_t>& guarded);
  void succeed(const wire::TransactionReply& done);
  void refuse(const zk::Error& error);
  void refuse(const StepRefusal& failure, bool is_repeated = false);
  void warn(const std::string& message) override { warnings_.push_back(as_sentence(message)); }

  const std::shared_ptr<const Transaction> wanted_;  // The main loop reads it too.
  std::shared_ptr<subtree::Context> context_;        // It exists between start() and stop().
  ReadGate* gate_ = nullptr;
  std::function<void()> wake_;
  std::vector<std::string> warnings_;
  bool is_sent_ = false;
};

}  // namespace quorate::http_api
