#include "programs/server/config/config_servers.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "support/base/text.hpp"
#include "support/base/text_encoding.hpp"

namespace quorate::server {

namespace {

Result<std::string> first_line(const Result<std::string>& file) {
  const Result<std::string> text = file ? decode_text(*file) : file;
  if (!text) {
    return std::unexpected(text.error());
  }
  return std::string(trimmed(std::string_view(*text).substr(0, text->find('\n'))));
}

class ServersReader {
 public:
  ServersReader(const GivenServers& servers, const GivenGroups& groups, GivenValues& values, const ConfigInput& input,
                ConfigReading& into)
      : servers_(servers), groups_(groups), values_(values), input_(input), reading_(into) {}

  void read() {
    for (const auto& [id, server] : servers_) {
      lines_.push_back(server.line);
      judge_addresses(server);
    }
    for (const ListFault& fault : faults_of(lines_)) {
      reading_.error(servers_.at(fault.server).origin, fault.text);
    }
    const std::string type = lower(values_.text("peerType"));
    if (type != "participant" && type != "observer") {
      reading_.error(values_.origin_of("peerType"), "peerType: \"" + type + "\" is neither participant nor observer");
    }
    const auto voters = std::ranges::count(lines_, false, &formats::ServerLine::observer);
    read_groups();
    if (voters == 0) {
      judge_no_voters();
    } else if (voters == 1 && values_.is_true("standaloneEnabled")) {
      run_alone();
    } else {
      run_together(voters);
    }
    choose_watched_file();
  }

 private:
  void judge_addresses(const GivenServer& server) {
    if (server.line.addresses.size() < 2) {
      return;
    }
    const std::string name = "server." + std::to_string(server.line.id);
    if (!values_.is_true("multiAddress.enabled")) {
      reading_.error(
          server.origin,
          name + " has several addresses, but multiAddress.enabled is not set; add multiAddress.enabled=true");
    } else {
      reading_.warn(server.origin, name + " has several addresses: only the first one is used");
    }
  }

  void read_groups() {
    const std::vector<NodeId> voters = formats::quorums_of(lines_, {}).voters;
    const Result<QuorumGroups> groups = voters.empty() ? QuorumGroups() : groups_.lines.resolve(voters);
    if (!groups) {
      return reading_.error(groups_.origin, groups.error().message);
    }
    if (groups->empty() && !groups_.lines.empty()) {
      reading_.warn(groups_.origin, "the group and weight lines have no effect: it is as if every voter has one vote");
    }
    for (const GroupMember& member : *groups) {
      if (member.weight > 0 && std::ranges::count(voters, member.server) == 0) {
        reading_.warn(groups_.origin, "server " + std::to_string(raw(member.server)) +
                                          " has a weight but no vote, so it counts as a voter that is always down, as "
                                          "in ZooKeeper; remove its weight line");
      }
    }
    for (const std::uint64_t id : groups_.lines.weighted_ids()) {
      const auto counts = [id](const GroupMember& each) { return each.server == node_id(id) && each.weight > 0; };
      if (!servers_.contains(id) && std::ranges::none_of(*groups, counts)) {
        reading_.warn(groups_.origin,
                      "weight." + std::to_string(id) +
                          " has no effect, because no such server is listed; correct the id, or remove the line");
      }
    }
    reading_.config.cluster.groups = *groups;
  }

  void choose_watched_file() {
    if (!values_.is_true("reloadServerLines") || !reading_.is_usable()) {
      return;
    }
    const std::string origin = values_.origin_of("reloadServerLines");
    const bool has_dynamic_file = values_.find("dynamicConfigFile") != nullptr;
    const auto is_flag = [](const auto& server) { return server.second.origin.starts_with("--"); };
    if (values_.is_true("reconfigEnabled")) {
      reading_.error(origin, "reloadServerLines cannot be combined with reconfigEnabled; remove one of them");
    } else if (reading_.config.cluster.is_alone()) {
      reading_.warn(origin,
                    "reloadServerLines has no effect on a standalone server; add its server line and "
                    "standaloneEnabled=false to let it grow");
    } else if (std::ranges::any_of(servers_, is_flag) ||
               (!reading_.config.cluster.groups.empty() && groups_.origin.starts_with("--"))) {
      reading_.error(origin, "reloadServerLines needs all server lines in a file, but some are given by flags");
    } else {
      reading_.config.cluster.watched_file = has_dynamic_file ? values_.text("dynamicConfigFile") : input_.file_name;
    }
  }

  void judge_no_voters() {
    if (!servers_.empty()) {
      reading_.error(servers_.begin()->second.origin, "only observers are listed; add at least one participant");
    } else if (!values_.is_true("standaloneEnabled")) {
      reading_.error(values_.origin_of("standaloneEnabled"),
                     "standaloneEnabled=false needs a server line; add one for this server, or remove the setting");
    } else {
      take_number();
    }
  }

