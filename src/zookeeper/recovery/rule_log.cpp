#include "zookeeper/recovery/rule_log.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "replicated_log/host/disk/loss_files.hpp"
#include "replicated_log/host/startup/abort_record.hpp"
#include "replicated_log/host/startup/directory_report.hpp"
#include "replicated_log/storage/directory/set_aside.hpp"
#include "zookeeper/journal/journal.hpp"
#include "zookeeper/recovery/journal_rules.hpp"
#include "zookeeper/recovery/saved_state.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/tree/common/change_sink.hpp"
#include "zookeeper/wire/disk/content_format.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"
#include "zookeeper/wire/entry/command.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::recovery {
namespace {

// Collects the changes of rules and ACLs while a log is replayed. A request that the server has refused changes none.
class RuleCollector final : public tree::ChangeSink {
 public:
  explicit RuleCollector(LatestAcls* acls) : acls_(acls) {}

  [[nodiscard]] std::vector<formats::RuleStep> take() { return std::move(steps_); }

  void begin_entry(Zxid zxid, WallTime /*time*/) override { zxid_ = static_cast<std::uint64_t>(raw(zxid)); }
  void add_rule(const tree::AccessChange& step) override {
    steps_.push_back({.zxid = zxid_, .change = wire::encode_access_change(step)});
  }
  void set_author(const tree::ChangeAuthor& /*author*/) override {}
  void add(const tree::ZnodeChange& change) override {
    if (acls_ != nullptr) {
      acls_->add(change);
    }
  }
  void drop_changes() override {}
  void end_entry() override {}
  void separate_later_entries() override {}
  void defer_changes() override {}
  void add_deferred(const tree::ZnodeChange& /*change*/) override {}
  void end_deferred() override {}
  void skip_to(Zxid /*zxid*/, WallTime /*time*/) override {}

