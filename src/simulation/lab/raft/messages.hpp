#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

#include "replicated_log/raft/common/messages.hpp"
#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::raft_lab {

// A message of the production core on the lab's network.
struct RaftPayload final : Payload {
  explicit RaftPayload(raft::Message content) : message(std::move(content)) {}

  [[nodiscard]] std::string_view type() const override;
  [[nodiscard]] std::size_t bytes() const override;
  void describe(Fields& fields) const override;

  raft::Message message;
  std::string why;  // The reason for a refusal. It is only displayed, and no server reads it.
};

}  // namespace quorate::lab::raft_lab
