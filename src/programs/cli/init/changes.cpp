#include "programs/cli/init/changes.hpp"

#include <algorithm>
#include <cstdint>
#include <fmt/format.h>
#include <set>
#include <string_view>
#include <utility>

#include "programs/cli/init/config_facts.hpp"
#include "programs/cli/init/scripts.hpp"
#include "programs/server/config/properties.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "support/base/display/shell_word.hpp"
#include "support/base/text.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"

namespace quorate::cli::init {
namespace {

void write_scripts(Files& files, const std::string& host) {
  files[host + "/install.sh"] = install_script();
  files[host + "/backup.sh"] = backup_script(host);
  files[host + "/quorate-backup.service"] = backup_service();
}

std::vector<server::Property> properties_of(std::string_view config) {
  return server::parse_properties(config).value_or(std::vector<server::Property>());
}

// Gives server `id` the group and the weight of the server that it replaces, unless the operator has placed it. The old
// id stays in its group, where it has no effect once its server line and its weight are gone.
Result<void> place_in_group(std::string& config, const std::string& id, const std::string& replaced) {
  std::vector<server::Property> groups = properties_of(config);
  std::erase_if(groups, [](const server::Property& each) { return !each.key.starts_with("group."); });
  const auto group_of = [&groups](const std::string& server) {
    return std::ranges::find_if(groups, [&server](const server::Property& each) {
      return std::ranges::any_of(split_nonempty(each.value, ':'),
                                 [&server](std::string_view part) { return trimmed(part) == server; });
    });
  };
  if (groups.empty() || group_of(id) != groups.end()) {
    return {};
  }
  const auto group = groups.size() == 1 ? groups.begin() : group_of(replaced);
  if (group == groups.end()) {
    return failure(
        ErrorCode::refused,
        fmt::format("the new host will be server {}; first add that id to a group line in every zoo.cfg", id));
  }
  set_line(config, group->key, id + ":" + group->value);
  if (const std::string weight = line_value(config, "weight." + replaced); !weight.empty()) {
    set_line(config, "weight." + id, weight);
  }
  return {};
}

void list_server(Files& files, const std::string& id, const std::string& line) {
  for (const std::string& host : hosts_in(files)) {
    set_line(files[host + "/zoo.cfg"], "server." + id, line);
  }
}

// Gives a folder that has the common files what belongs to its host alone.
Result<void> name_host(Files& files, const std::string& host, std::uint64_t id, const formats::ServerAddress& ports) {
  files[host + "/myid"] = fmt::format("{}\n", id);
  for (const char* key : {"secureClientPortAddress", "admin.serverAddress", "metricsProvider.httpHost"}) {
    set_line(files[host + "/zoo.cfg"], key, host);
  }
  list_server(files, std::to_string(id),
              fmt::format("{}:{}", host_and_port(host, ports.quorum_port), ports.election_port));
  write_scripts(files, host);
  return issue(files, Authority::Holder::host, host);
}

// An id is never used twice, because the host that had it may return with its data.
std::uint64_t next_id(const Files& files) {
  std::vector<std::string> ids = names_between(files, "operator/removed/", "");
  for (const std::string& host : hosts_in(files)) {
    ids.push_back(word_in(files, host + "/myid"));
  }
  std::uint64_t last = 0;
  for (const std::string& id : ids) {
    last = std::max(last, parse_number<std::uint64_t>(id).value_or(0));
  }
  return last + 1;
}

std::vector<std::string> hosts_noted_in(const Files& files, const std::string& folder) {
  std::vector<std::string> hosts = names_between(files, folder, "");
  std::ranges::transform(hosts, hosts.begin(), [&](const std::string& id) { return word_in(files, folder + id); });
  return hosts;
}

Result<void> add_host(Files& files, const std::string& host, const std::string& replaced_id = {}) {
  constexpr std::size_t voters_max = 7;
  const std::vector<std::string> hosts = hosts_in(files);
  const std::vector<std::string> leaving = hosts_noted_in(files, "operator/leaving/");
  const auto is_host = [&host](const std::string& each) { return lower(each) == lower(host); };
  if (std::ranges::any_of(hosts, is_host)) {
    return {};
  }
  if (std::ranges::any_of(leaving, is_host)) {
    return failure(ErrorCode::refused, host + " is still being removed; deploy that first");
  }
  if (hosts.size() + leaving.size() >= voters_max) {
    return failure(ErrorCode::refused, "a cluster has at most seven voters; remove a host and deploy that first");
  }
  for (const char* name :
       {"/zoo.cfg", "/ca.pem", "/cluster-secret", "/backup.env", "/quorate-backup.timer", "/revision"}) {
    files[host + name] = files[hosts.front() + name];
  }
  // The operator may have bound further ports to the host's name.
  const std::string model = files[host + "/zoo.cfg"];
  for (const server::Property& each : properties_of(model)) {
    if (each.value == hosts.front()) {
      set_line(files[host + "/zoo.cfg"], each.key, host);
    }
  }
  const std::vector<formats::ServerLine> lines =
      read_host_config(model, word_in(files, hosts.front() + "/myid")).config.cluster.servers;
  if (lines.empty()) {
    return failure(ErrorCode::invalid,
                   hosts.front() + "/zoo.cfg does not describe a cluster; see quorate check-config");
  }
  const std::uint64_t id = next_id(files);
  if (Result<void> named = name_host(files, host, id, lines.front().addresses.front()); !named) {
    return named;
  }
  for (const std::string& each : hosts_in(files)) {
    if (Result<void> placed = place_in_group(files[each + "/zoo.cfg"], std::to_string(id), replaced_id); !placed) {
      return placed;
    }
  }
  return {};
}

Result<void> remove_host(Cluster& cluster, const std::string& host) {
  Files& files = cluster.files;
  const std::string id = word_in(files, host + "/myid");
  if (id.empty()) {
    return std::ranges::count(hosts_noted_in(files, "operator/removed/"), host) > 0
               ? Result<void>()
               : failure(ErrorCode::invalid, fmt::format("{} has no folder for the host {}", cluster.name, host));
  }
  if (hosts_in(files).size() == 1) {
    return failure(ErrorCode::invalid, host + " is the last host");
  }
  files["operator/leaving/" + id] = host + "\n";
  files["operator/removed/" + id] = host + "\n";
  std::erase_if(files, [&host](const auto& file) { return file.first.starts_with(host + "/"); });
  list_server(files, id, "");
  for (const std::string& each : hosts_in(files)) {
    set_line(files[each + "/zoo.cfg"], "weight." + id, "");
  }
  return {};
}

Result<void> check_folders(const Cluster& cluster) {
  const std::vector<std::string> hosts = hosts_in(cluster.files);
  std::set<std::string> wanted;
  for (const std::string& host : hosts) {
    wanted.insert("server." + word_in(cluster.files, host + "/myid"));
  }
  for (const std::string& host : hosts) {
    const std::string config = word_in(cluster.files, host + "/zoo.cfg");
    std::set<std::string> listed;
    for (const server::Property& each : properties_of(config)) {
      if (!each.key.starts_with("server.")) {
        continue;
      }
      if (line_value(config, each.key).empty()) {
        return failure(ErrorCode::invalid, fmt::format("{} in {}/{}/zoo.cfg cannot be edited; write it with =, and "
                                                       "save the file as UTF-8 with LF or CRLF line ends, not CR",
                                                       each.key, cluster.name, host));
      }
      listed.insert(each.key);
    }
    if (listed != wanted || wanted.size() != hosts.size()) {
      return failure(ErrorCode::invalid,
                     fmt::format("the server lines in {}/{}/zoo.cfg do not match the folders and their files myid; "
                                 "each member needs one folder, and former members none",
                                 cluster.name, host));
    }
  }
  return hosts.empty() ? failure(ErrorCode::invalid, cluster.name + " has no folder of a host") : Result<void>();
}

void write_client_environment(Cluster& cluster, const std::string& name) {
  const std::string file = "operator/clients/" + name + ".env";
  cluster.files[file] = tls_environment(cluster.path + "/" + file, name + ".pem") + "unset QUORATE_AUTH\n";
}

std::string operator_tls_environment(const Cluster& cluster) {
  return tls_environment(cluster.path + "/operator/env", "clients/operator.pem");
}

}  // namespace

std::string random_secret() {
  return fmt::format("{:016x}{:016x}{:016x}", host::true_random(), host::true_random(), host::true_random());
}

Result<void> issue(Files& files, Authority::Holder holder, const std::string& name) {
  Result<std::string> store = Authority(files["operator/ca-key.pem"], files["operator/ca.pem"]).issue(holder, name);
  if (!store) {
    return std::unexpected(store.error());
  }
  files[holder == Authority::Holder::host ? name + "/server.pem" : "operator/clients/" + name + ".pem"] =
      std::move(*store);
  return {};
}

Result<void> check_changeable(const Cluster& cluster) {
  if (word_in(cluster.files, "cluster.sh").empty()) {
    return failure(ErrorCode::refused,
                   fmt::format("an earlier release wrote {}; first run: quorate init --upgrade --dir {}", cluster.name,
                               shell_word(cluster.name)));
  }
  return check_folders(cluster);
}

void add_revision(Files& files) {
  const std::string line = hex_digits(host::true_random()) + "\n";
  for (const std::string& host : hosts_in(files)) {
    files[host + "/revision"] += line;
  }
}

std::string script_command(const Cluster& cluster, const char* word) {
  return fmt::format("sh {} {}", shell_word(cluster.name + "/cluster.sh"), word);
}

Result<std::string> create_cluster(Cluster& cluster, const std::vector<std::string>& hosts) {
  const Result<void> usable = check_hosts(hosts);
  const Result<Authority> authority = usable ? Authority::create() : std::unexpected(usable.error());
  if (!authority) {
    return std::unexpected(authority.error());
  }
  const std::string& first = hosts.front();
  const std::string password = random_secret();
  Files& files = cluster.files;
  files = {{"cluster.sh", std::string(cluster_script())},
           {"operator/ca.pem", authority->certificate()},
           {"operator/ca-key.pem", authority->key()},
           {"operator/env", operator_tls_environment(cluster)},
           {first + "/ca.pem", authority->certificate()},
           {first + "/cluster-secret", random_secret() + "\n"},
           {first + "/quorate-backup.timer", std::string(backup_timer())},
           {first + "/zoo.cfg", std::string(common_config())}};
  set_line(files[first + "/zoo.cfg"], super_digest_key, replica::digest_id("super:" + password, "SHA1"));
  if (const auto named = name_host(files, first, 1, {.host = {}, .quorum_port = 2888, .election_port = 3888}); !named) {
    return std::unexpected(named.error());
  }
  for (const std::string& host : hosts) {
    if (const auto added = add_host(files, host); !added) {
      return std::unexpected(added.error());
    }
  }
  if (const auto issued = issue(files, Authority::Holder::client, "operator"); !issued) {
    return std::unexpected(issued.error());
  }
  list_servers(files);
  use_password(files, password);
  add_revision(files);
  return fmt::format(
      "Wrote {0}, with a folder for each host and one for the operator.\n"
      "To install the hosts over ssh, run: {1}\n"
      "To use the cluster, source {0}/operator/env.\n"
      "Keep {0} private, because it holds the authority's key and the super user's password.",
      cluster.name, script_command(cluster, "start"));
}

Result<std::string> add_client(Cluster& cluster, const std::string& name) {
  const std::string stem = cluster.name + "/operator/clients/" + name;
  if (const auto checked = check_client_name(name); !checked) {
    return std::unexpected(checked.error());
  }
  if (!word_in(cluster.files, "operator/clients/" + name + ".pem").empty()) {
    return failure(ErrorCode::refused, stem + ".pem exists; to issue a new certificate, move it away first");
  }
  if (const auto issued = issue(cluster.files, Authority::Holder::client, name); !issued) {
    return std::unexpected(issued.error());
  }
  write_client_environment(cluster, name);
  set_line(cluster.files["operator/clients/" + name + ".env"], "export QUORATE_SERVER",
           line_value(cluster.files["operator/env"], "export QUORATE_SERVER"));
  return fmt::format(
      "Wrote {0}.pem, the key and certificate for the identity x509:CN={1}.\n"
      "Hand it over with {1}.env and operator/ca.pem, in one folder. The commands use it after sourcing {1}.env.",
      stem, name);
}

Result<std::string> renew_host(Cluster& cluster, const std::string& host) {
  if (std::ranges::count(hosts_in(cluster.files), host) == 0) {
    return failure(ErrorCode::invalid, fmt::format("{} has no folder for the host {}", cluster.name, host));
  }
  if (const Result<void> done = issue(cluster.files, Authority::Holder::host, host); !done) {
    return std::unexpected(done.error());
  }
  std::string text =
      fmt::format("Renewed {}/{}/server.pem. Copy it to /etc/quorate on that host; the server needs no restart.",
                  cluster.name, host);
  if (check_changeable(cluster)) {
    add_revision(cluster.files);
    text += "\nTo do that, run: " + script_command(cluster, "deploy");
  }
  return text;
}

Result<std::string> change_hosts(Cluster& cluster, const std::vector<std::string>& added,
                                 const std::vector<std::string>& removed) {
  if (std::ranges::find_first_of(added, removed) != added.end()) {
    return failure(ErrorCode::invalid, "a new machine with the old name needs no change of the files; run: " +
                                           script_command(cluster, "deploy"));
  }
  const std::vector<std::string> before = hosts_in(cluster.files);
  if (const auto checked = check_changeable(cluster); !checked) {
    return std::unexpected(checked.error());
  }
  if (line_value(cluster.files[before.front() + "/zoo.cfg"], "reloadServerLines") != "true") {
    return failure(ErrorCode::refused, "this needs reloadServerLines=true in every zoo.cfg, without reconfigEnabled");
  }
  if (const auto checked = added.empty() ? Result<void>() : check_hosts(added); !checked) {
    return std::unexpected(checked.error());
  }
  for (std::size_t at = 0; at < added.size(); ++at) {
    const std::string number = at < removed.size() ? word_in(cluster.files, removed[at] + "/myid") : "";
    if (const auto done = add_host(cluster.files, added[at], number); !done) {
      return std::unexpected(done.error());
    }
  }
  for (const std::string& host : removed) {
    if (const auto done = remove_host(cluster, host); !done) {
      return std::unexpected(done.error());
    }
  }
  const std::vector<std::string> hosts = hosts_in(cluster.files);
  if (hosts != before) {
    list_servers(cluster.files);
    add_revision(cluster.files);
  }
  return fmt::format(
      "The files {} the servers {}.\n{}Next, run: {}\n{}Then give that list to the clients and to the monitoring.",
      hosts == before ? "already list" : "now list", line_value(cluster.files["operator/env"], "export QUORATE_SERVER"),
      hosts.size() % 2 == 0
          ? fmt::format("{} voters tolerate no more failures than {}.\n", hosts.size(), hosts.size() - 1)
          : "",
      script_command(cluster, "deploy"),
      word_in(cluster.files, "operator/started").empty()
          ? "If the cluster has never served, write start in place of deploy.\n"
          : "");
}

Result<std::string> upgrade_files(Cluster& cluster) {
  if (const Result<void> usable = check_folders(cluster); !usable) {
    return std::unexpected(usable.error());
  }
  Files& files = cluster.files;
  for (const std::string& host : hosts_in(files)) {
    if (files[host + "/backup.sh"] != backup_script(host)) {
      files[host + "/backup.sh.old"] = files[host + "/backup.sh"];
    }
    write_scripts(files, host);
    std::string& config = files[host + "/zoo.cfg"];
    for (const std::string_view key : {"admin.wantClientAuth", "standaloneEnabled", "reloadServerLines"}) {
      if (line_value(config, key).empty() &&
          (key != "reloadServerLines" || lower(line_value(config, "reconfigEnabled")) != "true")) {
        set_line(config, key, line_value(common_config(), key));
      }
    }
  }
  if (std::string& script = files["operator/env"]; !script.contains("quorate_folder")) {
    set_line(script, "export QUORATE_TLS_CA", "");
    set_line(script, "export QUORATE_TLS_KEY", "");
    script.insert(0, operator_tls_environment(cluster));
  }
  for (const std::string& name : names_between(files, "operator/clients/", ".pem")) {
    if (check_client_name(name)) {
      write_client_environment(cluster, name);
    }
  }
  files["cluster.sh"] = cluster_script();
  list_servers(files);
  add_revision(files);
  return fmt::format(
      "{} has this release's scripts. A backup.sh that differed is kept as backup.sh.old.\n"
      "Upgrade the package on every host, and then run:\n  {}\n  {}",
      cluster.name, script_command(cluster, "deploy"), script_command(cluster, "restart"));
}

}  // namespace quorate::cli::init
