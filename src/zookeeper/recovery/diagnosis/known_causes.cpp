#include "zookeeper/recovery/diagnosis/known_causes.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "replicated_log/host/common/copy_rules.hpp"
#include "replicated_log/host/common/split_risk.hpp"
#include "support/base/text.hpp"
#include "zookeeper/recovery/sources.hpp"

namespace quorate::recovery {

namespace {

using formats::PeerTrouble;

const PeerTrouble* find_trouble(const ServerReport& witness, NodeId server, PeerTrouble::Kind kind) {
  const auto found = std::ranges::find_if(
      witness.troubles, [&](const PeerTrouble& trouble) { return trouble.server == server && trouble.kind == kind; });
  return found == witness.troubles.end() ? nullptr : &*found;
}

bool does_any_serve(const ServerReports& reports) {
  return std::ranges::contains(reports, ServerReport::State::serving, &ServerReport::state);
}

std::optional<KnownCause> find_incompatible(const ServerReports& reports, const ServerReport& report) {
  for (const ServerReport& witness : reports) {
    const PeerTrouble* const trouble = find_trouble(witness, report.server, PeerTrouble::Kind::incompatible);
    if (trouble != nullptr && report.state != ServerReport::State::stopped) {
      return KnownCause{.kind = KnownCause::Kind::incompatible,
                        .servers = {report.server},
                        .problem = fmt::format("The log of server {} says: {}.", raw(witness.server), trouble->text),
                        .remedy = "Change the releases as that line says, and keep all data. See docs/upgrading.md."};
    }
  }
  return std::nullopt;
}

// The row is that of the second machine if it shows no directory of the cluster, as when the doctor runs there.
std::optional<KnownCause> find_twin(const ServerReports& reports, const ServerReport& report) {
  for (const ServerReport& witness : reports) {
    const bool is_member =
        report.directory == ServerReport::Directory::own && report.end.cluster == witness.end.cluster;
    if (report.state == ServerReport::State::waiting && !is_member &&
        find_trouble(witness, report.server, PeerTrouble::Kind::twin) != nullptr) {
      return KnownCause{
          .kind = KnownCause::Kind::twin,
          .servers = {report.server},
          .problem = fmt::format("Two machines use the id {0}. Server {1} is connected to the member with that id, and "
                                 "row {0} shows the other machine.",
                                 raw(report.server), raw(witness.server)),
          .remedy = fmt::format(
              "Stop the server at {}. To add it to the cluster, give it an unused myid and a server line of its own. "
              "To let it replace the member, see docs/membership.md. To rehearse a restore, list only spare machines "
              "in its file.",
              report.host)};
    }
  }
  return std::nullopt;
}

// The members no longer list a removed server, so they send it no reports, and their silence does not mean that they
// are gone. A server that they do answer may only have been replaced by its own newer directory.
std::optional<KnownCause> find_removed(const ServerReports& reports, const ServerReport& report) {
  const auto is_silent = [&report](const ServerReport& other) {
    return other.is_removed || other.state == ServerReport::State::not_seen ||
           std::ranges::contains(report.unheard, other.server);
  };
  const auto serves_without_it = [&report](const ServerReport& other) {
    return other.state == ServerReport::State::serving && !other.voter_sets.empty() &&
           !std::ranges::contains(other.voter_sets.front().members, report.server, &formats::LoggedVoter::id);
  };
  const bool is_left_out = report.is_voter && report.is_running() && std::ranges::any_of(reports, serves_without_it);
  if (!report.is_removed || report.state == ServerReport::State::serving ||
      !(is_left_out || std::ranges::all_of(reports, is_silent))) {
    return std::nullopt;
  }
  return KnownCause{
      .kind = KnownCause::Kind::removed,
      .servers = {report.server},
      .problem = fmt::format("Server {} was removed from the cluster, which has gone on without it. Its data is "
                             "outdated, and the members need not answer it.",
                             raw(report.server)),
      .remedy = fmt::format(
          "Keep server {} stopped, disable its service, and take its line out of the members' files. To examine the "
          "cluster, run quorate doctor on a member's host. To add this server again, see docs/membership.md.",
          raw(report.server))};
}

std::optional<KnownCause> find_swap(const ServerReports& reports) {
  const std::vector<NodeId> swapped = host::find_swapped(reports);
  if (swapped.empty()) {
    return std::nullopt;
  }
  std::string moves;
  for (const NodeId id : swapped) {
    const ServerReport& report = report_at(reports, id);
    append_item(moves, fmt::format("{} of server {} to server {}", report.data_path, raw(id), raw(report.owner)));
  }
  const std::string servers = host::servers_named(swapped);
  return KnownCause{
      .kind = KnownCause::Kind::swapped,
      .servers = swapped,
      .problem = fmt::format("The data directories of {} are swapped. Once they are back, the cluster goes on with its "
                             "sessions and its history. Only if you cannot move them, ask again with --keep {}, which "
                             "leads to a new cluster.",
                             servers, raw(swapped.front())),
      .remedy = fmt::format("Stop {}, and move the volumes back, each with its dataLogDir: {}. Afterwards each file "
                            "myid must name the server of its host.",
                            servers, moves)};
}

// The doctor cannot ask a server that is not listed, and the listed ones do not answer it.
std::optional<KnownCause> find_unlisted_holder(const ServerReports& reports, const ServerReport& report,
                                               const std::vector<NodeId>& gone) {
  if (!report.heard || std::ranges::contains(gone, report.heard->from) ||
      std::ranges::contains(reports, report.heard->from, &ServerReport::server)) {
    return std::nullopt;
  }
  const DataEnd& newest = report.heard->end;
  const auto has_it = [&newest](const ServerReport& other) {
    return other.end.cluster == newest.cluster && !is_behind(other.end, newest);
  };
  if (std::ranges::any_of(reports, has_it)) {
    return std::nullopt;
  }
  const auto holder = raw(report.heard->from);
  return KnownCause{
      .kind = KnownCause::Kind::unlisted_holder,
      .servers = {report.heard->from},
      .problem = fmt::format("Only server {} has the newest writes, up to entry {}, and it is not listed. The listed "
                             "servers lack them, so their disks and files may have gone back in time.",
                             holder, raw(newest.index)),
      .remedy = fmt::format(
          "Keep server {0} running. Copy the line server.{0} from its configuration file into those of the listed "
          "servers. Restart them one at a time, 10 seconds apart, because they forget those writes if all stop at "
          "once. If server {0} is gone for good with its data, add --gone {0} below instead.",
          holder)};
}

}  // namespace

std::optional<KnownCause> find_known_cause(const ServerReports& reports, const std::vector<NodeId>& gone, NodeId kept) {
  const bool is_down = !does_any_serve(reports);
  for (const ServerReport& report : reports) {
    if (auto cause = find_incompatible(reports, report)) {
      return cause;
    }
    if (auto cause = find_twin(reports, report)) {
      return cause;
    }
    // If the members are said to be gone, a removed server's data may be the best that is left.
    if (auto cause = find_removed(reports, report); cause && (!is_down || gone.empty())) {
      return cause;
    }
    if (auto cause = find_unlisted_holder(reports, report, gone); cause && is_down) {
      return cause;
    }
  }
  return is_down && kept == NodeId{} ? find_swap(reports) : std::nullopt;
}

bool is_known_to_run(const ServerReports& reports, NodeId server) {
  return std::ranges::any_of(reports, [server](const ServerReport& witness) {
    return find_trouble(witness, server, PeerTrouble::Kind::refusing) != nullptr;
  });
}

std::string quote_logs(const ServerReports& reports, const std::vector<NodeId>& servers) {
  std::vector<std::string_view> quoted;
  std::string text;
  const auto quote = [&](const ServerReport& report, std::string_view line) {
    line = line.substr(0, line.find(" [Cannot open channel"));  // That phrase is only for ZooKeeper's alerts.
    if (!line.empty() && !std::ranges::contains(quoted, line)) {
      quoted.push_back(line);
      text += fmt::format("\nThe log of server {} says: {}", raw(report.server), line);
    }
  };
  for (const ServerReport& report : reports) {
    const bool is_named = std::ranges::contains(servers, report.server);
    if (is_named) {
      quote(report, report.is_removed ? "this server was removed from the cluster" : std::string_view());
      quote(report, report.wait_reason);
    }
    for (const PeerTrouble& trouble : report.troubles) {
      if (is_named || std::ranges::contains(servers, trouble.server)) {
        quote(report, trouble.text);
      }
    }
  }
  return text;
}

std::string describe_stray(const ServerReports& reports) {
  for (const ServerReport& report : reports) {
    for (const PeerTrouble& trouble : report.troubles) {
      if (trouble.kind == PeerTrouble::Kind::stray || trouble.kind == PeerTrouble::Kind::twin) {
        return fmt::format(
            "Server {} reports: {}. The doctor leaves that machine out. If it rehearses a restore, list only spare "
            "machines in its file.",
            raw(report.server), trouble.text);
      }
    }
  }
  return {};
}

}  // namespace quorate::recovery
