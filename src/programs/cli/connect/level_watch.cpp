#include "programs/cli/connect/level_watch.hpp"

#include "programs/cli/connect/terminal.hpp"
#include "replicated_log/formats/feature_level.hpp"
#include "zookeeper/client/answers.hpp"
#include "zookeeper/client/public/client_calls.hpp"

namespace quorate::cli {
namespace {

client::ServerFacts read_server_facts(const zk::Client& session) {
  constexpr zk::Duration timeout{2000};  // A reconfig may have removed the only server that the session knows.
  return client::ClientCalls(*client::Runtime::of(session))
      .blocking(client::Operations::server_facts(), {.timeout = timeout})
      .value_or(client::ServerFacts());
}

}  // namespace

void LevelWatch::report_raise(std::string_view command) const {
  if (const std::optional<std::uint32_t> now = before_ ? read_level() : std::nullopt; now > before_) {
    report(command, formats::raised_level_text(*before_, *now));
  }
}

std::optional<std::uint32_t> LevelWatch::read_level() const {
  return read_server_facts(session_).feature_level;
}

std::vector<formats::LevelLimit> read_level_limits(const zk::Client& session) {
  return read_server_facts(session).level_limits;
}

}  // namespace quorate::cli
