#include "programs/cli/init/config_facts.hpp"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fmt/format.h>
#include <map>

#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/config/properties.hpp"
#include "programs/server/secrets/super_digests.hpp"
#include "programs/server/startup/start.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "support/base/display/shell_word.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"

namespace quorate::cli::init {

namespace {

// A port that listens on all addresses is reached under the name in the server's line.
std::string reachable_host(const server::Config& config, const std::string& listen_host) {
  const formats::ServerLine* const own = config.cluster.find(config.node);
  const bool is_everywhere = listen_host.empty() || formats::is_wildcard(listen_host);
  return formats::without_brackets(is_everywhere && own != nullptr ? own->addresses.front().host : listen_host);
}

// Whether QUORATE_AUTH, with which the scripts log in, is the super user's login.
bool accepts_scripts_login(const server::Config& config) {
  const char* const login = std::getenv("QUORATE_AUTH");
  return login != nullptr && config.digest_enabled && replica::is_digest_algorithm(config.digest_algorithm) &&
         server::is_super_digest(config, replica::digest_id(login, config.digest_algorithm));
}

// Returns the hosts on which the TLS and HTTP ports listen, other than wildcards.
std::string listen_hosts_of(const server::Config& config) {
  std::string hosts;
  const auto add = [&hosts](const std::string& host) {
    if (!host.empty() && !formats::is_wildcard(host)) {
      append_item(hosts, formats::without_brackets(host), " ");
    }
  };
  add(config.client_tls ? config.client_tls->listen_host : "");
  std::ranges::for_each(config.admin.ports, add, &server::HttpPortConfig::host);
  return hosts;
}

// Returns "" unless backup.sh can work with these settings.
std::string backup_url_of(const server::Config& config) {
  const server::AdminConfig& admin = config.admin;
  const auto port = std::ranges::find_if(admin.ports, &server::HttpPortConfig::has_commands);
  if (port == admin.ports.end() || port->port == 0 || !admin.is_snapshot_enabled || admin.command_path != "/commands" ||
      !accepts_scripts_login(config) || (admin.tls && admin.tls->client_auth == net::tls::ClientAuth::need)) {
    return "";
  }
  return (port->security == server::HttpPortConfig::Security::plaintext ? "http://" : "https://") +
         host_and_port(reachable_host(config, port->host), port->port);
}

// Returns the last value of each key as "key=value", sorted and one on a line.
std::string plain_lines(std::string_view text) {
  std::map<std::string, std::string> values;
  for (const server::Property& each : server::parse_properties(text).value_or(std::vector<server::Property>())) {
    values[each.key] = each.value;
  }
  std::string lines;
  for (const auto& [key, value] : values) {
    for (const char each : fmt::format("{}={}", key, value)) {
      lines += each == '\\' || (each >= '\0' && each < ' ') ? fmt::format("\\u{:04x}", +each) : std::string(1, each);
    }
    lines += '\n';
  }
  return lines;
}

// The secret and the JAAS file may exist only on the host, where install.sh checks them.
bool is_error_anywhere(const server::Finding& finding) {
  return finding.severity == server::Finding::Severity::error && !finding.text.contains("clusterSecretFile") &&
         !finding.text.contains("JAAS") && !lower(finding.text).contains("sasl");
}

// A directory with a snapshot is never a trial, so its log, which may be large, is not read.
bool holds_trial(const server::Config& config) {
  std::error_code failed;
  storage::PosixDisk disk;
  return std::filesystem::is_empty(config.data_directory + "/snapshots", failed) &&
         server::dry_run(config, disk, /*reads_log=*/true).ends_trial;
}

}  // namespace

server::ConfigReading read_host_config(std::string_view text, const std::string& myid) {
  return server::read_config(
      {.file_name = "zoo.cfg", .file_text = std::string(text), .flags = {{"myid", myid, "myid"}}, .read_file = {}});
}

std::string secure_address_of(const server::Config& config) {
  const auto& tls = config.client_tls;
  return tls && tls->port != 0 ? host_and_port(reachable_host(config, tls->listen_host), tls->port) : "";
}

Result<std::string> shell_facts(const std::string& path, const std::string& myid) {
  const Result<std::string> text = server::read_config_file(path);
  if (!text) {
    return failure(text.error().code, path + " " + text.error().message);
  }
  const server::ConfigReading reading = read_host_config(*text, std::string(trimmed(myid)));
  if (const auto error = std::ranges::find_if(reading.findings, is_error_anywhere); error != reading.findings.end()) {
    return failure(ErrorCode::invalid, server::describe(*error));
  }
  const server::Config& config = reading.config;
  const std::string peers =
      list_of(config.cluster.servers, [](const formats::ServerLine& line) { return line.addresses.front().host; }, " ");
  std::string ports = config.has_plain_port ? std::to_string(config.port) : "";
  if (config.client_tls && config.client_tls->port != 0) {
    append_item(ports, std::to_string(config.client_tls->port), " ");
  }
  std::string peer;
  if (const formats::ServerLine* const own = config.cluster.find(config.node)) {
    peer = host_and_port(own->addresses.front().host, own->addresses.front().quorum_port);
    append_item(ports, std::to_string(own->addresses.front().quorum_port), " ");
  }
  for (const server::HttpPortConfig& each : config.admin.ports) {
    append_item(ports, std::to_string(each.port), " ");
  }
  const std::map<std::string_view, std::string> facts{
      {"data", config.data_directory},
      {"log", config.log_directory},
      {"host",
       reachable_host(config, config.cluster.is_alone() && config.client_tls ? config.client_tls->listen_host : "")},
      {"peer", peer},
      {"peers", peers},
      {"listens", listen_hosts_of(config)},
      {"sasl", config.enforced_schemes == std::vector<std::string>{"sasl"} ? "required" : ""},
      {"ports", ports},
      {"client", secure_address_of(config)},
      {"admin", backup_url_of(config)},
      {"trial", holds_trial(config) ? "yes" : ""},
      {"lines", plain_lines(*text)}};
  std::string assignments;
  for (const auto& [name, value] : facts) {
    assignments += fmt::format("cfg_{}={}\n", name, in_single_quotes(value));
  }
  return assignments;
}

}  // namespace quorate::cli::init
