#include "replicated_log/host/startup/sole_voter.hpp"

#include <fmt/format.h>
#include <string>

#include "replicated_log/node/membership_manager.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/text.hpp"

namespace quorate::host {

namespace {

// This file holds the ids of the voters that --found did not wait for.
constexpr const char* found_without_name = "found-without";

}  // namespace

Result<bool> must_await_voters(const StartOptions& options, const storage::DataDirectory& directory,
                               const raft::Configuration& current) {
  std::string awaited;
  for (const NodeId id : node::MembershipManager::awaited_voters(current, options.cluster.servers, options.node,
                                                                 options.reconfig_enabled)) {
    append_item(awaited, std::to_string(raw(id)));
  }
  storage::Disk& disk = directory.disk();
  const std::string& data = directory.paths().data;
  const std::string path = data + "/" + found_without_name;
  const Result<std::optional<std::string>> mark = storage::read_small_file(disk, path, awaited.size() + 1);
  if (!mark) {
    return std::unexpected(mark.error());
  }
  const bool is_marked = mark->has_value();
  const bool is_remembered = !awaited.empty() && !directory.is_copy() && *mark == awaited;
  if (is_remembered || (!awaited.empty() && options.cluster.is_told_to_found)) {
    options.logger.warning(
        fmt::format("because of --found, this server serves without waiting for server {}. Start those with empty data "
                    "directories: with data of their own or a restored backup, they can form a second cluster",
                    awaited));
    if (is_remembered) {
      return false;
    }
    const auto written = storage::write_whole_file(disk, data, found_without_name, awaited);
    return written ? Result<bool>(false) : std::unexpected(written.error());
  }
  if (is_marked) {
    if (const auto removed = storage::remove_durably(disk, path); !removed) {
      return std::unexpected(removed.error());
    }
  }
  if (!awaited.empty()) {
    options.logger.info(
        fmt::format("this server is its cluster's only voter, and also lists server {}. It serves clients once a "
                    "{} of the listed voters has joined it. To serve without them, start it once with --found",
                    awaited, options.cluster.groups.empty() ? "majority" : "quorum"));
  }
  return !awaited.empty();
}

}  // namespace quorate::host
