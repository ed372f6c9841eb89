#include "cli/status/leader.hpp"

#include <algorithm>
#include <string>
#include <string_view>

#include "base/text.hpp"

namespace quorate::cli {

std::optional<std::uint64_t> ask_number(const client::Destination& server) {
  return parse_number<std::uint64_t>(trimmed(value_after(ask_word(server, "conf"), "serverId=")));
}

std::optional<Leader> find_leader(const std::vector<client::Destination>& servers) {
  const auto leader = std::ranges::find_if(
      servers, [](const client::Destination& server) { return ask_word(server, "srvr").contains("Mode: leader"); });
  return leader == servers.end() ? std::nullopt
                                 : std::optional(Leader{.server = *leader, .number = ask_number(*leader)});
}

}  // namespace quorate::cli
