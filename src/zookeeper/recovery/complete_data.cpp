#include "zookeeper/recovery/complete_data.hpp"

#include <algorithm>
#include <vector>

#include "replicated_log/host/common/history_comparison.hpp"
#include "replicated_log/host/startup/directory_report.hpp"
#include "zookeeper/wire/disk/content_format.hpp"

namespace quorate::recovery {

std::optional<formats::DataEnd> read_complete_end(storage::Disk& disk, const TargetOptions& to) {
  if (!to.sets_aside) {
    return std::nullopt;
  }
  const storage::Paths paths{.data = to.paths.data, .log = to.paths.log.empty() ? to.paths.data : to.paths.log};
  const formats::ServerReport report = host::read_report(
      {.format = &wire::content_format, .paths = paths, .node = NodeId{1}, .is_node_free = true}, disk);
  const std::vector<NodeId> self{report.owner};
  const auto needs_self = [&self](const formats::LoggedVoters& voters) {
    return voters.quorums().meets_every_quorum(self);
  };
  const bool is_complete = report.directory == formats::ServerReport::Directory::own &&
                           report.damage == formats::ServerReport::Damage::none && !report.is_file_copy &&
                           !report.voter_sets.empty() && std::ranges::all_of(report.voter_sets, needs_self);
  return is_complete ? std::optional(report.end) : std::nullopt;
}

bool is_complete_data(const formats::DataEnd& kept, const std::optional<formats::DataEnd>& complete) {
  return complete && host::covers(kept, *complete) && host::covers(*complete, kept);
}

}  // namespace quorate::recovery
