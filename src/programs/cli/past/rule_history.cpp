#include "programs/cli/past/rule_history.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "zookeeper/client/answers.hpp"
#include "zookeeper/client/public/client_calls.hpp"
#include "zookeeper/wire/zookeeper/client/changes.hpp"

namespace quorate::cli::past {
namespace {

// The client's own call would refuse the path of the rules, which no znode can have.
zk::Result<zk::ChangePage> read_rule_page(const zk::Client& session, const std::string& path,
                                          const zk::ChangeQuery& query) {
  const auto body_of = [](const client::Answer& answer) -> zk::Result<std::string> {
    const zk::Result<void> done = client::answers::nothing(answer);
    return done ? zk::Result<std::string>(answer.body) : std::unexpected(done.error());
  };
  client::Request request{.opcode = wire::Opcode::get_changes, .body = wire::encode_changes_request(path, query)};
  const auto body = client::ClientCalls(*client::Runtime::of(session))
                        .blocking(client::Operation<std::string>{.request = std::move(request), .decode = body_of}, {});
  if (!body && body.error().code != zk::Code::unimplemented && body.error().code != zk::Code::bad_arguments) {
    return std::unexpected(body.error());
  }
  std::optional<zk::ChangePage> page = body ? wire::decode_change_page(*body) : std::nullopt;
  if (!page) {
    return zk::error(zk::Code::system_error,
                     "this server keeps no history of rules, because it has history.enabled=false");
  }
  return *std::move(page);
}

}  // namespace

zk::Result<history::RuleChanges> read_rule_history(const zk::Client& session) {
  return history::read_rule_changes(std::bind_front(read_rule_page, std::cref(session)), {.through = INT64_MAX});
}

}  // namespace quorate::cli::past
