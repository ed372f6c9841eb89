#include <array>
#include <string>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/http_api/cluster/cluster_routes.hpp"
#include "zookeeper/migrate/live/coordinator.hpp"

namespace quorate::http_api {

void write_migration_summary(JsonWriter& json, const ClusterLoop& loop) {
  static constexpr std::array<std::string_view, 5> phases{"none", "copying", "following", "switching", "done"};
  const wire::MigrationState& state = loop.replica.migration();
  const migrate::Coordinator* coordinator = loop.coordinator;
  const NodeId leader = loop.replica.core().leader();
  json.field("phase", phases.at(std::to_underlying(state.phase)))
      .field("server", std::to_string(raw(loop.self)))
      .text_or_null("leader", leader == NodeId{} ? "" : std::to_string(raw(leader)))
      .field("zxid", hex_id(state.zxid))
      .field("znodes", loop.replica.tree().znode_count())
      .field("sessions", loop.replica.tree().sessions().size())
      .field("blocked", state.is_mirroring() && (!state.fault.empty() || state.digest.differs()))
      .field("attempt", state.attempt)
      .field("switched_ms", state.switched_ms);
  json.key("comparison");
  if (const auto& last = state.verification; last.time_ms == 0) {
    json.value(nullptr);
  } else {
    json.begin_object();
    json.field("time_ms", last.time_ms).field("zxid", hex_id(last.zxid)).field("identical", last.difference.empty());
    json.end();
  }
  json.key("link");
  if (coordinator == nullptr) {
    json.value(nullptr);
    return;
  }
  const migrate::Follower::Status link = coordinator->link(loop.now);
  json.begin_object();
  json.text_or_null("zookeeper", link.leader)
      .field("epoch", link.epoch)
      .field("lag_transactions", link.lag_transactions)
      .field("lag_ms", link.lag_ms)
      .field("copy_percent", link.copy_percent)
      .text_or_null("old_leader", coordinator->old_leader());
  json.end();
}

}  // namespace quorate::http_api
