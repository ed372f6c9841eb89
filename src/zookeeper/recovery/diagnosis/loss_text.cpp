#include "zookeeper/recovery/diagnosis/loss_text.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "replicated_log/host/common/split_risk.hpp"
#include "support/base/text.hpp"
#include "zookeeper/recovery/report_text.hpp"
#include "zookeeper/recovery/rule_commands.hpp"

namespace quorate::recovery {
namespace {

std::string cluster_name(const DataEnd& data) {
  return hex_digits(data.cluster).substr(0, 8);
}

std::vector<GivenUp> given_up_for_side(const ServerReports& reports, const std::vector<Side>& sides, const Side& kept) {
  std::vector<NodeId> others;
  for (const Side& side : sides) {
    if (side.best != kept.best) {
      others.insert(others.end(), side.servers.begin(), side.servers.end());
    }
  }
  return find_given_up(reports, others, host::history_of(report_at(reports, kept.best)), kept.origin);
}

std::string describe_rules_of(const GivenUp& lost) {
  const formats::RuleLog rules = lost.rules.value_or(formats::RuleLog{});
  const bool is_exact = lost.is_certain && lost.after_zxid != 0;
  const bool is_complete = rules.after <= lost.after_zxid && rules.through >= lost.end.zxid;
  const RuleSteps later = net_steps_after(rules.steps, lost.after_zxid);
  const RuleSteps steps = is_exact ? later : last_restrictions(lost.after_zxid == 0 ? rules.steps : later);
  std::string text =
      is_complete ? "" : " Not all of their changes of access rules are known, so check quorate access list.";
  if (steps.empty()) {
    return is_complete && later.empty() ? " They change no access rule." : text;
  }
  return text +
         (is_exact
              ? " These changes of access rules go with them. Repeat them in this order as an operator, as soon as "
                "the cluster serves, unless a command has carried them over:"
              : " These changes of access rules in that data take access away. As soon as the cluster serves, "
                "repeat those that are missing and still apply:") +
         list_commands(steps);
}

std::string describe_given_up(const std::vector<GivenUp>& all) {
  std::string text;
  for (const GivenUp& lost : all) {
    const std::string writes =
        lost.after_zxid == 0 ? "writes" : fmt::format("writes after zxid 0x{:x}", lost.after_zxid);
    const std::string data =
        fmt::format("the data of {} (cluster {}), which ends at {}", host::servers_named(lost.servers),
                    cluster_name(lost.end), describe_end(lost.end));
    append_item(
        text,
        (lost.is_certain
             ? fmt::format("The {} that are only in {}.", writes, data)
             : fmt::format("Any {} that are only in {}. Whether there are any cannot be told.", writes, data)) +
            (lost.is_serving ? " That data is still served, so more may follow until you stop its servers." : "") +
            describe_rules_of(lost),
        "\n");
  }
  return text;
}

// Returns what the reports or the backup show of writes that the source lacks, or an empty text.
std::string find_trace_of_loss(const ServerReports& reports, const Source& source, const Invocation& call) {
  for (const ServerReport& report : reports) {
    if ((report.end.cluster == source.end.cluster && report.journal.last_zxid > source.end.zxid) ||
        is_behind(source.end, report.aside.value_or(DataEnd{}))) {
      return fmt::format("the files of server {} show later ones", raw(report.server));
    }
    if (report.heard && is_behind(source.end, report.heard->end)) {
      return fmt::format("server {} has reported that entry {} was committed", raw(report.heard->from),
                         raw(report.heard->end.index));
    }
  }
  const DataEnd backup = call.said.backup.value_or(DataEnd{});
  if (host::have_forked(source.end, backup)) {
    return "the backup has another history";
  }
  return backup.time_ms > source.end.time_ms && source.end.time_ms != 0 ? "the backup is from a later time" : "";
}

// Returns why the cluster has probably gone on beyond the source, or an empty text.
std::string find_sign_of_loss(const ServerReports& reports, const Step& step, const Source& source) {
  if (std::string outdated = describe_outdated(reports); !outdated.empty()) {
    return outdated;
  }
  if (source.kind != Source::Kind::directory) {
    return "this data is an earlier state of the cluster";
  }
  const ServerReport& holder = report_at(reports, source.server);
  if (holder.is_file_copy || holder.is_restored()) {
    return fmt::format("the cluster may have run on since this data was {}", holder.is_restored() ? "saved" : "copied");
  }
  if (holder.damage == ServerReport::Damage::log || holder.damage == ServerReport::Damage::unusable) {
    return "damage has cut this log short";
  }
  return step.fenced.empty() ? ""
                             : fmt::format("{} could commit without this server", host::servers_named(step.fenced));
}

// Returns the last entry that any log of the history of `end` is known to have had.
Index last_known_entry(const ServerReports& reports, const DataEnd& end) {
  Index known = end.index;
  for (const ServerReport& report : reports) {
    if (report.end.cluster == end.cluster && !host::have_forked(end, host::history_of(report))) {
      known = std::max({known, report.lost_through, report.end.index});
    }
  }
  return known;
}

// Says how likely it is that the cluster has acknowledged writes after the source's end.
std::string describe_later_writes(const ServerReports& reports, const Step& step, const Source& source,
                                  const Invocation& call) {
  const DataEnd& end = source.end;
  const Index known = last_known_entry(reports, end);
  if (step.abort && end.index < step.abort->entry) {
    return fmt::format("Every earlier write is kept. The log goes up to entry {}.", raw(known));
  }
  if (known > end.index) {
    return fmt::format("The log went at least up to entry {}.", raw(known));
  }
  std::string sign = find_trace_of_loss(reports, source, call);
  if (sign.empty() && !step.witnesses.empty()) {
    return fmt::format(
        "No such write was acknowledged, unless a disk was set back, because there was no quorum without {}.",
        host::servers_named(step.witnesses));
  }
  sign = sign.empty() ? find_sign_of_loss(reports, step, source) : sign;
  return sign.empty() ? "Whether there were such writes cannot be told." : "Expect such writes, because " + sign + ".";
}

// A backup is matched to a history by the times at which each leader wrote. The kept data may lack some of those
// times, so they are completed from the other servers that share its history.
host::Kinship compare_with_backup(const ServerReports& reports, DataEnd kept, const DataEnd& backup) {
  for (const ServerReport& report : reports) {
    if (host::contains(kept, report.end) || host::contains(report.end, kept)) {
      add_times(kept.ancestry.lineage, report.end.ancestry.lineage);
    }
  }
  return host::compare(kept, backup);
}

std::string describe_backup_rules(const Invocation& call) {
  constexpr std::size_t shown_max = 100;
  RuleSteps steps = last_restrictions(call.backup_rules);
  const std::size_t count = steps.size();
  steps.resize(std::min(count, shown_max));
  const std::string text = " Changes of access rules may be among them, so check quorate access list.";
  return count == 0 ? text
                    : fmt::format(
                          "{} Repeat those of the backup's revocations and closed paths{} that the cluster lacks and "
                          "that still "
                          "apply:{}",
                          text, count > shown_max ? fmt::format(" (the first {} of {})", shown_max, count) : "",
                          list_commands(steps));
}

}  // namespace

std::vector<GivenUp> given_up_by(const ServerReports& reports, const Step& step) {
  const Side kept = step.sides.empty() ? Side{} : step.sides.front();
  if (step.source) {
    // The step of an abort says itself which entries it leaves out.
    return step.abort ? std::vector<GivenUp>() : find_given_up(reports, step.servers, step.source->end, kept.origin);
  }
  return step.kind == Step::Kind::set_aside ? find_given_up(reports, step.servers, kept.end, kept.origin)
                                            : std::vector<GivenUp>();
}

bool keeps_every_write(const ServerReports& reports, const Step& step, const Invocation& call) {
  return step.source && !step.abort && !step.witnesses.empty() &&
         last_known_entry(reports, step.source->end) <= step.source->end.index &&
         find_trace_of_loss(reports, *step.source, call).empty();
}

std::string describe_loss(const ServerReports& reports, const Step& step, const Invocation& call) {
  std::string loss;
  if (step.kind == Step::Kind::choose) {
    loss = "Nothing yet. The step after it gives up the history that you do not keep.";
    for (const Side& side : step.sides) {
      const std::string lost = describe_given_up(given_up_for_side(reports, step.sides, side));
      loss += fmt::format("\nWith --keep {}: {}{}", raw(side.best), lost.empty() ? "No write." : "", lost);
    }
    return loss;
  }
  if (step.source) {
    loss = fmt::format("All sessions, and any write after {}, including changes of access rules. {}",
                       describe_end(step.source->end), describe_later_writes(reports, step, *step.source, call));
    loss +=
        " The command carries over the restrictions that it finds on its own host, and names them. Known locks stay "
        "for their session timeouts.";
    loss += keeps_every_write(reports, step, call) ? ""
                                                   : " A lost write may have granted another, so creates of ephemeral "
                                                     "znodes wait for 60 s or the longest session timeout.";
  }
  if (const std::string lost = describe_given_up(given_up_by(reports, step)); !lost.empty()) {
    append_item(loss, lost, "\n");
  }
  return loss;
}

std::string describe_unused_backup(const ServerReports& reports, const Step& step, const Invocation& call) {
  const std::vector<Side> sides = step.sides.empty() ? find_sides(reports) : step.sides;
  const Side side = sides.empty() ? Side{} : sides.front();
  const DataEnd kept = step.source ? step.source->end : side.end;
  if (!call.said.backup || kept.cluster == 0 || (step.source && step.source->kind == Source::Kind::backup)) {
    return {};
  }
  const DataEnd& backup = *call.said.backup;
  const bool is_of_origin = side.origin && side.origin->cluster == backup.cluster;
  const DataEnd& rival = is_of_origin ? *side.origin : kept;
  const std::string data =
      is_of_origin  ? fmt::format("the data at {}, from which the present cluster was started,", describe_end(rival))
      : step.source ? "the data that this step keeps"
                    : fmt::format("the data of {}", host::servers_named(side.servers));
  std::string text = fmt::format("The backup ends at {}. ", describe_end(backup));
  const host::Kinship kinship = compare_with_backup(reports, rival, backup);
  if (kinship == host::Kinship::equal || kinship == host::Kinship::contains) {
    return text + fmt::format("It is not needed, because {} has all of its writes.", data);
  }
  if (backup.cluster != rival.cluster) {
    text += fmt::format(
        "It is not used, because it is of cluster {}, and the servers hold cluster {}. A restore or an empty start "
        "changes the id, so it may still be your best data.",
        cluster_name(backup), cluster_name(kept));
  } else if (kinship == host::Kinship::forked) {
    text += fmt::format("Keep it: it has another history than {} so each has writes that the other lacks.",
                        data.ends_with(',') ? data : data + ",");
  } else if (is_behind(rival, backup)) {
    text += fmt::format("Keep it: it has later writes than {} has.", data);
    text += kinship == host::Kinship::unknown ? " Whether it also has all the writes of that data cannot be told." : "";
  } else {
    text += fmt::format("Keep it: it cannot be told whether {} has all of its writes.", data);
  }
  return text + " To go on from it instead, stop all servers, run quorate restore with --set-aside" +
         (backup.cluster == kept.cluster ? "" : " --yes") +
         " on each, and start them. "
         "That gives up what the servers hold now. Otherwise the writes that only the backup has stay lost." +
         describe_backup_rules(call);
}

std::string describe_outdated(const ServerReports& reports) {
  std::vector<NodeId> servers;
  for (const ServerReport& report : reports) {
    if (is_outdated_directory(report, reports)) {
      servers.push_back(report.server);
    }
  }
  return servers.empty()
             ? ""
             : fmt::format("the cluster has run on with another data directory of {}", host::servers_named(servers));
}

}  // namespace quorate::recovery
