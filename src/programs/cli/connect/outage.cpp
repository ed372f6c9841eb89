#include "programs/cli/connect/outage.hpp"

#include <algorithm>
#include <cstdint>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <future>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "programs/cli/connect/four_letter_word.hpp"
#include "support/base/text.hpp"
#include "zookeeper/client/io/tls_connector.hpp"

namespace quorate::cli {
namespace {

// Ordered from worst to best.
enum class ServerState : std::uint8_t { silent, leaderless, serving };

ServerState state_of_server(std::string_view name, const std::shared_ptr<const client::TlsConnector>& tls) {
  ServerState best = ServerState::silent;
  for (const client::Destination& server :
       client::resolve_servers(name, tls).value_or(std::vector<client::Destination>())) {
    const std::string srvr = ask_word(server, "srvr");
    if (srvr.contains("not currently serving") || srvr.contains("Mode: read-only")) {
      best = std::max(best, ServerState::leaderless);
    } else if (!srvr.empty()) {
      best = ServerState::serving;
    }
  }
  return best;
}

// Whether the server answers over TLS but not over plaintext. A certificate error counts as an answer over TLS.
bool accepts_only_tls(const client::Destination& server) {
  std::string tls_failure;
  client::Destination plain = server;
  plain.tls = nullptr;
  return ask_word(plain, "srvr").empty() &&
         (!ask_word(server, "srvr", &tls_failure).empty() || tls_failure.contains("certificate"));
}

std::string outage_behind(const zk::Error& error, const zk::Options& options) {
  const bool is_unanswered = error.code == zk::Code::deadline_exceeded || error.code == zk::Code::connection_loss ||
                             error.code == zk::Code::circuit_open;
  return is_unanswered ? describe_outage(options, error.message) : "";
}

}  // namespace

std::string describe_lost_quorum(const zk::Options& options) {
  const auto tls = client::TlsConnector::open(options.tls);
  if (!tls) {
    return "";
  }
  const std::vector<std::string_view> names =
      split_nonempty(std::string_view(options.servers).substr(0, options.servers.find('/')), ',');
  std::vector<std::future<ServerState>> states;
  states.reserve(names.size());
  for (const std::string_view name : names) {
    states.push_back(std::async(std::launch::async, state_of_server, name, *tls));
  }
  std::vector<std::string_view> leaderless;
  std::vector<std::string_view> silent;
  for (std::size_t at = 0; at < names.size(); ++at) {
    const ServerState state = states[at].get();
    if (state == ServerState::serving) {
      return "";
    }
    (state == ServerState::leaderless ? leaderless : silent).push_back(names[at]);
  }
  if (leaderless.empty()) {
    return "";
  }
  const std::string others = silent.empty() ? ""
                                            : fmt::format(", and {} {} not answer", fmt::join(silent, ", "),
                                                          silent.size() == 1 ? "does" : "do");
  return fmt::format(
      "no quorum: {} {} running without a leader{}; a majority of the voters must run and reach each other, or a "
      "quorum of their groups",
      fmt::join(leaderless, ", "), leaderless.size() == 1 ? "is" : "are", others);
}

std::string describe_outage(const zk::Options& options, const std::string& failure) {
  if (std::string outage = describe_lost_quorum(options);
      !outage.empty() || options.tls.enabled || !failure.contains("during the handshake")) {
    return outage;
  }
  const auto tls = client::TlsConnector::open({.enabled = true});
  if (!tls) {
    return "";
  }
  const std::string hosts = options.servers.substr(0, options.servers.find('/'));
  for (const client::Destination& server :
       client::resolve_servers(hosts, *tls).value_or(std::vector<client::Destination>())) {
    if (accepts_only_tls(server)) {
      return fmt::format("{} accepts only TLS; add --tls, or --tls-ca and --tls-key",
                         host_and_port(server.host, server.address.port()));
    }
  }
  return "";
}

zk::Error with_outage(zk::Error error, const zk::Options& options) {
  if (const std::string outage = outage_behind(error, options); !outage.empty()) {
    error.message = fmt::format("{}. The request failed with: {}", outage, error.message);
  }
  return error;
}

zk::Result<zk::Client> connect_client(const zk::Options& options) {
  zk::Result<zk::Client> client = zk::Client::connect(options);
  if (std::string outage = client ? "" : outage_behind(client.error(), options); !outage.empty()) {
    client.error().message = std::move(outage);
  }
  return client;
}

}  // namespace quorate::cli
