#include "programs/cli/init/cluster_files.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <cctype>
#include <cstdint>
#include <fmt/format.h>
#include <netinet/in.h>
#include <set>
#include <utility>

#include "programs/cli/init/config_facts.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "support/base/display/shell_word.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::init {
namespace {

constexpr std::uint16_t tls_port = 2281;

constexpr std::string_view config_template = R"(# Written by quorate init. The manual's page "Settings" lists every key.
dataDir=/var/lib/quorate
4lw.commands.whitelist=ruok,srvr,mntr,conf,hash
DigestAuthenticationProvider.superDigest=

# Clients need TLS and a certificate from this cluster's authority.
secureClientPort=2281
secureClientPortAddress=
ssl.keyStore.location=/etc/quorate/server.pem
ssl.trustStore.location=/etc/quorate/ca.pem

# The admin port serves the console, the commands and backups.
admin.serverAddress=
admin.serverPort=8080
admin.forceHttps=true
admin.wantClientAuth=true
ssl.quorum.keyStore.location=/etc/quorate/server.pem
ssl.quorum.trustStore.location=/etc/quorate/ca.pem

# Prometheus and health probes use this port.
metricsProvider.httpHost=
metricsProvider.httpPort=7000

clusterSecretFile=/etc/quorate/cluster-secret

# The members follow the server lines, without restarts.
reloadServerLines=true
standaloneEnabled=false
)";

bool is_plain_name(std::string_view name, std::size_t bytes_max) {
  const auto is_alphanumeric = [](unsigned char each) { return each < 0x80 && std::isalnum(each) != 0; };
  return !name.empty() && name.size() <= bytes_max && is_alphanumeric(static_cast<unsigned char>(name.front())) &&
         std::ranges::all_of(name, [&](unsigned char each) {
           return is_alphanumeric(each) || each == '.' || each == '-' || each == '_';
         });
}

// Java's TLS client throws on any other name.
bool is_java_host_name(const std::string& host) {
  constexpr std::size_t label_bytes_max = 63;
  return !host.ends_with('.') && std::ranges::all_of(split(host, '.'), [](std::string_view label) {
    return !label.empty() && label.size() <= label_bytes_max && !label.contains('_') && label.front() != '-' &&
           label.back() != '-';
  });
}

bool has_key(std::string_view line, std::string_view key) {
  return line.contains('=') && trimmed(line.substr(0, line.find('='))) == key;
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
    if (!is_ip_address(host) && !is_java_host_name(host)) {
      return failure(ErrorCode::invalid, fmt::format("Java clients reject the name {}. Each part between dots needs 1 "
                                                     "to 63 letters, digits and inner hyphens, and no underscore",
                                                     host));
    }
    if (lower(host) == "operator" || lower(host) == "cluster.sh") {
      return failure(ErrorCode::invalid,
                     "the directory has another use for the name " + host + "; use the host's full name");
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

std::vector<std::string> names_between(const Files& files, std::string_view prefix, std::string_view suffix) {
  std::vector<std::string> names;
  for (const auto& [path, text] : files) {
    if (!text.empty() && path.size() > prefix.size() + suffix.size() && path.starts_with(prefix) &&
        path.ends_with(suffix)) {
      names.push_back(path.substr(prefix.size(), path.size() - prefix.size() - suffix.size()));
    }
  }
  std::erase_if(names, [](const std::string& name) { return name.contains('/'); });
  return names;
}

std::vector<std::string> hosts_in(const Files& files) {
  return names_between(files, "", "/myid");
}

std::string word_in(const Files& files, const std::string& name) {
  const auto found = files.find(name);
  return found == files.end() ? std::string() : std::string(trimmed(found->second, " \t\r\n"));
}

std::string line_value(std::string_view text, std::string_view key) {
  std::string value;
  for (const std::string_view line : split(text, '\n')) {
    if (has_key(line, key)) {
      value = trimmed(line.substr(line.find('=') + 1));
    }
  }
  return value;
}

void set_line(std::string& text, std::string_view key, std::string_view value) {
  std::string wanted = value.empty() ? "" : fmt::format("{}={}\n", key, value);
  std::string edited;
  for (std::string_view rest = text; !rest.empty();) {
    const std::string_view line = take_field(rest, '\n');
    edited += has_key(line, key) ? std::exchange(wanted, "") : fmt::format("{}\n", line);
  }
  text = edited + wanted;
}

std::string_view common_config() {
  return config_template;
}

void list_servers(Files& files) {
  std::string servers;
  for (const std::string& host : hosts_in(files)) {
    const std::string address =
        secure_address_of(read_host_config(files[host + "/zoo.cfg"], word_in(files, host + "/myid")).config);
    append_item(servers, address.empty() ? host_and_port(host, tls_port) : address, ",");
  }
  set_line(files["operator/env"], "export QUORATE_SERVER", in_single_quotes(servers));
  for (const std::string& name : names_between(files, "operator/clients/", ".env")) {
    set_line(files["operator/clients/" + name + ".env"], "export QUORATE_SERVER", in_single_quotes(servers));
  }
}

void use_password(Files& files, const std::string& password) {
  set_line(files["operator/env"], "export QUORATE_AUTH", "super:" + password);
  for (const std::string& host : hosts_in(files)) {
    set_line(files[host + "/backup.env"], "QUORATE_AUTH", "super:" + password);
  }
}

}  // namespace quorate::cli::init