  // A standalone server uses its myid, so that it can grow into a cluster later. Until then nothing depends on the id,
  // so an invalid one is only a warning.
  void take_number() {
    reading_.config.is_node_free = true;
    const std::string path = values_.text("dataDir") + "/myid";
    const Result<std::string> file = input_.read(path);
    const std::string text =
        values_.find("myid") != nullptr ? values_.text("myid") : first_line(file).value_or(file.value_or(""));
    const std::int64_t number = parse_integer(text, false).value_or(-1);
    if (number >= 0) {
      reading_.config.node = node_id(static_cast<std::uint64_t>(number));
      note_id_origin(text, path);
    } else if (!text.empty()) {
      reading_.warn(path, "\"" + text.substr(0, 40) + "\" is not a server id from 0 to " +
                              std::to_string(server_id_max) + ": running standalone with id 1");
    }
  }

  void run_alone() {
    const auto& [line, origin, secure_part] = servers_.begin()->second;
    if (lines_.size() > 1) {
      reading_.error(
          origin,
          "observers cannot follow a standalone server; add standaloneEnabled=false for a cluster with one voter");
      return;
    }
    reading_.warn(origin, "only one server line: running standalone");
    reading_.config.node = node_id(line.id);
    // ZooKeeper reads the line's client port only if myid names that line.
    const bool is_own =
        first_line(input_.read(values_.text("dataDir") + "/myid")).value_or("") == std::to_string(line.id);
    if (!is_own && line.has_client && formats::is_wildcard(line.client_host) && values_.find("clientPort") != nullptr &&
        values_.number("clientPort") != line.client_port) {
      reading_.warn(origin,
                    "the client port here is ignored, because clientPort is set and myid does not name this line");
    } else {
      take_client_part(line, origin);
    }
    take_secure_part(secure_part, origin);
  }

  void run_together(std::ptrdiff_t voters) {
    const std::optional<std::uint64_t> id = read_id();
    if (!id) {
      return;
    }
    const auto own = servers_.find(*id);
    if (own == servers_.end()) {
      reading_.error(id_origin_, "this server's id is " + std::to_string(*id) + ", but there is no line server." +
                                     std::to_string(*id));
      return;
    }
    if (voters % 2 == 0 && reading_.config.cluster.groups.empty()) {
      reading_.warn(
          servers_.begin()->second.origin,
          std::to_string(voters) + " voters tolerate no more failures than one fewer would; use an odd number");
    }
    judge_peer_type(own->second.line);
    reading_.config.node = node_id(*id);
    take_client_part(own->second.line, own->second.origin);
    take_secure_part(own->second.secure_part, own->second.origin);
    ClusterConfig& cluster = reading_.config.cluster;
    cluster.servers = lines_;
    cluster.listens_everywhere = values_.is_true("quorumListenOnAllIPs");
    cluster.reconfig_moves = values_.is_true("reconfigMovesServers");
    cluster.allows_single_voter = !values_.is_true("standaloneEnabled");
    fill_times(cluster);
  }

  // Reads the id from the setting myid, or else from the first line of the myid file (operations 1.7).
  std::optional<std::uint64_t> read_id() {
    id_origin_ = values_.text("dataDir") + "/myid";
    std::string text = values_.text("myid");
    if (values_.find("myid") != nullptr) {
      id_origin_ = values_.origin_of("myid");
    } else {
      const Result<std::string> file = input_.read(id_origin_);
      if (!file) {
        reading_.error(id_origin_, file.error().message +
                                       "; check that the volume of dataDir is mounted. Only on a new disk, write this "
                                       "server's id into it, the N of its server.N line [myid file is missing]");
        return std::nullopt;
      }
      const Result<std::string> line = first_line(file);
      if (!line) {
        reading_.error(id_origin_, line.error().message);
        return std::nullopt;
      }
      text = *line;
    }
    const std::optional<std::int64_t> number = parse_integer(text, false);
    if (!number || *number < 0) {
      reading_.error(id_origin_, "\"" + text.substr(0, 40) + "\" is not a server id");
      return std::nullopt;
    }
    note_id_origin(text, id_origin_);
    return static_cast<std::uint64_t>(*number);
  }

  // Records the myid file as the id's origin, for the list of effective settings.
  void note_id_origin(const std::string& text, const std::string& path) {
    if (values_.find("myid") == nullptr) {
      values_.set("myid", GivenValue{.text = text, .origin = path});
    }
  }

  void judge_peer_type(const formats::ServerLine& own) {
    const std::string type = lower(values_.text("peerType"));
    if (values_.find("peerType") != nullptr && (type == "observer") != own.observer) {
      reading_.warn(values_.origin_of("peerType"), "peerType is " + type + ", but this server's line says " +
                                                       (own.observer ? "observer" : "participant") +
                                                       ": the server line takes precedence");
    }
  }

