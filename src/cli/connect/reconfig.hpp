#pragma once

#include <chrono>
#include <quorate/client.hpp>

#include "cli/connect/progress.hpp"

namespace quorate::cli {

// A joining server receives all data before the change is committed, which takes as long as the data is large. So this
// sets no deadline of its own: the leader ends a change that makes no progress, and a lost connection ends the call.
inline zk::Result<zk::Data> await_reconfig(zk::Client& client, const zk::Reconfig& wanted) {
  progress_step("waiting for new servers to catch up, and for the change to commit");
  zk::Result<zk::Data> members = client.reconfig(wanted, {.timeout = std::chrono::weeks(1)});
  progress_hide();
  return members;
}

}  // namespace quorate::cli
