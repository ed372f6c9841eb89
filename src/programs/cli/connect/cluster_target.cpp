#include "programs/cli/connect/cluster_target.hpp"

#include <algorithm>
#include <cstdio>
#include <fmt/format.h>
#include <optional>
#include <string_view>
#include <utility>

#include "programs/cli/connect/outage.hpp"
#include "programs/cli/connect/text.hpp"
#include "programs/cli/up/access.hpp"
#include "programs/cli/up/control.hpp"
#include "support/base/limits.hpp"

namespace quorate::cli {

namespace {

// The reply size limit is the protocol's maximum, because all children of a znode arrive in one reply and the commands
// must handle any number of them.
constexpr std::size_t command_reply_bytes_max = INT32_MAX;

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

zk::Result<ClusterTarget> ClusterTarget::find(const ConnectionOptions& given, Role role) {
  const zk::Result<zk::ReadLevel> level = read_level_named(given.read_level);
  if (!level) {
    return std::unexpected(level.error());
  }
  ClusterTarget target;
  target.options_ = {.session_timeout = zk::Duration(given.session_timeout_ms),
                     .call_timeout = zk::Duration(given.connect_timeout_ms),
                     .connect_timeout = zk::Duration(given.connect_timeout_ms),
                     .read_level = *level,
                     .follow_config = false,
                     .max_reply_bytes = command_reply_bytes_max,
                     .tls = given.tls,
                     .restart_timeouts_on_reply = true};
  const zk::Result<std::string> up_login = target.choose_servers(given, role);
  if (!up_login) {
    return std::unexpected(up_login.error());
  }
  if (const zk::Result<void> chosen = target.choose_logins(given, role == Role::administrator ? *up_login : "");
      !chosen) {
    return std::unexpected(chosen.error());
  }
  return target;
}

zk::Result<std::string> ClusterTarget::choose_servers(const ConnectionOptions& given, Role role) {
  admin_ports_ = given.admin;
  is_admin_guessed_ = given.is_admin_guessed;
  options_.servers = given.servers.empty() && !given.up_directory ? environment_value("QUORATE_SERVER") : given.servers;
  if (!admin_ports_.empty() || !options_.servers.empty()) {
    return "";
  }
  const std::string directory = given.up_directory.value_or("data");
  if (const std::optional<up::Access> access = up::read_access(directory)) {
    source_ = Source::up;
    options_.servers = access->servers;
    up_directory_ = directory;
    return access->auth;
  }
  // If the command may be meant for a cluster in `directory`, fail rather than fall back to another cluster.
  const auto is_in_use = [&directory] {
    const Result<std::string> answer = up::ask(directory, up::Order{});
    return up::has_access(directory) || answer || answer.error().code != ErrorCode::not_found;
  };
  if (given.up_directory || (role == Role::administrator && is_in_use())) {
    return zk::error(
        zk::Code::bad_arguments,
        fmt::format("{}/operator, which quorate up writes, cannot be read; use --server to name the servers",
                    directory));
  }
  source_ = Source::standard_port;
  options_.servers = "127.0.0.1:2181";
  return "";
}

zk::Result<void> ClusterTarget::choose_logins(const ConnectionOptions& given, const std::string& up_login) {
  const zk::Result<zk::SaslOptions> sasl = given.sasl.options(/*reads_environment=*/up_login.empty());
  if (!sasl) {
    return std::unexpected(sasl.error());
  }
  options_.sasl = *sasl;
  std::vector<std::string> secrets = given.auth;
  std::erase(secrets, "");  // Ignore empty values, such as --auth "$UNSET".
  has_up_login_ = secrets.empty() && !up_login.empty();
  if (std::string fallback = up_login.empty() ? environment_value("QUORATE_AUTH") : up_login;
      secrets.empty() && !fallback.empty()) {
    secrets.push_back(std::move(fallback));
  }
  for (std::string_view secret : secrets) {
    if (secret.ends_with(' ') || secret.ends_with('\t') || secret.ends_with('\r')) {
      std::fputs(
          "quorate: warning: the password in --auth or QUORATE_AUTH ends in a blank or a CR, which counts as a part of "
          "it\n",
          stderr);
    }
    constexpr std::string_view scheme = "digest:";
    if (secret.starts_with(scheme) && std::ranges::count(secret, ':') > 1) {
      secret.remove_prefix(scheme.size());
    }
    if (!secret.contains(':')) {
      return zk::error(zk::Code::bad_arguments, "--auth and QUORATE_AUTH take USER:PASSWORD");
    }
    options_.credentials.push_back({.scheme = "digest", .secret = std::string(secret)});
  }
  return {};
}

std::string ClusterTarget::hosts() const {
  return options_.servers.substr(0, options_.servers.find('/'));
}

std::string ClusterTarget::chroot() const {
  const std::string path = options_.servers.substr(hosts().size());
  return path == "/" ? "" : path;
}

void ClusterTarget::lift_request_limit() {
  options_.max_request_bytes = limits::frame_bytes_ceiling;
}

zk::Result<zk::Client> ClusterTarget::connect(bool renew_session) const {
  zk::Options options = options_;
  options.renew_session = renew_session;
  return connect_client(options);
}

zk::Result<zk::Client> open_session(const ConnectionOptions& given, bool renew_session) {
  const zk::Result<ClusterTarget> target = ClusterTarget::find(given);
  return target ? target->connect(renew_session) : std::unexpected(target.error());
}

}  // namespace quorate::cli
