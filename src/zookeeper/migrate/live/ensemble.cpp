#include "zookeeper/migrate/live/ensemble.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "support/base/limits.hpp"
#include "support/base/text.hpp"
#include "zookeeper/wire/migration/state.hpp"

namespace quorate::migrate {

const formats::ServerLine* Ensemble::find(std::uint64_t id) const {
  const auto found = std::ranges::find(servers, id, &formats::ServerLine::id);
  return found == servers.end() ? nullptr : &*found;
}

std::vector<std::uint64_t> Ensemble::voters() const {
  std::vector<std::uint64_t> ids;
  for (const formats::ServerLine& line : servers) {
    if (!line.observer) {
      ids.push_back(line.id);
    }
  }
  return ids;
}

std::string Ensemble::server_lines() const {
  std::string text;
  for (const formats::ServerLine& line : servers) {
    text += fmt::format("server.{}={}\n", line.id, formats::canonical_value(line));
  }
  return text;
}

bool Ensemble::is_blocked_by(const std::vector<std::uint64_t>& stopped) const {
  const std::vector<std::uint64_t> all = voters();
  const auto count = static_cast<std::size_t>(
      std::ranges::count_if(stopped, [&all](std::uint64_t id) { return std::ranges::binary_search(all, id); }));
  return count >= (needs_all_voters ? all.size() : all.size() / 2 + 1);
}

Result<Ensemble> parse_ensemble(std::string_view text) {
  if (text.size() > wire::migration_text_bytes_max) {
    return failure(ErrorCode::invalid, "ZooKeeper's server lines are longer than 64 KiB");
  }
  Ensemble ensemble;
  for (const std::string_view line : split_nonempty(text, '\n')) {
    if (line.starts_with("server.")) {
      Result<formats::ServerLine> server = formats::parse_server_line(trimmed(line));
      if (!server) {
        return std::unexpected(std::move(server.error()));
      }
      if (ensemble.find(server->id) != nullptr || ensemble.servers.size() == limits::servers_max) {
        return failure(ErrorCode::invalid, "ZooKeeper's server lines repeat an id, or are too many");
      }
      ensemble.servers.push_back(std::move(*server));
    } else if (line.starts_with("group.") || line.starts_with("weight.") || line.starts_with("oraclePath=")) {
      ensemble.needs_all_voters = true;
    }
  }
  std::ranges::sort(ensemble.servers, {}, &formats::ServerLine::id);
  if (ensemble.voters().empty()) {
    return failure(
        ErrorCode::invalid,
        "there are no server lines: a standalone ZooKeeper has no quorum port to follow, so use quorate import");
  }
  return ensemble;
}

bool has_address(const formats::ServerLine& line) {
  return !std::ranges::all_of(line.addresses, [](const auto& each) { return formats::is_wildcard(each.host); });
}

std::string with_addresses(std::string_view text, const Ensemble& known) {
  std::string result;
  for (const std::string_view line : split_nonempty(text, '\n')) {
    Result<formats::ServerLine> server = formats::parse_server_line(trimmed(line));
    const formats::ServerLine* other = server && !has_address(*server) ? known.find(server->id) : nullptr;
    if (other != nullptr && has_address(*other)) {
      server->addresses = other->addresses;
      result += Ensemble{.servers = {*server}}.server_lines();
    } else {
      result.append(line).push_back('\n');
    }
  }
  return result;
}

}  // namespace quorate::migrate
