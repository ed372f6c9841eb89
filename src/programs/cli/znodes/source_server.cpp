#include "programs/cli/znodes/source_server.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "programs/cli/connect/four_letter_word.hpp"
#include "programs/cli/znodes/operation_runner.hpp"
#include "support/base/text.hpp"
#include "zookeeper/client/io/tls_connector.hpp"

namespace quorate::cli::znodes {
namespace {

// Returns the first answer to `srvr` that contains a version, or an empty string. The version is needed to tell
// ZooKeeper from ClickHouse Keeper, which also has /zookeeper if its data was converted.
std::string version_report_of(const ClusterTarget& target) {
  const auto tls = client::TlsConnector::open(target.client_options().tls);
  if (!tls) {
    return "";
  }
  const std::string hosts = target.hosts();
  for (const std::string_view name : split_nonempty(hosts, ',')) {
    for (const client::Destination& server :
         client::resolve_servers(name, *tls).value_or(std::vector<client::Destination>())) {
      if (std::string answer = ask_word(server, "srvr"); answer.contains(" version: ")) {
        return answer;
      }
    }
  }
  return "";
}

}  // namespace

zk::Result<SourceServer> identify_source(zk::Client& client, const ClusterTarget& target) {
  OperationRunner runner(client, "dump");
  subtree::Context& context = runner.context();
  const zk::Result<client::ServerFacts> facts = runner.run<client::ServerFacts>([&context](auto done) {
    context.read<client::ServerFacts>([&context](auto attempt) { context.scope().server_facts(std::move(attempt)); },
                                      std::move(done));
  });
  if (!facts) {
    return std::unexpected(facts.error());
  }
  const std::optional<zk::Stat> keeper = client.exists("/keeper").value_or(std::nullopt);
  const bool has_discovery = keeper && keeper->czxid == 0;  // A czxid of 0 marks a built-in znode.
  if (facts->is_quorate || has_discovery) {
    return SourceServer{
        .has_exact_counters = facts->is_quorate, .serves_clickhouse = has_discovery, .is_quorate = facts->is_quorate};
  }
  const std::string answer = version_report_of(target);
  return SourceServer{.has_exact_counters = answer.starts_with("Zookeeper version: "),
                      .serves_clickhouse = answer.starts_with("ClickHouse Keeper")};
}

}  // namespace quorate::cli::znodes
