#pragma once

#include <optional>
#include <string>

#include "zookeeper/http_api/sessions/operation_call.hpp"
#include "zookeeper/subtree/removal.hpp"

namespace quorate::http_api {

// Carries out a znode/delete that may have descendants or was reviewed, for about a second. The next call for the same
// path continues in the same session, so that the history shows all parts as one command.
class RemovalCall final : public OperationCall {
 public:
  RemovalCall(http_api::Host& host, const ApiCall& request, const std::string& path)
      : OperationCall(host, request, {.operation = "delete", .path = path}) {}

  [[nodiscard]] std::string continuation_key() const override { return subject().path; }
  [[nodiscard]] bool has_continuation() const override { return is_paused_; }

 private:
  void run() override;
  void remove(std::int64_t czxid);
  void answer(const zk::Result<void>& removed);

  std::optional<subtree::Removal> removal_;
  bool is_paused_ = false;
};

}  // namespace quorate::http_api
