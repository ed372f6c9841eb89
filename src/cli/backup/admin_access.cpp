#include "cli/backup/admin_access.hpp"

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <fmt/format.h>
#include <utility>

#include "cli/connect/text.hpp"
#include "cli/status/leader.hpp"
#include "cli/up/access.hpp"
#include "client/io/tls_connector.hpp"

namespace quorate::cli::backup {

namespace {

constexpr std::uint16_t standard_admin_port = 8080;

std::string exported(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace

Result<AdminAccess> with_defaults(AdminAccess options) {
  if (options.admin.empty() && options.servers.empty() && !options.up_directory) {
    options.servers = exported("QUORATE_SERVER");
  }
  if (options.admin.empty() && options.servers.empty()) {
    const std::string directory = options.up_directory.value_or("data");
    if (const std::optional<up::Access> access = up::read_access(directory)) {
      options.servers = access->servers;
      options.up_admin_ports = access->admin_ports;
      options.auth = options.auth.empty() ? access->auth : options.auth;
    } else if (options.up_directory || up::has_access(directory)) {
      return failure(ErrorCode::invalid,
                     fmt::format("{}/operator, which quorate up writes, cannot be read", directory));
    } else {
      options.admin = "127.0.0.1";
    }
  }
  options.auth = options.auth.empty() ? exported("QUORATE_AUTH") : options.auth;
  if (options.auth.starts_with("digest:") && std::ranges::count(options.auth, ':') > 1) {
    options.auth.erase(0, options.auth.find(':') + 1);
  }
  return options;
}

bool is_usable_login(std::string_view auth) {
  return auth.contains(':') && std::ranges::none_of(auth, [](unsigned char c) { return c < ' '; });
}

std::vector<std::string> named_servers(const AdminAccess& options) {
  const std::string list = options.admin.empty() ? options.servers.substr(0, options.servers.find('/')) : options.admin;
  const std::vector<std::string_view> pieces = pieces_of(list, ',');
  return {pieces.begin(), pieces.end()};
}

Result<std::string> admin_port_of(const AdminAccess& options, std::string_view server) {
  if (!options.admin.empty()) {
    return std::string(server);
  }
  const auto tls = client::TlsConnector::open(options.tls);
  const auto destinations = tls ? client::resolve_servers(server, *tls) : std::unexpected(tls.error());
  if (!destinations) {
    return std::unexpected(destinations.error());
  }
  std::string why = "no answer on this client port";
  for (const client::Destination& destination : *destinations) {
    constexpr std::string_view key = "admin.serverPort=";
    const std::string conf = ask_word(destination, "conf", &why);
    if (conf.contains("not currently serving")) {
      return failure(ErrorCode::not_found, "it is not serving, and so does not name its admin port; use --admin");
    }
    why = conf.empty() ? why : "its admin port is not open, or conf is not enabled; use --admin";
    for (const std::string_view line : pieces_of(conf, '\n')) {
      if (const auto port =
              line.starts_with(key) ? whole_number<std::uint16_t>(line.substr(key.size())) : std::nullopt) {
        const std::string& host = destination.host;
        return fmt::format("{}{}:{}", conf.contains("\nadmin.forceHttps=true") ? "https://" : "",
                           host.contains(':') ? "[" + host + "]" : host, *port);
      }
    }
  }
  return failure(ErrorCode::refused, why);
}

Result<Download> plan_download(const AdminAccess& options, std::string_view admin) {
  zk::TlsOptions https = admin.starts_with("http://") ? zk::TlsOptions{} : options.tls;
  https.enabled = https.enabled || admin.starts_with("https://");
  admin.remove_prefix(admin.starts_with("https://") || admin.starts_with("http://") ? admin.find("//") + 2 : 0);
  const std::size_t slash = std::min(admin.find('/'), admin.size());
  std::string_view prefix = admin.substr(slash);  // admin.commandURL
  prefix.remove_suffix(prefix.ends_with('/') ? 1 : 0);
  Result<net::HostPort> server = net::parse_host_port(admin.substr(0, slash), standard_admin_port);
  if (!server || std::ranges::any_of(admin, [](unsigned char c) { return c <= ' '; })) {
    return failure(ErrorCode::invalid, "--admin takes host:port or https://host:port");
  }
  auto tls = client::TlsConnector::open(https);
  if (!tls) {
    return std::unexpected(std::move(tls.error()));
  }
  return Download{.server = std::move(*server),
                  .tls = std::move(*tls),
                  .target = std::string(prefix),
                  .authorization = options.auth.empty() ? "" : "digest " + options.auth};
}

}  // namespace quorate::cli::backup