 private:
  LatestAcls* acls_;
  std::uint64_t zxid_ = 0;
  std::vector<formats::RuleStep> steps_;
};

bool is_request(const raft::Entry& entry, wire::Opcode opcode) {
  std::vector<tree::Identity> scratch;
  const auto command =
      entry.kind == raft::EntryKind::command ? wire::decode_command(entry.command.view(), scratch) : wire::Command{};
  return command && command->kind == wire::CommandKind::client_request && command->opcode == opcode;
}

// Returns the range of the entries after the snapshot, with the changes that `known` may lack. If `acls` is set, the
// ACLs that those entries set are added to it.
formats::RuleLog read_logged_rules(const Environment& environment, storage::DataDirectory& directory,
                                   Result<storage::Recovery> recovery, const formats::RuleLog& known,
                                   LatestAcls* acls = nullptr) {
  if (!recovery) {
    return {};
  }
  const auto base = static_cast<std::uint64_t>(raw(recovery->header ? recovery->header->zxid_base : Zxid{}));
  const raft::Recovered& log = recovery->log.recovered;
  formats::RuleLog found{.after = base + raw(log.snapshot.index)};
  found.through = found.after + log.entries.size();
  const auto is_news = [&](const raft::Entry& entry) {
    const std::uint64_t zxid = base + raw(entry.index);
    return ((zxid <= known.after || zxid > known.through) && is_request(entry, wire::Opcode::change_access)) ||
           (acls != nullptr &&
            (is_request(entry, wire::Opcode::set_acl) || is_request(entry, wire::Opcode::guarded_set_acl)));
  };
  if (std::ranges::none_of(log.entries, is_news)) {
    return found;
  }
  *recovery = {};
  tree::Tree tree = tree::Tree::for_loading();
  Result<storage::Inspection> inspection = load_directory(environment, directory, tree);
  if (!inspection) {
    return {};
  }
  RuleCollector collector(acls);
  const replica::Survivor replay(state_of_directory(directory, inspection->recovery, std::move(tree)).restored, Prng(0),
                                 &collector);
  found.steps = collector.take();
  return found;
}

KnownRules read_directory_rules(const Environment& environment, const storage::Paths& paths, bool is_set_aside) {
  KnownRules known = read_journal_rules(environment.disk, paths);
  known.is_set_aside = is_set_aside;
  storage::DataDirectory directory(wire::content_format, environment.disk, paths);
  if (!directory.read_or_infer_identity(NodeId{}).value_or(false)) {
    return known;
  }
  WallTime snapshot_time{};
  SnapshotAcls acls;
  const auto note = [&](const tree::SnapshotItem& item) {
    acls.add(item);
    if (const auto* rule = std::get_if<tree::AccessRule>(&item)) {
      (void)known.snapshot_rules.replay({.rule = *rule});  // The rules of one snapshot fit into a table.
    } else if (const auto* state = std::get_if<tree::StateImage>(&item)) {
      snapshot_time = state->last_time;
    }
    return Result<void>();
  };
  const auto reset = [&] {
    known.snapshot_rules = {};
    snapshot_time = {};
    acls = {};
  };
  Result<storage::Recovery> recovery =
      storage::recover(directory, wire::sink_of({.reset = reset, .item = note}), environment.executor);
  if (!recovery) {
    return known;
  }
  known.acls = std::exchange(acls, {}).finish();
  const storage::Identity& identity = directory.identity();
  raft::Recovered& log = recovery->log.recovered;
  const Zxid base = recovery->header ? recovery->header->zxid_base : Zxid{};
  if (recovery->header) {
    log.time = snapshot_time;
    known.snapshot_includes.push_back(
        {.cluster = identity.cluster_high, .zxid = static_cast<std::uint64_t>(raw(base)) + raw(log.snapshot.index)});
    const auto origin = host::read_origin(environment.disk, paths.data).value_or(std::nullopt);
    if (origin && origin->incarnation == identity.incarnation_high) {
      known.snapshot_includes.push_back(origin->end);
    }
  }
  const formats::DataEnd end = host::end_of(identity.cluster_high, log, base);
  known.time_ms = std::max(known.time_ms, end.time_ms);
  // A log that has aborted its server could abort this command too, and may have been set aside for that reason.
  if (!log.entries.empty() && !is_set_aside && !host::read_abort_record(environment.disk, paths.data)) {
    merge_rules(known.log, read_logged_rules(environment, directory, std::move(recovery), known.log, &known.acls));
  }
  known.log.through = std::max(known.log.through, end.zxid);
  return known;
}

std::size_t bytes_of_steps(const std::vector<formats::RuleStep>& steps) {
  constexpr std::size_t overhead_bytes = 12;
  std::size_t bytes = 0;
  for (const formats::RuleStep& step : steps) {
    bytes += step.change.size() + overhead_bytes;
  }
  return bytes;
}

std::string words_of(const std::vector<formats::RuleStep>& steps) {
  return describe(wire::decode_access_change(steps.front().change).value_or(tree::AccessChange{}));
}

std::map<std::uint64_t, std::vector<formats::RuleStep>> steps_by_entry(const formats::RuleLog& log) {
  std::map<std::uint64_t, std::vector<formats::RuleStep>> entries;
  for (const formats::RuleStep& step : log.steps) {
    entries[step.zxid].push_back(step);
  }
  return entries;
}

}  // namespace

formats::RuleLog rule_log_of(const history::RuleChanges& found, std::uint64_t through) {
  formats::RuleLog log{.after = found.unknown.empty() ? 0 : static_cast<std::uint64_t>(found.unknown.back().through),
                       .through = through};
  for (const zk::Change& change : found.changes) {
    log.steps.push_back({.zxid = static_cast<std::uint64_t>(change.position.zxid),
                         .change = wire::encode_access_change(history::rule_change_of(change))});
  }
  return log;
}

