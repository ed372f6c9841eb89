#include "programs/server/config/server_line_watcher.hpp"

#include <algorithm>
#include <chrono>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <map>
#include <optional>
#include <pthread.h>
#include <ranges>
#include <utility>

#include "programs/server/config/config.hpp"
#include "programs/server/config/config_servers.hpp"
#include "programs/server/config/properties.hpp"
#include "programs/server/process/logging.hpp"
#include "programs/server/process/pause.hpp"
#include "replicated_log/formats/quorum_groups.hpp"
#include "replicated_log/node/members/listings.hpp"

namespace quorate::server {

namespace {

Result<QuorumGroups> reload_groups(std::string_view text, const std::vector<formats::ServerLine>& lines) {
  formats::GroupLines groups;
  for (const Property& property : parse_properties(text).value_or(std::vector<Property>())) {
    if (is_numbered(property.key, "group") || is_numbered(property.key, "weight")) {
      groups.add(property.key, property.value);
    }
  }
  return groups.resolve(formats::quorums_of(lines, {}).voters);
}

}  // namespace

Result<std::vector<formats::ServerLine>> reload_server_lines(std::string_view text,
                                                             const std::vector<formats::ServerLine>& before,
                                                             bool allows_single_voter) {
  const Result<std::vector<Property>> properties = parse_properties(text);
  if (!properties) {
    return std::unexpected(properties.error());
  }
  std::map<std::uint64_t, formats::ServerLine> by_id;
  for (const Property& property : *properties) {
    if (!is_numbered(property.key, "server")) {
      continue;
    }
    const Result<formats::ServerLine> line = read_server_line(property.key, property.value);
    if (!line) {
      return failure(ErrorCode::invalid, fmt::format("line {}: {}", property.line, line.error().message));
    }
    by_id.insert_or_assign(line->id, *line);
  }
  const auto in_file = std::views::values(by_id);
  std::vector<formats::ServerLine> lines =
      node::reloaded_lines(before, std::vector<formats::ServerLine>(in_file.begin(), in_file.end()));
  if (const std::vector<ListFault> faults = faults_of(lines); !faults.empty()) {
    return failure(ErrorCode::invalid, faults.front().text);
  }
  const auto voters = std::ranges::count(lines, false, &formats::ServerLine::observer);
  if (voters == 0) {
    return failure(ErrorCode::invalid, "no voter is listed");
  }
  if (voters == 1 && !allows_single_voter) {
    return failure(ErrorCode::invalid, "a cluster with one voter needs standaloneEnabled=false");
  }
  return lines;
}

ServerLineWatcher::ServerLineWatcher(const ClusterConfig& cluster, NodeId self)
    : path_(cluster.watched_file),
      allows_single_voter_(cluster.allows_single_voter),
      own_(*cluster.find(self)),
      lines_(cluster.servers),
      groups_(cluster.groups),
      thread_([this](const std::stop_token& stop) { watch(stop); }) {}

std::vector<formats::ServerLine> ServerLineWatcher::lines() const {
  const std::scoped_lock lock(mutex_);
  return lines_;
}

std::vector<formats::ServerLine> ServerLineWatcher::lines_for_start() const {
  std::vector<formats::ServerLine> all = lines();
  std::erase_if(all, [this](const formats::ServerLine& line) { return line.id == own_.id; });
  all.insert(std::ranges::lower_bound(all, own_.id, {}, &formats::ServerLine::id), own_);
  return all;
}

QuorumGroups ServerLineWatcher::groups() const {
  const std::scoped_lock lock(mutex_);
  return groups_;
}

void ServerLineWatcher::watch(const std::stop_token& stop) {
  (void)::pthread_setname_np(::pthread_self(), "server-lines");
  std::optional<std::string> previous;
  std::optional<std::string> handled;
  while (pause_unless_stopped(stop, std::chrono::seconds(1))) {
    const Result<std::string> text = read_config_file(path_);
    const std::string present = text ? *text : text.error().message;
    if (std::exchange(previous, present) == present && std::exchange(handled, present) != present) {
      reload(text);
    }
  }
}

void ServerLineWatcher::reload(const Result<std::string>& text) {
  const std::vector<formats::ServerLine> before = lines();
  Result<std::vector<formats::ServerLine>> after =
      text ? reload_server_lines(*text, before, allows_single_voter_) : std::unexpected(text.error());
  Result<QuorumGroups> new_groups = after ? reload_groups(*text, *after) : std::unexpected(after.error());
  if (!new_groups) {
    log_warning(fmt::format("cannot reload the server lines, so the previous ones stay in force: {}: {}", path_,
                            new_groups.error().message));
    return;
  }
  if (node::listed_ids(*after) == node::listed_ids(before) && *new_groups == groups()) {
    return;
  }
  const bool is_leaving = std::ranges::count(*after, own_.id, &formats::ServerLine::id) == 0;
  log_info(fmt::format("reloaded the server lines of {}: it lists the servers {}{}", path_,
                       fmt::join(*after | std::views::transform(&formats::ServerLine::id), ", "),
                       is_leaving ? "; this server leaves the cluster once no member lists it" : ""));
  const std::scoped_lock lock(mutex_);
  lines_ = *std::move(after);
  groups_ = *std::move(new_groups);
}

}  // namespace quorate::server
