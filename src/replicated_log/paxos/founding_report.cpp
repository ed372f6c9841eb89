// Reports the state of a bootstrap to the operator.

#include <algorithm>
#include <map>

#include "replicated_log/paxos/founding.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::paxos {
namespace {

std::string text(NodeId id) {
  return std::to_string(raw(id));
}

std::string text(const std::vector<std::pair<NodeId, ClusterId>>& told) {
  return list_of(told, [](const auto& each) { return "server " + text(each.first) + " to " + describe(each.second); });
}

std::string reason(const Report& report) {
  switch (report.objection) {
    case Objection::none:
      return "";
    case Objection::two_clusters:
      return "the listed servers belong to different clusters: " + text(report.told) +
             "; correct the server lines and the mounts, or choose one cluster's data";
    case Objection::majority_lost:
      return "this server took part in a bootstrap that may have completed, and most of the initial members' data "
             "directories are gone; check their mounts. If none of the listed servers held data, give this server a "
             "new directory too";
    case Objection::list_shrunk:
      return "this server took part in a bootstrap with a server that is no longer listed; list that server again, or "
             "give this server a new directory if the bootstrap never completed";
    case Objection::founding_under_way:
      return "--found is refused: a bootstrap with the other listed servers is in progress; start all of them";
    case Objection::several_told_to_found:
      return "--found is refused: another listed server was also started with it; use it on only one server";
    case Objection::import_under_way:
      return "--found is refused: another listed server has imported ZooKeeper's data, and the cluster must start from "
             "that; import on a majority of ZooKeeper's voters and start them";
    case Objection::restore_under_way:
      return "--found is refused: the cluster is to start from the backup that was restored on server " +
             text(report.other) + "; start that server and a majority of the voters";
    case Objection::different_backups:
      return "the listed servers hold different backups (see server " + text(report.other) +
             "), or have added different later changes to one backup; only one of them can be used";
    case Objection::unrelated_cluster:
      return "server " + text(report.other) +
             " belongs to a running cluster that started from a different backup or from other data; only one of the "
             "two can be used";
    case Objection::restored_non_voter:
      return "this server holds a backup but is not listed as a voter, so the cluster cannot start from its copy. "
             "Restore "
             "the backup on a voter before you start the voters";
    case Objection::doubled_id:
      return "another server uses this server's id: give each server a unique myid";
  }
  return "";
}

std::string waiting(const Report& report) {
  std::string line;
  if (!report.silent.empty()) {
    line += "no answer from server " + list_ids(report.silent) + "; ";
  }
  for (const Difference& difference : report.differences) {
    line += "server " + text(difference.server) + " has different server lines: ";
    line += difference.only_here.empty() ? "" : "without " + list_ids(difference.only_here) + " ";
    line += difference.only_there.empty() ? "" : "with " + list_ids(difference.only_there) + " ";
    line += "(use the same server lines everywhere); ";
  }
  return line;
}

std::string restoring(Report report) {
  // A server that once had a cluster omits its own id from the list that it sends. It can still vote for a backup, so
  // do not report that difference as a problem.
  std::erase_if(report.differences, [](const Difference& difference) {
    return difference.only_there.empty() && difference.only_here == std::vector{difference.server};
  });
  std::string line = "restore: " + waiting(report);
  for (const auto& [id, cluster] : report.told) {
    line += "server " + text(id) + " belongs to cluster " + describe(cluster) + " and cannot vote; ";
  }
  if (report.voted_for != NodeId{}) {
    return line + "this server has voted for the backup on server " + text(report.voted_for) +
           " and waits for that server to start the cluster";
  }
  return line + "clients are served once " + report.listed.quorum_text() + " of the " +
         std::to_string(report.listed.voters.size()) +
         " listed voters have agreed on one copy of the backup. If most voters are gone for good, quorate doctor may "
         "advise --found";
}

std::vector<NodeId> without(const std::vector<NodeId>& from, const std::vector<NodeId>& these) {
  std::vector<NodeId> rest;
  std::ranges::copy_if(from, std::back_inserter(rest),
                       [&](NodeId id) { return std::ranges::find(these, id) == these.end(); });
  return rest;
}

}  // namespace

std::vector<std::pair<NodeId, ClusterId>> Founding::told() const {
  std::map<NodeId, ClusterId> told;
  for (const auto& [id, foreign] : foreign_) {
    told[id] = foreign.cluster;
  }
  for (const Peer& peer : peers_) {
    if (peer.heard && peer.heard->answer.cluster) {
      told[peer.id] = peer.heard->answer.cluster->id;
    }
  }
  if (told.empty() && asks_observers()) {
    return observers_.told(now_);
  }
  return {told.begin(), told.end()};
}

