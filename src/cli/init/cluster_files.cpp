#include "cli/init/cluster_files.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <cctype>
#include <cstdint>
#include <fmt/format.h>
#include <netinet/in.h>
#include <set>

#include "base/text.hpp"
#include "formats/server_line.hpp"
#include "replica/front/auth/digest.hpp"

namespace quorate::cli::init {
namespace {

constexpr std::uint16_t tls_port = 2281;
constexpr std::uint16_t https_port = 8080;

constexpr std::string_view config_template = R"(# Written by quorate init. The manual's page "Settings" lists every key.
dataDir=/var/lib/quorate
4lw.commands.whitelist=ruok,srvr,mntr,conf,hash
DigestAuthenticationProvider.superDigest={digest}

# Clients need TLS and a certificate from this cluster's authority.
secureClientPort={tls_port}
secureClientPortAddress={host}
ssl.keyStore.location=/etc/quorate/server.pem
ssl.trustStore.location=/etc/quorate/ca.pem

# The admin port serves the console, the commands and backups.
admin.serverAddress={host}
admin.serverPort={https_port}
admin.forceHttps=true
ssl.quorum.keyStore.location=/etc/quorate/server.pem
ssl.quorum.trustStore.location=/etc/quorate/ca.pem

# Prometheus and health probes use this port.
metricsProvider.httpHost={host}
metricsProvider.httpPort=7000

clusterSecretFile=/etc/quorate/cluster-secret
)";

constexpr std::string_view install_script = R"sh(#!/bin/sh
# Installs this folder on its host, and starts the server. Run it as root, after Quorate's package is installed.
# If the cluster already exists, run it with --join.
set -eu
case "$*" in
  "" | --join) ;;
  *) echo "Usage: install.sh [--join]" >&2 && exit 2 ;;
esac
cd "$(dirname "$0")"
for file in /var/lib/quorate/identity /var/lib/quorate/version-2 /etc/quorate/cluster-secret; do
  if [ -e "$file" ]; then
    echo "Nothing was changed, because $file shows that this host already has a server." >&2
    echo "To replace that server, stop it, and move /var/lib/quorate and /etc/quorate away." >&2
    exit 1
  fi
done
# Debian and Ubuntu often give a host's own name this address, which no other host can reach.
host=$(sed -n 's/^secureClientPortAddress=//p' zoo.cfg)
if getent hosts "$host" | grep -q '^127\.0\.1\.1 '; then
  echo "Nothing was changed, because $host resolves to 127.0.1.1 here. Give it its real address in /etc/hosts." >&2
  exit 1
fi
install -d -m 0755 /etc/quorate
install -d -o quorate -g quorate -m 0750 /var/lib/quorate
install --backup=numbered -m 0644 myid /var/lib/quorate
install --backup=numbered -m 0644 ca.pem backup.sh /etc/quorate
install --backup=numbered -m 0600 backup.env /etc/quorate
install --backup=numbered -m 0644 quorate-backup.service quorate-backup.timer /etc/systemd/system
install --backup=numbered -o quorate -m 0600 zoo.cfg server.pem cluster-secret /etc/quorate
# A missing volume must never become an empty cluster. Only a cluster's first installation may bootstrap one.
grep -q '^db\.autocreate=' /etc/quorate/zoo.cfg || printf '\ndb.autocreate=false\n' >>/etc/quorate/zoo.cfg
[ "${1:-}" = --join ] || install -o quorate -m 0644 /dev/null /var/lib/quorate/initialize
systemctl daemon-reload
systemctl enable --now quorate quorate-backup.timer
)sh";

constexpr std::string_view backup_template = R"sh(#!/bin/sh
# Takes a backup. Only if that succeeds does it delete all but the newest seven.
set -eu
cd /var/lib/quorate-backups
quorate backup "$(date -u +%Y%m%dT%H%M%S%NZ).snapshot" --admin 'https://{}' --tls-ca /etc/quorate/ca.pem
printf '%s\n' [0-9]*Z.snapshot | head -n -7 | xargs -r rm --
)sh";

constexpr std::string_view backup_service = R"([Unit]
Description=Backup of the Quorate cluster
After=quorate.service

[Service]
Type=oneshot
User=quorate
Group=quorate
EnvironmentFile=/etc/quorate/backup.env
StateDirectory=quorate-backups
StateDirectoryMode=0700
ExecStart=/bin/sh /etc/quorate/backup.sh
ProtectSystem=strict
NoNewPrivileges=yes
)";

