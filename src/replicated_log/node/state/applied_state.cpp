#include "replicated_log/node/state/applied_state.hpp"

#include <algorithm>
#include <utility>

#include "replicated_log/formats/entry/configuration.hpp"

namespace quorate::node {

void AppliedState::load(const formats::SnapshotHeader& header) {
  streams_ = StreamTable(header.streams);
  configuration_ = header.configuration;
  configuration_entry_ = header.configuration_entry;
  pending_change_ = header.pending_change;
  feature_level_ = std::max(feature_level_, header.feature_level);
  applied_ = header.point;
  cluster_high_ = header.cluster_high;
  cluster_low_ = header.cluster_low;
}

formats::SnapshotHeader AppliedState::snapshot_header() const {
  return {.cluster_high = cluster_high_,
          .cluster_low = cluster_low_,
          .point = applied_,
          .feature_level = feature_level_,
          .configuration = configuration_,
          .configuration_entry = configuration_entry_,
          .streams = streams_.positions(),
          .pending_change = pending_change_};
}

// Applies a configuration, the no-op that starts a term, or a raise of the feature level.
[[gnu::noinline]] void AppliedState::advance_by_control_entry(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::configuration) {
    const Result<formats::EntryFacts> facts = formats::check_entry(*format_, entry);
    ensure(facts.has_value(), "an entry in the log has been checked (R-121)");
    feature_level_ = std::max(feature_level_, facts->feature_level);
    return;
  }
  Result<raft::Configuration> decoded = formats::decode_configuration(entry.command.view());
  ensure(decoded.has_value(), "a configuration in the log has been checked (R-121)");
  former_ = std::exchange(configuration_, std::move(*decoded));
  configuration_entry_ = applied_;
  streams_.keep_members(configuration_);
}

void AppliedState::end_change(bool is_done) {
  ensure(pending_change_.has_value(), "only a pending change ends");
  ended_ = {.change = *std::exchange(pending_change_, std::nullopt), .is_done = is_done, .ended_at = applied()};
}

}  // namespace quorate::node
