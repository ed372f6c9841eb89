#pragma once

// Sends the requests of a plan that changes many znodes: an undo, an import, a copy, a move or a new ACL.

#include <cstddef>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "history/undo_steps.hpp"
#include "server/admin/console/api_call.hpp"
#include "server/admin/console/local_session.hpp"

namespace quorate::server {

struct StepOptions {
  std::size_t frame_bytes_max = 0;
  std::string_view unconfirmed;  // The message if a request gets no reply.
  std::string_view partly_done;  // It is appended to a refusal if an earlier request has taken effect.
};

// Stops at the first failure. False: the call has been refused.
[[nodiscard]] bool write_steps(LocalSession& session, const ApiCall& call, std::span<const history::UndoStep> steps,
                               const StepOptions& options);

// The status of a step, and the path in it that this concerns.
using StepOutcome = std::pair<tree::Status, std::string_view>;
// Leaves the answer to the caller. nullopt: there was no reply.
[[nodiscard]] std::optional<StepOutcome> write_step(LocalSession& session, const history::UndoStep& step);

// Whether the request of a step is within jute.maxbuffer.
[[nodiscard]] bool fits_into_frame(const history::UndoStep& step, std::size_t frame_bytes_max);
// It raises the cluster's feature level if it can.
[[nodiscard]] bool can_raise_counters(LocalSession& session);
// The entries view `acl`.
[[nodiscard]] std::vector<tree::AclEntry> acl_views(const zk::Acl& acl);

}  // namespace quorate::server