constexpr std::string_view backup_timer = R"([Unit]
Description=Daily backup of the Quorate cluster

[Timer]
OnCalendar=daily
RandomizedDelaySec=1h
Persistent=true

[Install]
WantedBy=timers.target
)";

bool is_plain_name(std::string_view name, std::size_t bytes_max) {
  const auto is_alphanumeric = [](unsigned char each) { return each < 0x80 && std::isalnum(each) != 0; };
  return !name.empty() && name.size() <= bytes_max && is_alphanumeric(static_cast<unsigned char>(name.front())) &&
         std::ranges::all_of(name, [&](unsigned char each) {
           return is_alphanumeric(each) || each == '.' || each == '-' || each == '_';
         });
}

std::string in_single_quotes(std::string_view text) {
  std::string quoted = "'";
  for (const char each : text) {
    quoted += each == '\'' ? std::string("'\\''") : std::string(1, each);
  }
  return quoted + "'";
}

std::string config_for(const ClusterPlan& plan, const std::string& host) {
  std::string text = fmt::format(config_template, fmt::arg("host", host), fmt::arg("tls_port", tls_port),
                                 fmt::arg("https_port", https_port),
                                 fmt::arg("digest", replica::digest_id("super:" + plan.password, "SHA1")));
  for (std::size_t at = 0; at < plan.hosts.size(); ++at) {
    text += fmt::format("server.{}={}:3888\n", at + 1, host_and_port(plan.hosts[at], 2888));
  }
  return text;
}

}  // namespace

bool is_ip_address(const std::string& host) {
  in6_addr address{};
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1 || ::inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

Result<void> check_hosts(const std::vector<std::string>& hosts) {
  constexpr std::size_t voters_max = 7;
  constexpr std::size_t host_bytes_max = 253;
  if (hosts.empty() || hosts.size() > voters_max) {
    return failure(ErrorCode::invalid, "name from one to seven hosts; three or five are usual");
  }
  std::set<std::string> seen;
  for (const std::string& host : hosts) {
    if ((!is_plain_name(host, host_bytes_max) && !is_ip_address(host)) || formats::is_wildcard(host)) {
      return failure(ErrorCode::invalid,
                     fmt::format("\"{}\" is not the name or IP address of a host; leave out any port", host));
    }
    if (lower(host) == operator_folder) {
      return failure(ErrorCode::invalid, "the operator's folder has the name operator; use the host's full name");
    }
    if (!seen.insert(lower(host)).second) {
      return failure(ErrorCode::invalid, host + " is named twice; each server needs a host of its own");
    }
  }
  return {};
}

Result<void> check_client_name(const std::string& name) {
  constexpr std::size_t name_bytes_max = 64;
  if (!is_plain_name(name, name_bytes_max)) {
    return failure(ErrorCode::invalid,
                   "a client's name has up to 64 letters, digits, dots, hyphens and underscores, and begins with a "
                   "letter or a digit");
  }
  return {};
}

std::vector<PlannedFile> host_files(const ClusterPlan& plan, std::size_t position) {
  const std::string& host = plan.hosts.at(position);
  return {{.name = "zoo.cfg", .text = config_for(plan, host), .is_secret = true},
          {.name = "myid", .text = fmt::format("{}\n", position + 1)},
          {.name = "cluster-secret", .text = plan.secret + "\n", .is_secret = true},
          {.name = "install.sh", .text = std::string(install_script)},
          {.name = "backup.sh", .text = fmt::format(backup_template, host_and_port(host, https_port))},
          {.name = "backup.env", .text = fmt::format("QUORATE_AUTH=super:{}\n", plan.password), .is_secret = true},
          {.name = "quorate-backup.service", .text = std::string(backup_service)},
          {.name = "quorate-backup.timer", .text = std::string(backup_timer)}};
}

std::string operator_environment(const ClusterPlan& plan, const std::string& folder) {
  std::string servers;
  for (const std::string& host : plan.hosts) {
    append_item(servers, host_and_port(host, tls_port), ",");
  }
  return fmt::format(
      "export QUORATE_SERVER={}\nexport QUORATE_TLS_CA={}\nexport QUORATE_TLS_KEY={}\nexport QUORATE_AUTH=super:{}\n",
      in_single_quotes(servers), in_single_quotes(folder + "/ca.pem"),
      in_single_quotes(folder + "/clients/operator.pem"), plan.password);
}

}  // namespace quorate::cli::init