KnownRules read_journal_rules(storage::Disk& disk, const std::string& folder, paxos::ClusterId cluster) {
  journal::Journal journal(disk, {.directory = folder, .cluster_high = cluster.high, .cluster_low = cluster.low});
  (void)journal.load_index(0);
  const wire::JournalSpan end = journal.end().value_or(wire::JournalSpan{});
  const history::Range all{.through = end.last};
  return {.log = rule_log_of(read_rules(journal, all).value_or(history::RuleChanges{.unknown = {all}}),
                             static_cast<std::uint64_t>(all.through)),
          .time_ms = static_cast<std::uint64_t>(end.last_time),
          .journal = journal.config()};
}

KnownRules read_journal_rules(storage::Disk& disk, const storage::Paths& paths) {
  storage::DataDirectory directory(wire::content_format, disk, paths);
  if (!directory.read_or_infer_identity(NodeId{}).value_or(false)) {
    return {};
  }
  const storage::Identity& identity = directory.identity();
  return read_journal_rules(disk, paths.data + "/history",
                            {.high = identity.cluster_high, .low = identity.cluster_low});
}

std::vector<KnownRules> read_known_rules(const Environment& environment, const storage::Paths& paths) {
  const storage::DataDirectory directory(wire::content_format, environment.disk, paths);
  return {read_directory_rules(environment, storage::set_aside_paths(directory.paths()), /*is_set_aside=*/true),
          read_directory_rules(environment, directory.paths(), /*is_set_aside=*/false)};
}

formats::RuleLog read_rules_of(const Environment& environment, const formats::ServerReport& report) {
  const storage::Paths paths{.data = report.data_path, .log = report.log_path};
  formats::RuleLog rules = read_journal_rules(environment.disk, paths).log;
  storage::DataDirectory directory(wire::content_format, environment.disk, paths);
  if (report.is_restored() && report.aside && report.aside->cluster == report.end.cluster) {
    // Restored data has no journal, but the data that it has replaced shows the same changes.
    rules = read_journal_rules(environment.disk, storage::set_aside_paths(directory.paths())).log;
  } else if (report.is_running()) {
    // Its journal follows within a second, unless it keeps none.
    rules.through = rules.through == 0 ? 0 : std::max(rules.through, report.end.zxid);
  } else if (report.abort.count == 0 && !report.is_restored() &&
             directory.read_or_infer_identity(NodeId{}).value_or(false)) {
    merge_rules(
        rules, read_logged_rules(environment, directory, storage::recover(directory, {}, environment.executor), rules));
  }
  fit_into_report(rules);
  return rules;
}

void merge_rules(formats::RuleLog& log, const formats::RuleLog& more) {
  auto entries = steps_by_entry(log);
  for (auto& [zxid, steps] : steps_by_entry(more)) {
    // Two histories may use one zxid. Within one, the longer form is more exact, because it has the passwords' hashes.
    if (std::vector<formats::RuleStep>& known = entries[zxid]; known.empty() || words_of(known) != words_of(steps)) {
      known.insert(known.end(), steps.begin(), steps.end());
    } else if (bytes_of_steps(steps) > bytes_of_steps(known)) {
      known = std::move(steps);
    }
  }
  log.steps.clear();
  for (auto& [zxid, steps] : entries) {
    std::ranges::move(steps, std::back_inserter(log.steps));
  }
  if (more.after <= log.through && log.after <= more.through) {
    log.after = std::min(log.after, more.after);
  } else if (more.through > log.through) {
    log.after = more.after;
  }
  log.through = std::max(log.through, more.through);
}

void fit_into_report(formats::RuleLog& log) {
  constexpr std::size_t bytes_max = 16U << 10;
  std::size_t bytes = bytes_of_steps(log.steps);
  std::uint64_t dropped = 0;
  for (auto step = log.steps.begin(); bytes > bytes_max; ++step) {
    bytes -= bytes_of_steps({*step});
    dropped = step->zxid;
  }
  std::erase_if(log.steps, [dropped](const formats::RuleStep& step) { return step.zxid <= dropped; });
  log.after = std::max(log.after, dropped);
}

}  // namespace quorate::recovery
