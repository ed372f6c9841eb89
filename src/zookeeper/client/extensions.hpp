#pragma once

// Adapts a Quorate-only request to the extensions that the server supports (H-407).

#include <string_view>

#include "zookeeper/client/request.hpp"
#include "zookeeper/client/server_link.hpp"

namespace quorate::client {

// Returns an empty string if the request can be sent, perhaps in an older form. Otherwise returns the reason, which the
// caller appends to the server's name.
[[nodiscard]] inline std::string_view adapt_extension(Request& request, ServerLink::Extensions offered) {
  using enum ServerLink::Extensions;
  if (request.opcode == wire::Opcode::get_children_page) {
    request.is_unpaged = offered == absent || offered == without_pages;
    return {};
  }
  if (request.needs_guards && offered != present) {
    return " is ZooKeeper, or a Quorate release before 0.3.0";
  }
  return offered == absent ? " is ZooKeeper, or a Quorate release without history" : "";
}

}  // namespace quorate::client
