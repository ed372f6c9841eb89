#include "programs/cli/connect/upgrade_refusal.hpp"

#include "zookeeper/client/answers.hpp"
#include "zookeeper/client/public/client_calls.hpp"

namespace quorate::cli {

std::string ask_upgrade_refusal(const zk::Client& session) {
  constexpr zk::Duration timeout{2000};
  return client::ClientCalls(*client::Runtime::of(session))
      .blocking(client::Operations::server_facts(), {.timeout = timeout})
      .value_or(client::ServerFacts())
      .upgrade_refusal;
}

}  // namespace quorate::cli
