#include "programs/cli/status/leader.hpp"

#include <algorithm>
#include <string>

#include "support/base/text.hpp"

namespace quorate::cli {

std::string ask_identity(const client::Destination& server, std::string* tls_failure) {
  std::string conf = ask_word(server, "conf", tls_failure);
  if (conf.empty() || conf.contains("serverId=")) {
    return conf;
  }
  const std::string clid = ask_word(server, "clid");
  return clid.contains("serverId=") ? clid : conf;
}

std::optional<std::uint64_t> ask_number(const client::Destination& server) {
  return parse_number<std::uint64_t>(trimmed(value_after(ask_identity(server), "serverId=")));
}

std::optional<Leader> find_leader(const std::vector<client::Destination>& servers) {
  const auto leader = std::ranges::find_if(
      servers, [](const client::Destination& server) { return ask_word(server, "srvr").contains("Mode: leader"); });
  return leader == servers.end() ? std::nullopt
                                 : std::optional(Leader{.server = *leader, .number = ask_number(*leader)});
}

}  // namespace quorate::cli
