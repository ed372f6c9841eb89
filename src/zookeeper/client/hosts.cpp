#include "zookeeper/client/hosts.hpp"

#include <algorithm>
#include <utility>

#include "replicated_log/formats/server_line.hpp"
#include "support/base/text.hpp"
#include "support/net/address.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::client {
namespace {

constexpr std::uint16_t default_client_port = 2181;

// Removes the text up to the next separator from `rest`, and returns it without the blanks around it.
std::string_view take_trimmed(std::string_view& rest, char separator) {
  return trimmed(take_field(rest, separator), " \t\r");
}

bool names_loopback(const Endpoint& endpoint) {
  return endpoint.host == "localhost" || endpoint.host == "::1" || endpoint.host == "0:0:0:0:0:0:0:1" ||
         endpoint.host.starts_with("127.");
}

}  // namespace

std::string describe(const Endpoint& endpoint) {
  return host_and_port(endpoint.host, endpoint.port);
}

zk::Result<ConnectString> parse_connect_string(std::string_view text) {
  const auto wrong = [text](const std::string& why) {
    return zk::error(zk::Code::bad_arguments,
                     "the servers \"" + std::string(text) + "\" should be host:port,host:port[/chroot]: " + why);
  };
  ConnectString parsed;
  const std::size_t slash = std::min(text.find('/'), text.size());
  if (text.size() > slash + 1) {
    parsed.chroot = text.substr(slash);
    if (!tree::is_valid_path(parsed.chroot)) {
      return wrong("the chroot is not a valid path");
    }
  }
  for (std::string_view rest = text.substr(0, slash); !rest.empty();) {
    const auto host = net::parse_host_port(take_trimmed(rest, ','), default_client_port);
    if (!host) {
      return wrong(host.error().message);
    }
    if (host->host.empty() || host->port == 0) {
      return wrong("a host is empty, or a port is 0");
    }
    if (Endpoint endpoint{.host = host->host, .port = host->port}; !std::ranges::contains(parsed.endpoints, endpoint)) {
      parsed.endpoints.push_back(std::move(endpoint));
    }
  }
  if (parsed.endpoints.empty()) {
    return wrong("no host is named");
  }
  return parsed;
}

std::vector<Endpoint> endpoints_of_config(std::string_view text) {
  std::vector<Endpoint> endpoints;
  while (!text.empty()) {
    std::string_view value = take_trimmed(text, '\n');
    const std::string_view key = take_trimmed(value, '=');
    if (!key.starts_with("server.")) {
      continue;
    }
    const auto line = formats::parse_server_line(key, value);
    if (line && line->has_client && line->client_port != 0) {
      const std::string& host = formats::host_for_clients(*line);
      if (!formats::is_wildcard(host)) {
        endpoints.push_back(Endpoint{.host = formats::without_brackets(host), .port = line->client_port});
      }
    }
  }
  return endpoints;
}

HostList::HostList(std::vector<Endpoint> given, Prng& prng) : given_(std::move(given)), ring_(given_) {
  shuffle(prng);
  current_ = ring_.front();
}

// Avoids std::shuffle, whose result for a given seed differs between standard libraries.
void HostList::shuffle(Prng& prng) {
  for (std::size_t left = ring_.size(); left > 1; --left) {
    std::swap(ring_[left - 1], ring_[prng.below(left)]);
  }
}

const Endpoint& HostList::advance() {
  current_ = ring_[next_ % ring_.size()];
  next_ = next_ % ring_.size() + 1;
  return current_;
}

bool HostList::choose_next(Prng& prng) {
  const std::size_t chosen = prng.below(ring_.size());
  if (ring_[chosen] == current_) {
    return false;
  }
  next_ = chosen;
  return true;
}

bool HostList::follow(std::vector<Endpoint> members, Prng& prng) {
  // A loopback address in the configuration of a remote cluster would lead to some other server on this machine.
  if (!names_loopback(current_)) {
    std::erase_if(members, names_loopback);
  }
  if (members.empty() || members == members_) {
    return true;
  }
  std::erase_if(ring_, [&](const Endpoint& known) {
    return std::ranges::contains(members_, known) && !std::ranges::contains(members, known);
  });
  for (const Endpoint& member : members) {
    if (!std::ranges::contains(ring_, member)) {
      ring_.push_back(member);
    }
  }
  members_ = std::move(members);
  shuffle(prng);
  const auto position = std::ranges::find(ring_, current_);
  next_ = static_cast<std::size_t>(position - ring_.begin()) + 1;
  return position != ring_.end();
}

void HostList::recall_given() {
  for (const Endpoint& endpoint : given_) {
    if (!std::ranges::contains(ring_, endpoint)) {
      ring_.push_back(endpoint);
      members_.push_back(endpoint);  // follow() drops only former members.
    }
  }
}

}  // namespace quorate::client
