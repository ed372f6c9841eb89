#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "zookeeper/http_api/routes/znode_json.hpp"
#include "zookeeper/http_api/sessions/gateway_call.hpp"

namespace quorate::http_api {

// Carries out POST txn, or the write of one znode, as one log entry (W-101).
class TransactionCall final : public GatewayCall, private subtree::Host {
 public:
  struct Step {
    // Whether the operation is a check that its znode does not exist.
    [[nodiscard]] bool wants_absent() const { return verb == "absent"; }

    std::string verb;  // The operation's name in the request.
    zk::Op operation;  // A create without an ACL gets that of its parent.
    std::int64_t czxid = -1;
  };

  // `name` is the operation in the audit log. With "txn", the answer has a result for each step.
  TransactionCall(http_api::Host& host, const ApiCall& request, std::optional<SessionToken> token,
                  std::string_view name, std::vector<Step> steps);

  void start(client::Session& session, const std::function<void()>& wake) override;
  void stop() override;
  [[nodiscard]] bool is_in_doubt() const override { return is_sent_; }

 private:
  using Results = zk::Result<std::vector<zk::OpResult>>;
  using Next = void (TransactionCall::*)();

  // Fills in inherited ACLs and compares the czxids, on a tree that has all acknowledged writes. Then it calls `next`.
  void inspect(Next next);
  void send();
  void send_alone(const zk::Op& operation);
  void on_results(Results results, const std::vector<std::size_t>& guarded);
  void succeed(const std::vector<zk::OpResult>& results);
  void refuse_recreated(std::size_t step);
  void refuse(const zk::Error& error);
  void warn(const std::string& message) override { warnings_.push_back(as_sentence(message)); }
  [[nodiscard]] std::vector<zk::Op> operations() const;

  const bool lists_results_;
  std::vector<Step> steps_;
  std::shared_ptr<subtree::Context> context_;  // It exists between start() and stop().
  std::function<void()> wake_;
  std::vector<std::string> warnings_;
  bool is_sent_ = false;
};

}  // namespace quorate::http_api