  void fill_times(ClusterConfig& cluster) {
    const std::int64_t tick = values_.number("tickTime");
    cluster.heartbeat_ms = values_.number("heartbeatInterval");
    cluster.election_ms = values_.number("electionTimeout");
    cluster.priority = static_cast<unsigned>(values_.number("electionPriority"));
    cluster.leader_return_ms = values_.number("leaderReturnDelay");
    cluster.catch_up_ms = values_.number("initLimit") * tick;
    cluster.leader_silence_ms = values_.number("syncLimit") * tick;
    // One or two lost heartbeats must not trigger an election.
    if (cluster.election_ms < 4 * cluster.heartbeat_ms) {
      reading_.error(values_.origin_of("electionTimeout"),
                     "electionTimeout is " + std::to_string(cluster.election_ms) +
                         " ms; write at least four times heartbeatInterval, which is " +
                         std::to_string(cluster.heartbeat_ms) + " ms");
    }
  }

  void take_client_part(formats::ServerLine line, const std::string& origin) {
    if (!line.has_client) {
      return;
    }
    if (values_.is_true("clientPortListenOnAllIPs")) {
      line.client_host = "0.0.0.0";
    }
    if (const GivenValue* given = values_.find("clientPort"); given != nullptr) {
      if (parse_integer(given->text, false) != line.client_port) {
        reading_.error(origin, "the client port " + std::to_string(line.client_port) +
                                   " here differs from clientPort at " + given->origin);
      }
      take_client_host(line, origin);
      return;
    }
    if (const GivenValue* address = values_.find("clientPortAddress"); address != nullptr) {
      reading_.error(address->origin,
                     "clientPortAddress requires clientPort; add clientPort, or put the address in the server line");
      return;
    }
    values_.set("clientPort", GivenValue{.text = std::to_string(line.client_port), .origin = origin});
    if (!formats::is_wildcard(line.client_host)) {
      values_.set("clientPortAddress", GivenValue{.text = line.client_host, .origin = origin});
    }
  }

  void take_secure_part(const std::string& part, const std::string& origin) {
    if (part.empty()) {
      return;
    }
    const std::size_t colon = part.rfind(':');
    const bool has_host = colon != std::string::npos;
    const std::string host = has_host ? formats::without_brackets(part.substr(0, colon)) : "";
    const std::int64_t port = parse_integer(has_host ? part.substr(colon + 1) : part, false).value_or(0);
    if (port < 1 || port > UINT16_MAX) {
      reading_.error(origin, "\"" + part + "\" is not a secure client port; write [host:]port");
      return;
    }
    if (const GivenValue* given = values_.find("secureClientPort"); given == nullptr) {
      values_.set("secureClientPort", GivenValue{.text = std::to_string(port), .origin = origin});
    } else if (parse_integer(given->text, false) != port) {
      reading_.error(origin, "the secure client port " + std::to_string(port) +
                                 " here differs from secureClientPort at " + given->origin +
                                 "; use the same port in both, or remove one");
    }
    if (host.empty() || formats::is_wildcard(host)) {
      return;
    }
    const std::string address = formats::without_brackets(values_.text("secureClientPortAddress"));
    if (address.empty() || formats::is_wildcard(address)) {
      values_.set("secureClientPortAddress", GivenValue{.text = host, .origin = origin});
    } else if (!may_be_one_host(address, host)) {
      reading_.error(origin, "the secure client address " + host + " here differs from secureClientPortAddress at " +
                                 values_.origin_of("secureClientPortAddress") +
                                 "; use the same address in both, or remove one");
    }
  }

  // clientPortAddress must match the server line's address. If it is unset or a wildcard, the line's address is used
  // (operations 1.5).
  void take_client_host(const formats::ServerLine& line, const std::string& origin) {
    const GivenValue* address = values_.find("clientPortAddress");
    const std::string host = address != nullptr ? formats::without_brackets(address->text) : std::string();
    if (address == nullptr || formats::is_wildcard(host)) {
      if (!formats::is_wildcard(line.client_host)) {
        values_.set("clientPortAddress", GivenValue{.text = line.client_host, .origin = origin});
      }
      return;
    }
    if (may_be_one_host(host, line.client_host)) {
      return;
    }
    reading_.error(origin, "the client address " + line.client_host +
                               " here differs from clientPortAddress=" + address->text + " at " + address->origin +
                               "; use the same address in both, or remove one");
  }

  const GivenServers& servers_;
  const GivenGroups& groups_;
  GivenValues& values_;
  const ConfigInput& input_;
  ConfigReading& reading_;
  std::vector<formats::ServerLine> lines_;  // Ascending by id.
  std::string id_origin_;
};

}  // namespace

std::string secure_part_of(std::string_view server_line) {
  const bool has_one = std::ranges::count(server_line, ';') > 1;
  return has_one ? std::string(trimmed(server_line.substr(server_line.rfind(';') + 1))) : std::string();
}

Result<formats::ServerLine> read_server_line(std::string_view key, std::string value) {
  if (const std::size_t end = std::min(value.find(';'), value.size()); end > 0 && value[end - 1] == ':') {
    value.erase(end - 1, 1);
  }
  return formats::parse_server_line(key, value);
}

void read_servers(const GivenServers& servers, const GivenGroups& groups, GivenValues& values, const ConfigInput& input,
                  ConfigReading& into) {
  ServersReader(servers, groups, values, input, into).read();
}

}  // namespace quorate::server