Report Founding::report() const {
  Report report{.standing = Standing::asking,
                .objection = is_doubled_ ? Objection::doubled_id : objection_,
                .cluster = std::nullopt,
                .told = told(),
                .silent = {},
                .differences = {},
                .missing = missing()};
  std::vector<NodeId> listed = vector_of(config_.listed, &Listed::id);
  for (const Peer& peer : peers_) {
    const bool is_silent = !peer.heard || elapsed_us(peer.heard->at, now_) > 2 * config_.round_us;
    const bool knows_leader = !is_silent && peer.heard->answer.is_led && peer.heard->answer.cluster;
    report.is_led = report.is_led || knows_leader;
    report.is_other_led = report.is_other_led ||
                          (knows_leader && cluster() != nullptr && peer.heard->answer.cluster->id != cluster()->id);
    if (is_silent) {
      report.silent.push_back(peer.id);
    } else if (peer.heard->answer.listed != listed) {
      report.differences.push_back(Difference{.server = peer.id,
                                              .only_here = without(listed, peer.heard->answer.listed),
                                              .only_there = without(peer.heard->answer.listed, listed)});
    }
  }
  report.is_led = report.is_led || (asks_observers() && observers_.knows_leader(now_));
  const std::optional<ClusterId> own = cluster() != nullptr ? std::optional(cluster()->id) : std::nullopt;
  const std::optional<ClusterId> known = own || report.told.empty() ? own : std::optional(report.told.front().second);
  if (std::ranges::any_of(report.told, [&](const auto& each) { return each.second != known; })) {
    report.objection = Objection::two_clusters;
  }
  if (report.objection == Objection::none && (state_.enrolled.empty() || !report.missing.empty())) {
    report.objection = order_objection_;
  }
  report.cluster = known;
  if (own) {
    report.standing = Standing::member;
  } else if (report.objection != Objection::none) {
    report.standing = Standing::refused;
  } else if (known) {
    report.standing = Standing::joining;
  } else if (!state_.enrolled.empty()) {
    report.standing = Standing::founding;
  }
  report.listed = config_.quorums();
  if (!own && !is_doubled_ && is_restoring()) {
    report_restore(report);
  }
  return report;
}

void Founding::report_restore(Report& report) const {
  const RestoreView view = restore_view();
  const RestoreStep step = next_restore_step(state_.restore, view);
  const NodeId candidate = state_.restore.vote ? state_.restore.vote->candidate.id : NodeId{};
  report.voted_for = candidate == config_.self ? NodeId{} : candidate;
  report.other = step.other;
  switch (step.obstacle) {
    case RestoreObstacle::cluster_exists:
      return;
    case RestoreObstacle::none:
      report.other = candidate != NodeId{} ? candidate : find_restored_peer();
      report.objection = report.other != NodeId{} ? order_objection_ : Objection::none;
      if (report.other == NodeId{} && state_.restore.backup && !view.is_voter) {
        report.objection = Objection::restored_non_voter;
      }
      break;
    case RestoreObstacle::different_backups:
      report.objection = Objection::different_backups;
      break;
    case RestoreObstacle::unrelated_cluster:
      report.objection = Objection::unrelated_cluster;
      break;
    case RestoreObstacle::voted_for_other:
      report.objection = Objection::restore_under_way;
      break;
    case RestoreObstacle::several_told_to_found:
      report.objection = Objection::several_told_to_found;
      break;
  }
  report.standing = report.objection == Objection::none ? Standing::restoring : Standing::refused;
}

std::string describe(const Report& report) {
  const std::string cluster = report.cluster ? describe(*report.cluster) : "";
  switch (report.standing) {
    case Standing::asking:
      return "bootstrap: " + waiting(report) + "the cluster starts once all listed servers respond and agree";
    case Standing::founding:
      return "bootstrap: " + waiting(report) +
             (report.missing.empty() ? "all initial members have registered; choosing the cluster id"
                                     : "waiting for server " + list_ids(report.missing) + " to register");
    case Standing::restoring:
      return restoring(report);
    case Standing::member:
      return "member of cluster " + cluster + (report.objection == Objection::none ? "" : "; " + reason(report));
    case Standing::joining:
      return "server " + text(report.told.front().first) + " belongs to cluster " + cluster +
             ": this server skips bootstrap and asks to join" +
             (report.is_led
                  ? "; if the members do not list it, add its line to their files and restart them one at a "
                    "time or, with reconfigEnabled=true, run quorate members add; if its id is in use, give it "
                    "a unique myid. The members' logs show any other cause"
                  : ". That cluster has no leader: check that this server's volume is mounted, and start more of its "
                    "members. If a majority has permanently lost its data, quorate doctor may advise quorate rescue");
    case Standing::refused:
      return "bootstrap refused: " + reason(report);
  }
  return "";
}

}  // namespace quorate::paxos
