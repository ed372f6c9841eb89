#pragma once

// The parameters that bind a change to what its caller has reviewed (U-103).

#include <cstdint>
#include <optional>
#include <quorate/error.hpp>

#include "zookeeper/http_api/routes/api_call.hpp"
#include "zookeeper/subtree/context.hpp"

namespace quorate::http_api {

[[nodiscard]] inline std::optional<std::uint64_t> reviewed_plan(const ApiCall& call) {
  return call.parameter("plan") ? std::optional(static_cast<std::uint64_t>(call.integer("plan"))) : std::nullopt;
}

[[nodiscard]] inline std::optional<std::int64_t> unchanged_since(const ApiCall& call) {
  return call.parameter("unchanged_since") ? std::optional(call.integer("unchanged_since")) : std::nullopt;
}

// Returns `error`. If the call was reviewed and a rival has got in its way, the refusal becomes PlanChanged, whichever
// check has noticed that.
[[nodiscard]] inline zk::Error as_reviewed(subtree::Context& context, const ApiCall& call, const zk::Error& error) {
  const bool is_rival = error.code == zk::Code::bad_version || error.code == zk::Code::not_empty ||
                        (error.code == zk::Code::node_exists && reviewed_plan(call));
  return is_rival && (reviewed_plan(call) || unchanged_since(call))
             ? context.refuse(subtree::Cause::plan_changed, error.code, error.message).error()
             : error;
}

}  // namespace quorate::http_api
