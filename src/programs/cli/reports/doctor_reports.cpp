#include "programs/cli/reports/doctor_reports.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "programs/cli/admin_client/admin_port.hpp"
#include "programs/cli/connect/four_letter_word.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/input/input_file.hpp"
#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/startup/backup_file.hpp"
#include "programs/server/startup/start.hpp"
#include "replicated_log/host/common/report_exchange.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "support/base/text.hpp"
#include "support/net/clock.hpp"
#include "zookeeper/client/load/channel.hpp"
#include "zookeeper/recovery/rule_log.hpp"

namespace quorate::cli::reports {

namespace {

using formats::ServerReport;
using formats::ServerReports;

// Returns no reports if any is malformed.
ServerReports reports_in(const Json& answer) {
  ServerReports reports;
  for (const Json& each : member_of(answer, "rows")) {
    Result<ServerReport> report =
        formats::decode_report(Blob::copy(hex_to_bytes(text_at(each, "encoded")).value_or("")));
    if (!report) {
      return {};
    }
    reports.push_back(std::move(*report));
  }
  return reports;
}

// Whether both lists have a server in common. A port or a file may belong to another cluster.
bool share_a_server(const ServerReports& one, const ServerReports& other) {
  return std::ranges::find_first_of(one, other, [](const ServerReport& a, const ServerReport& b) {
           return a.server == b.server && a.address == b.address;
         }) != one.end();
}

void add_unseen(ServerReports& reports, const ServerReports& more) {
  for (ServerReport& report : reports) {
    const auto found = std::ranges::find(more, report.server, &ServerReport::server);
    if (found != more.end() && report.state == ServerReport::State::not_seen) {
      host::fill_report(report, *found);
    } else if (found != more.end() && !report.rules && found->incarnation == report.incarnation) {
      report.rules = found->rules;
    }
  }
}

// Returns this server's admin port, and then the same port of the other listed hosts, in the syntax of --admin.
std::vector<std::string> admin_ports_of(const server::Config& config, const ConnectionOptions& connection,
                                        bool is_running) {
  const auto port = std::ranges::find_if(config.admin.ports, &server::HttpPortConfig::has_commands);
  std::vector<std::string> ports;
  if (port == config.admin.ports.end()) {
    return ports;
  }
  const auto add = [&](const std::string& host) {
    ports.push_back((port->security == server::HttpPortConfig::Security::tls ? "https://" : "http://") +
                    host_and_port(host, port->port));
  };
  const bool is_everywhere = port->host.empty() || formats::is_wildcard(port->host);
  const formats::ServerLine* const own = config.cluster.find(config.node);
  if (is_running) {
    // Certificates and Kerberos need the server's name, but only loopback answers without a login (W-701).
    const Result<ClusterTarget> target = backup::find_admin_target(connection);
    const bool needs_name =
        port->security == server::HttpPortConfig::Security::tls || (target && backup::has_login(*target));
    const bool has_name = own != nullptr && !formats::is_wildcard(own->addresses.front().host);
    add(!is_everywhere ? port->host : needs_name && has_name ? own->addresses.front().host : "127.0.0.1");
  }
  // If the port is only for this machine, the same number on another host may belong to any program.
  for (const formats::ServerLine& line : config.cluster.servers) {
    if (&line != own && port->host != "127.0.0.1" && port->host != "localhost" && port->host != "::1") {
      add(line.addresses.front().host);
    }
  }
  return ports;
}

// Without its admin port, only the client port can say whether the local server serves. Returns nothing if it does not
// say.
std::optional<bool> is_serving_clients(const server::Config& config, const ConnectionOptions& connection) {
  const std::string& listen = config.has_plain_port ? config.listen_host : config.client_tls->listen_host;
  const std::string host = listen.empty() || formats::is_wildcard(listen) ? "127.0.0.1" : listen;
  const auto tls = client::TlsConnector::open(config.has_plain_port ? zk::TlsOptions{} : connection.tls);
  const auto found = tls ? client::resolve_servers(
                               host_and_port(host, config.has_plain_port ? config.port : config.client_tls->port), *tls)
                         : std::unexpected(tls.error());
  const std::string answer = found && !found->empty() ? ask_word(found->front(), "srvr") : "";
  if (answer.contains("not currently serving") || answer.contains("Mode: read-only")) {
    return false;
  }
  return answer.contains("Mode: ") ? std::optional(true) : std::nullopt;
}

ServerReport read_local_report(const server::Config& config, const ConnectionOptions& connection, bool is_running) {
  storage::PosixDisk disk;
  ServerReport report = server::read_report(config, disk);
  if (!is_running) {
    constexpr std::uint64_t free_bytes_min = 1U << 20;
    for (const std::string& path : {report.data_path, report.log_path}) {
      if (disk.exists(path).value_or(false) && ::access(path.c_str(), W_OK) != 0) {
        report.obstacle = "this user cannot write to " + path;
      } else if (disk.free_bytes(path).value_or(free_bytes_min) < free_bytes_min) {
        report.obstacle = fmt::format("the disk of {} is full", path);
      } else if (struct statvfs space{};
                 ::statvfs(path.c_str(), &space) == 0 && space.f_files > 0 && space.f_favail == 0) {
        report.obstacle = fmt::format("the disk of {} has no free inodes", path);
      }
    }
    return report;
  }
  const std::optional<bool> is_serving = is_serving_clients(config, connection);
  report.state = is_serving == true ? ServerReport::State::serving : ServerReport::State::waiting;
  if (is_serving == true) {  // A log that is being written may look damaged.
    report.damage = ServerReport::Damage::none;
    report.lost_through = Index{};
    report.obstacle.clear();
  } else if (!is_serving) {
    report.obstacle =
        "its directory is locked, but it answers on no port. It may still be loading, or the doctor may need a login "
        "or the TLS flags";
  }
  // A server writes its identity file at each start, and whenever its log grows.
  if (struct stat file{}; ::stat((report.data_path + "/identity").c_str(), &file) == 0) {
    const std::int64_t idle_ms = std::abs(raw(net::wall_now()) - std::int64_t{file.st_ctime} * 1000);
    report.idle_timeouts =
        static_cast<std::uint64_t>(idle_ms / std::max<std::int64_t>(config.cluster.election_ms, 1000));
  }
  return report;
}

// A healthy cluster gives nothing up, so its journals are not read.
void add_local_rules(ServerReports& reports, NodeId self) {
  const auto own = std::ranges::find(reports, self, &ServerReport::server);
  const auto serves = [](const ServerReport& report) { return report.state == ServerReport::State::serving; };
  if (own != reports.end() && own->end.cluster != 0 && !std::ranges::all_of(reports, serves)) {
    storage::PosixDisk disk;
    own->rules = recovery::read_rules_of({.disk = disk, .now = nullptr, .random = nullptr}, *own);
  }
}

Result<void> ask_servers(const ReportOptions& options, const server::Config* local, Examination& found) {
  const ApiRequest request{.route = "doctor", .key = "findings"};
  if (local == nullptr) {
    Result<ApiAnswer> answer = ask_any_admin("doctor", options.connection, request);
    found.answer = answer ? std::move(answer->json) : Json();
    found.reports = reports_in(found.answer);
    return answer ? Result<void>() : std::unexpected(answer.error());
  }
  storage::PosixDisk disk;
  const bool is_running = server::is_in_use(*local, disk);
  found.reports = host::listed_reports(local->cluster.servers, local->node);
  ConnectionOptions connection = options.connection;
  const bool is_named = !connection.admin.empty() || !connection.servers.empty() || connection.up_directory;
  connection.is_admin_guessed = !is_named;
  for (const std::string& port :
       is_named ? std::vector{connection.admin} : admin_ports_of(*local, options.connection, is_running)) {
    connection.admin = port;
    Result<ApiAnswer> answer = ask_any_admin("doctor", connection, request);
    if (!answer && answer.error().code == ErrorCode::invalid) {
      return std::unexpected(answer.error());
    }
    ServerReports reports = answer ? reports_in(answer->json) : ServerReports();
    if (share_a_server(found.reports, reports) &&
        (!local->cluster.is_alone() || reports.front().data_path == local->data_directory)) {
      std::erase_if(reports, [&](const ServerReport& report) { return report.server == local->node && !is_running; });
      add_unseen(found.reports, reports);
      found.answer = std::move(answer->json);
      break;
    }
    if (!answer && !answer.error().message.contains("Connection refused")) {
      report("doctor", answer.error().message);
    }
  }
  if (recovery::report_at(found.reports, local->node).state == ServerReport::State::not_seen) {
    add_unseen(found.reports, {read_local_report(*local, options.connection, is_running)});
  }
  add_local_rules(found.reports, local->node);
  return {};
}

// Returns whether `more` comes from a listed host that has lost its server lines, and marks its report as such. A
// standalone server needs no myid, so its number may be wrong.
bool place_standalone(const std::string& file, const ServerReports& reports, ServerReports& more) {
  if (reports.size() < 2 || more.size() != 1 || !more.front().host.empty()) {
    return false;
  }
  ServerReport& report = more.front();
  ServerReports unseen = reports;
  std::erase_if(unseen, [](const ServerReport& each) { return each.state != ServerReport::State::not_seen; });
  for (const ServerReport& each : unseen) {
    if (unseen.size() == 1 || file.ends_with(fmt::format("server-{}.json", raw(each.server)))) {
      report.server = each.server;
    }
  }
  report.obstacle = fmt::format(
      "{} has no server lines, so it can run only standalone, as a second cluster. Stop it if it runs, add the lines, "
      "and keep its data",
      report.config_file);
  return std::ranges::count(unseen, report.server, &ServerReport::server) > 0;
}

Result<void> add_reports_of_file(const std::string& file, ServerReports& reports) {
  constexpr std::size_t file_bytes_max = 32U << 20;
  constexpr std::int64_t age_ms_max = 3'600'000;
  const Result<std::string> text = read_text_file(file, file_bytes_max);
  if (!text) {
    return failure(ErrorCode::invalid, "--rows: " + text.error().message);
  }
  const Json answer = parse_answer(*text);
  ServerReports more = reports_in(answer);
  if (!place_standalone(file, reports, more) && !share_a_server(reports, more)) {
    return failure(ErrorCode::invalid,
                   fmt::format("--rows: {} is not the output of quorate doctor --json for these servers", file));
  }
  if (parse_number<std::int64_t>(text_at(answer, "time_ms")).value_or(0) < raw(net::wall_now()) - age_ms_max) {
    return failure(ErrorCode::invalid, fmt::format("--rows: {} is more than an hour old; make it again", file));
  }
  add_unseen(reports, more);
  // Otherwise the doctor would ask for the same file again.
  const std::string author = text_at(answer, "server");
  for (const ServerReport& each : reports) {
    if (each.state == ServerReport::State::not_seen && author != std::to_string(raw(each.server)) &&
        file.ends_with(fmt::format("server-{}.json", raw(each.server)))) {
      return failure(
          ErrorCode::invalid,
          fmt::format("--rows: {0} was made as server {1}, not as server {2}. Make it with the configuration "
                      "file of server {2}. If you have, two hosts have the myid {1}: stop the server on {3}, "
                      "and write {2} into its myid",
                      file, author, raw(each.server), each.host));
    }
  }
  return {};
}

Result<recovery::Invocation> read_invocation(const ReportOptions& options, const ServerReports& reports) {
  const auto id_of = [](std::int64_t number) { return node_id(static_cast<std::uint64_t>(number)); };
  recovery::Statements said{.kept = options.kept ? id_of(*options.kept) : NodeId{}};
  std::ranges::transform(options.gone, std::back_inserter(said.gone), id_of);
  std::ranges::transform(options.mounts_checked, std::back_inserter(said.mounts_checked), id_of);
  if (options.kept && std::ranges::count(reports, said.kept, &ServerReport::server) == 0) {
    return failure(ErrorCode::invalid, fmt::format("--keep: server {} is not listed", *options.kept));
  }
  for (const ServerReport& report : reports) {
    if (report.state != ServerReport::State::not_seen && std::ranges::contains(said.gone, report.server)) {
      return failure(ErrorCode::invalid,
                     fmt::format("--gone: server {} is not gone, because the doctor sees it", raw(report.server)));
    }
  }
  recovery::Invocation call{.command = options.doctor_command,
                            .said = std::move(said),
                            .backup_file = options.backup,
                            .report_files = options.report_files};
  if (!options.backup.empty()) {
    Result<server::BackupFacts> backup = server::check_backup(options.backup, [](std::size_t) {});
    if (!backup) {
      return failure(ErrorCode::invalid, "--backup: " + backup.error().message);
    }
    call.said.backup = backup->end;
    call.backup_rules = std::move(backup->rules);
  }
  return call;
}

}  // namespace

Result<Examination> examine(const ReportOptions& options, const server::Config* local) {
  Examination found;
  if (const auto asked = ask_servers(options, local, found); !asked) {
    return std::unexpected(asked.error());
  }
  for (const std::string& file : options.report_files) {
    if (const auto added = add_reports_of_file(file, found.reports); !added) {
      return std::unexpected(added.error());
    }
  }
  Result<recovery::Invocation> call = read_invocation(options, found.reports);
  if (!call) {
    return std::unexpected(call.error());
  }
  found.invocation = std::move(*call);
  return found;
}

}  // namespace quorate::cli::reports
