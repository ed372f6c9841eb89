#include "cli/connect/connection.hpp"

#include <algorithm>
#include <cstdlib>
#include <optional>
#include <string_view>

#include "cli/up/access.hpp"

namespace quorate::cli {

namespace {

std::string environment_value(const char* name) {
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

zk::Result<zk::ReadLevel> read_level_named(std::string_view name) {
  if (name.empty()) {
    return zk::ReadLevel::server_default;
  }
  if (name == "session") {
    return zk::ReadLevel::session;
  }
  if (name == "linearizable") {
    return zk::ReadLevel::linearizable;
  }
  if (name == "lease") {
    return zk::ReadLevel::lease;
  }
  return zk::error(zk::Code::bad_arguments, "--read-level must be session, linearizable or lease");
}

}  // namespace

std::string ConnectionOptions::server_list() const {
  if (!servers.empty()) {
    return servers;
  }
  if (std::string exported = environment_value("QUORATE_SERVER"); !exported.empty()) {
    return exported;
  }
  const std::optional<up::Access> local = up::read_access("data");
  return local ? local->servers : "127.0.0.1:2181";
}

std::string ConnectionOptions::chroot() const {
  const std::string list = server_list();
  const std::size_t slash = list.find('/');
  return slash == std::string::npos || slash + 1 == list.size() ? "" : list.substr(slash);
}

zk::Result<zk::Options> ConnectionOptions::client_options() const {
  const zk::Result<zk::ReadLevel> level = read_level_named(read_level);
  if (!level) {
    return std::unexpected(level.error());
  }
  zk::Options options;
  options.servers = server_list();
  options.session_timeout = zk::Duration(session_timeout_ms);
  options.connect_timeout = zk::Duration(connect_timeout_ms);
  options.call_timeout = zk::Duration(connect_timeout_ms);
  options.read_level = *level;
  options.follow_config = false;
  options.tls = tls;
  const zk::Result<zk::SaslOptions> login = sasl.options();
  if (!login) {
    return std::unexpected(login.error());
  }
  options.sasl = *login;
  std::vector<std::string> secrets = auth;
  if (std::string exported = environment_value("QUORATE_AUTH"); secrets.empty() && !exported.empty()) {
    secrets.push_back(std::move(exported));
  }
  for (std::string_view secret : secrets) {
    constexpr std::string_view scheme = "digest:";
    if (secret.starts_with(scheme) && std::ranges::count(secret, ':') > 1) {
      secret.remove_prefix(scheme.size());
    }
    if (!secret.contains(':')) {
      return zk::error(zk::Code::bad_arguments, "--auth and QUORATE_AUTH take USER:PASSWORD");
    }
    options.credentials.push_back({.scheme = "digest", .secret = std::string(secret)});
  }
  return options;
}

zk::Result<zk::Client> ConnectionOptions::connect(bool renew_session) const {
  zk::Result<zk::Options> options = client_options();
  if (!options) {
    return std::unexpected(options.error());
  }
  options->renew_session = renew_session;
  return zk::Client::connect(*options);
}

}  // namespace quorate::cli
