#include "programs/server/admin_port/cluster/checkup.hpp"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <string>
#include <vector>

#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/config/peer_security_config.hpp"
#include "programs/server/peers/peer_kerberos.hpp"
#include "programs/server/peers/peer_security.hpp"
#include "programs/server/secrets/super_digests.hpp"
#include "programs/server/tls/reloading_context.hpp"
#include "replicated_log/node/common/server_list.hpp"
#include "support/base/text.hpp"

namespace quorate::server {
namespace {

bool has_open_peer_port(const Config& config) {
  const formats::ServerLine* own = config.cluster.find(config.node);
  if (own == nullptr || (!config.cluster.listens_everywhere && !is_beyond_loopback(own->addresses.front().host))) {
    return false;
  }
  const PeerSecurityConfig* security = config.peer_security_config.get();
  if (security == nullptr) {
    return true;
  }
  // TLS authenticates peers only if they are required to present a certificate.
  const bool has_tls_login =
      !security->allows_plaintext &&
      (!security->certificates || security->certificates->client_auth == net::tls::ClientAuth::need);
  return !has_tls_login && !(security->sasl && security->sasl->is_required_inbound);
}

std::vector<std::string> open_ports_of(const Config& config) {
  std::vector<std::string> ports;
  if (has_open_peer_port(config)) {
    ports.emplace_back("peer");
  }
  if (config.has_plain_port && is_beyond_loopback(config.listen_host) && config.enforced_schemes.empty()) {
    ports.emplace_back("client");
  }
  if (std::ranges::any_of(config.admin.ports, [](const HttpPortConfig& port) {
        return port.has_commands && port.security != HttpPortConfig::Security::tls && is_beyond_loopback(port.host);
      })) {
    ports.emplace_back("admin");
  }
  return ports;
}

void add_client_addresses(const Config& config, admin::Checkup& checkup) {
  const auto address = [own = config.cluster.find(config.node)](std::string host, std::uint16_t port) {
    if (host.empty() || formats::is_wildcard(host)) {
      host = own != nullptr ? formats::host_for_clients(*own) : "";
    }
    return host_and_port(host.empty() || formats::is_wildcard(host) ? "localhost" : host, port);
  };
  if (config.has_plain_port) {
    checkup.plain_address = address(config.listen_host, config.port);
  }
  if (const ClientTlsConfig* tls = config.client_tls.get()) {
    checkup.tls_address = tls->port != 0 ? address(tls->listen_host, tls->port) : checkup.plain_address;
  }
}

bool has_two_super_passwords(const Config& config) {
  const std::string digests = config.super_digests ? config.super_digests->list() : config.super_digest;
  std::set<std::string_view> users;
  return std::ranges::any_of(split(digests, ','), [&users](std::string_view each) {
    return !users.insert(trimmed(each.substr(0, each.find(':')))).second;
  });
}

admin::LockoutReport lockouts_of(const Config& config, const replica::Replica& replica) {
  admin::LockoutReport report = certificate_lockouts();
  const PeerSecurity* const security = config.peer_security.get();
  if (has_two_super_passwords(config)) {
    report.rotations.emplace_back("password");
  }
  if (security != nullptr && security->secret_count() > 1) {
    report.rotations.emplace_back("secret");
  }
  if (security == nullptr || security->kerberos() == nullptr) {
    return report;
  }
  std::set<std::string> hosts;
  for (const auto& lines : {node::servers_of(replica.core().configuration()), config.cluster.servers}) {
    for (const formats::ServerLine& line : lines) {
      std::ranges::for_each(line.addresses, [&hosts](const auto& address) { hosts.insert(address.host); });
    }
  }
  for (const std::string& host : hosts) {
    if (const std::optional<admin::TicketReport> ticket = security->kerberos()->tickets().trouble_with(host)) {
      report.tickets.push_back(*ticket);
    }
  }
  return report;
}

}  // namespace

admin::Checkup checkup_of(const Config& config, const replica::Replica& replica) {
  admin::Checkup checkup{
      .tree_bytes = replica.tree().live_bytes(),
      .tree_bytes_max = config.tree_bytes_max.value_or(0),
      .flush_wait_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(replica.core().flush_wait_us(), 0) / 1000),
      .open_ports = open_ports_of(config),
      .lockouts = lockouts_of(config, replica)};
  if (const std::optional<std::int64_t> error_ms = replica.node().clock().error_ms()) {
    checkup.time_error = {.is_ahead = *error_ms > 0, .amount_ms = static_cast<std::uint64_t>(std::abs(*error_ms))};
  }
  if (const std::string& why = replica.node().levels().obstacle(); !why.empty()) {
    checkup.level_obstacle =
        "the feature level stays at " + std::to_string(replica.node().state().feature_level()) + ", because " + why;
  }
  add_client_addresses(config, checkup);
  for (const CertificateStatus& status : certificate_statuses()) {
    if (status.revocation_list_expiry || status.ignores_revocation_lists) {
      checkup.revocation_lists.push_back(
          {.port = status.name,
           .is_ignored = status.ignores_revocation_lists,
           .expiry_ms = static_cast<std::uint64_t>(status.revocation_list_expiry.value_or(0)) * 1000});
    }
    for (const bool is_trusted : {false, true}) {
      if (const std::optional<std::int64_t> expiry = is_trusted ? status.trust_store_expiry : status.key_store_expiry) {
        checkup.certificates.push_back(
            {.port = status.name,
             .is_trusted = is_trusted,
             .expiry_ms = static_cast<std::uint64_t>(std::max<std::int64_t>(*expiry, 0)) * 1000});
      }
    }
  }
  for (const auto& [name, value] : config.admin.shared_settings) {
    checkup.settings.push_back({.name = name, .value = value});
  }
  return checkup;
}

}  // namespace quorate::server
