#pragma once

#include <quorate/client.hpp>
#include <string>

namespace quorate::cli {

// Asks the session's server for ServerFacts::upgrade_refusal. Returns an empty string if the cluster's upgrade is
// complete, or if no answer comes in time.
[[nodiscard]] std::string ask_upgrade_refusal(const zk::Client& session);

}  // namespace quorate::cli
