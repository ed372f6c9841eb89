#pragma once

#include <chrono>
#include <quorate/client.hpp>

#include "programs/cli/connect/progress.hpp"

namespace quorate::cli {

// Runs a reconfig with practically no timeout, because a joining server must first receive all the data, however large.
// The call still ends if the connection is lost, or if the leader aborts a change that makes no progress.
inline zk::Result<zk::Data> await_reconfig(zk::Client& client, const zk::Reconfig& wanted) {
  progress_step("waiting for new servers to catch up, and for the change to commit");
  zk::Result<zk::Data> members = client.reconfig(wanted, {.timeout = std::chrono::weeks(1)});
  progress_hide();
  return members;
}

}  // namespace quorate::cli
