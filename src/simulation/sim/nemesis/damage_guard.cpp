#include "simulation/sim/nemesis/damage_guard.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <iterator>
#include <utility>

#include "replicated_log/storage/directory/founding_file.hpp"
#include "replicated_log/storage/opening/inspect.hpp"
#include "simulation/sim/checkers/majority.hpp"
#include "simulation/sim/cluster/machine_start.hpp"
#include "simulation/sim/damage/copies.hpp"

namespace quorate::sim {

namespace {

// Returns the end that the next start would find for an old log that an earlier start could not read.
std::optional<raft::LogId> reviewed_end(const Server& server, Disk disk) {
  auto directory = storage::DataDirectory::peek(server.format(), disk, machine_paths, NodeId{});
  if (!directory || !*directory) {
    return std::nullopt;
  }
  const auto inspection = storage::inspect_log(**directory, storage::recover(**directory, {}, {}));
  return inspection && inspection->found_end ? std::optional(inspection->found_end->ceiling) : std::nullopt;
}

// Whether damage makes that log seem to end earlier, or hides the damage that has kept its end unknown.
bool shortens_unread_log(const Server& server, const Disk& before, const Disk& after) {
  const std::optional<raft::LogId> end = reviewed_end(server, after);
  return end && end != reviewed_end(server, before.durable_copy());
}

}  // namespace

DamageGuard::Forecast DamageGuard::forecast(const Server& server, Disk& disk) {
  auto peeked = storage::DataDirectory::peek(server.format(), disk, machine_paths, NodeId{});
  if (!peeked || !*peeked) {
    return {.keeps_identity = false};
  }
  const auto founding = storage::read_founding(**peeked);
  const Result<storage::Recovery> recovery = storage::recover(**peeked, {}, {});
  if (!recovery) {
    return {.keeps_identity = false};
  }
  const std::optional<storage::LogCut> cut =
      recovery->may_start() ? std::nullopt : storage::plan_cut(**peeked, *recovery).value_or(std::nullopt);
  const raft::LogId reach =
      cut ? cut->loss.ceiling
          : std::max(raft::LogId{recovery->log.position.last_term, recovery->log.position.last_index},
                     (*peeked)->loss().value_or(storage::StoredLoss{}).ceiling);
  const raft::HardState hard_state = cut ? cut->hard_state : recovery->log.recovered.hard_state;
  const bool may_use_log = cut || recovery->may_start();
  if (!founding || (!*founding && server.wear().faults.has_damaged_identity)) {
    // The bootstrap record is lost, so the server keeps its identity only if its peers can supply that record.
    return {.keeps_identity = false, .may_use_log = may_use_log, .hard_state = hard_state, .reach = reach};
  }
  return {.keeps_identity = may_use_log,
          .may_use_log = may_use_log,
          .has_loss = cut || recovery->is_incomplete,
          .has_lost_slot = (*peeked)->has_lost_slot(),
          .has_salvage = recovery->is_incomplete,
          .knows_end = !cut || recovery->is_incomplete || cut->loss.ceiling.index != raft::unknown_index,
          .hard_state = hard_state,
          .reach = reach};
}

// Returns whether the damage is undetectable, because the disk looks as if the server had crashed just before its last
// writes. A server must detect all other damage at startup, and the invariant checkers verify that.
bool DamageGuard::is_in_window(const Server& server, const Forecast& start) const {
  const Wear& wear = server.wear();
  const LogModel& promised = around_.judges.durable_log(server.id());
  const bool lacks_entries = start.reach < raft::LogId{.term = promised.back().term, .index = promised.last()} &&
                             start.reach.index >= wear.marked.front();
  // If a slot of the identity file is lost, the other slot may hold an older term and vote.
  const raft::HardState said = around_.judges.durable_hard_state(server.id());
  const bool lacks_vote = (start.has_lost_slot || wear.faults.has_damaged_identity) &&
                          storage::later_of(start.hard_state, said) != start.hard_state;
  return wear.faults.has_blank && !wear.was_stopped_cleanly && start.may_use_log && (lacks_entries || lacks_vote);
}

// Checks that the forecast is plausible. It comes from the production recovery code, which is itself under test.
void DamageGuard::judge_forecast(const Server& server, const Forecast& start) const {
  const Wear& wear = server.wear();
  const bool is_unsound = wear.faults.has_damaged_identity || wear.is_lost || start.has_lost_slot;
  if (around_.judges.checks("R-125", unless("damaged-identity", is_unsound)) && !start.keeps_identity) {
    around_.judges.violate("R-125", fmt::format("server {} would give up an intact identity", raw(server.id())));
  } else if (wear.was_stopped_cleanly && around_.judges.checks("R-124", unless("damaged-identity", is_unsound)) &&
             !start.knows_end) {
    around_.judges.violate("R-124", fmt::format("server {} does not know where it stopped", raw(server.id())));
  }
}

bool DamageGuard::damage(Server& server, Damage how, bool is_ruthless, Prng& prng) {
  const bool has_forgetful = std::ranges::any_of(servers_, [](const auto& each) { return each->wear().is_copy; });
  if (around_.judges.spares("not-joined", !server.has_joined()) ||
      around_.judges.spares("overlapping-disk-faults",
                            has_forgetful || has_passing_fault() || around_.judges.expects_loss())) {
    return false;
  }
  // Try the damage on a copy. Undoing it on the real disk would invalidate the open files of a running process.
  Wear& wear = server.wear();
  const Disk* const earlier = wear.earlier ? &*wear.earlier : nullptr;
  Disk trial = server.disk();
  Prng same = prng;
  const DamageDone done = damage_file(trial, earlier, how, prng);
  if (done.words.empty()) {
    return false;
  }
  // A file attached to a snapshot is shared with later snapshots, so damaging it may ruin them all. Allow that only if
  // the cluster could survive the loss of this whole disk.
  if (done.path.ends_with(".attached") && !is_ruthless &&
      around_.judges.spares("needed-attachment", !may_lose(server))) {
    return false;
  }
  // With an old state in both slots of the identity file, nothing shows that the log has ever been longer.
  const bool sets_slot_back = done.path.ends_with("identity") && (how == Damage::stale || how == Damage::block);
  if (around_.judges.spares("old-identity", sets_slot_back && wear.faults.has_damaged_identity)) {
    return false;
  }
  const Wear::Faults before = wear.faults;
  wear.faults.is_damaged = wear.faults.has_lost_bytes = true;
  wear.faults.has_blank = before.has_blank || done.leaves_blank;
  wear.faults.has_damaged_identity = before.has_damaged_identity || !is_log_or_snapshot(done.path);
  std::swap(server.disk(), trial);
  Disk durable = server.disk().durable_copy();
  const Forecast start = forecast(server, durable);
  judge_forecast(server, start);
  const bool keeps_past_entries = start.keeps_identity && servers_.size() > 1
                                      ? has_copies() && has_sure_majority(nullptr)
                                      : !start.has_loss && start.keeps_identity;
  // A running server goes on appending behind a damaged header until it notices. Other voters must hold those entries.
  const bool is_borne =
      keeps_past_entries &&
      !around_.judges.reaches("damage that would void the next entries of a needed server",
                              server.is_serving() && has_bad_open_segment(durable, machine_paths) && !may_lose(server));
  const bool is_undetectable =
      is_in_window(server, start) ||
      around_.judges.reaches("damage that would shorten an unread log",
                             done.leaves_blank && start.has_salvage && shortens_unread_log(server, trial, durable));
  const bool is_allowed = !around_.judges.spares("unmarked-writes", is_undetectable) &&
                          (is_ruthless || is_borne ||
                           !around_.judges.spares("unbearable-damage", start.keeps_identity || !may_lose(server)));
  std::swap(server.disk(), trial);
  if (!is_allowed) {
    wear.faults = before;
    return false;
  }
  if (start.has_salvage) {  // Note the log's former last entry now, because the new damage may hide it.
    Disk so_far = server.disk().durable_copy();
    wear.reach = std::max(wear.reach, find_reach(server.format(), so_far, machine_paths));
  }
  (void)damage_file(server.disk(), earlier, how, same);
  wear.was_damaged = wear.is_in_doubt = wear.is_fresh = true;
  wear.is_lost = wear.is_lost || !start.keeps_identity;
  around_.trace.event(server.id(), "rot", fmt::format("{}: {}", done.path, done.words));
  return true;
}

std::vector<const raft::Configuration*> DamageGuard::configurations() const {
  return around_.judges.open_configurations(servers_.front()->founding());
}

bool DamageGuard::is_lost(const raft::Member& member) const {
  const Server& server = *servers_[raw(member.id) - 1];
  return server.incarnation() != member.incarnation_high || server.wear().is_lost || server.wear().is_copy ||
         server.is_out() ||
         (around_.knobs.scenario == Scenario::files &&
          around_.judges.spares("leaving-voter",
                                !supervisor_.is_listed(member.id) || supervisor_.is_observer(member.id)));
}

// Returns whether any disk has a transient fault. During such a fault, forecast() is unreliable.
bool DamageGuard::has_passing_fault() const {
  return std::ranges::any_of(servers_, [](const auto& each) { return each->disk().passing().has_value(); });
}

bool DamageGuard::has_majority() const {
  return std::ranges::all_of(configurations(), [this](const raft::Configuration* configuration) {
    return holds_for_quorum(*configuration,
                            [&](NodeId id) { return !is_lost(*raft::find_member(*configuration, id)); });
  });
}

bool DamageGuard::note_lost_votes() {
  bool has_found = false;
  for (const auto& server : servers_) {
    if (Wear& wear = server->wear(); !server->is_serving() && wear.faults.is_damaged && !wear.is_lost) {
      Disk disk = server->disk().durable_copy();
      const Forecast start = forecast(*server, disk);
      wear.is_lost = start.has_lost_slot && !start.keeps_identity;
      has_found = has_found || wear.is_lost;
    }
  }
  return has_found;
}

// No disk may be lost during a membership change, because the new majority might depend on that disk.
bool DamageGuard::may_lose(const Server& server) const {
  const std::vector<const raft::Configuration*> open = configurations();
  const bool awaits_first_groups = !around_.knobs.groups.empty() && open.front() == &servers_.front()->founding();
  const bool is_changing =
      awaits_first_groups || supervisor_.is_regrouping(*open.front()) ||
      std::ranges::any_of(servers_, [](const auto& each) { return each->is_serving() && each->core().change(); });
  if (around_.judges.spares("loss-during-change", open.size() > 1 || raft::is_joint(*open.front()) || is_changing ||
                                                      workload_.changes_members()) ||
      around_.judges.spares("overlapping-disk-faults", has_passing_fault())) {
    return false;
  }
  for (const raft::Member& member : open.front()->members) {
    if (member.role == raft::MemberRole::learner && around_.knobs.spares == 0 &&
        raw(member.id) > around_.knobs.servers) {
      continue;  // A permanent learner never counts towards a quorum.
    }
    if (around_.judges.spares("loss-during-change", member.role != raft::MemberRole::voter)) {
      return false;
    }
  }
  const auto is_left = [&](NodeId id) {
    return id != server.id() && !is_lost(*raft::find_member(*open.front(), id)) && servers_[raw(id) - 1]->has_joined();
  };
  const bool is_dispensable = raw(around_.judges.committed()) > 0 && holds_for_quorum(*open.front(), is_left) &&
                              has_copies(&server) && has_sure_majority(&server);
  return !around_.judges.spares("needed-disk", !is_dispensable);
}

// Returns whether a majority of the voters can each tell the highest log index that they may have held. Otherwise the
// cluster may have to wait for an operator, which would waste the rest of the run. The server `without` is not counted.
// After allow_waits(), this always returns true.
bool DamageGuard::has_sure_majority(const Server* without) const {
  const auto is_sure = [&](const raft::Member& member) {
    const Server& server = *servers_[raw(member.id) - 1];
    if (&server == without || is_lost(member) || !server.wear().faults.is_damaged) {
      return &server != without && !is_lost(member);
    }
    Disk disk = server.disk().durable_copy();
    return forecast(server, disk).reach.index != raft::unknown_index;
  };
  return allows_waits_ || std::ranges::all_of(configurations(), [&](const raft::Configuration* configuration) {
           return holds_for_quorum(*configuration,
                                   [&](NodeId id) { return is_sure(*raft::find_member(*configuration, id)); });
         });
}

// Only copies on voters count. A server that has lost entries may not know the other members, and so could not fetch
// entries from them.
bool DamageGuard::has_copies(const Server* without) const {
  Copies copies;
  for (const raft::Member& member : configurations().front()->members) {
    const Server& server = *servers_[raw(member.id) - 1];
    if (&server == without || member.role != raft::MemberRole::voter || is_lost(member)) {
      continue;
    }
    if (server.wear().is_in_doubt || server.wear().faults.is_damaged) {
      Disk disk = server.disk().durable_copy();
      // A running server does not read its log again, and gives up its salvage when its repair ends. So the salvage
      // stands in only for what that server has yet to write.
      Copies salvaged;
      add_copies(server.format(), disk, machine_paths, forecast(server, disk).has_salvage, salvaged);
      add_copies(server.format(), disk, machine_paths, false, copies);
      const Index written = server.is_serving() ? server.core().durable_index() : Index{};
      std::ranges::copy_if(salvaged.entries, std::inserter(copies.entries, copies.entries.end()),
                           [written](raft::LogId id) { return id.index > written; });
      copies.snapshot = std::max(copies.snapshot, salvaged.snapshot > written ? salvaged.snapshot : Index{});
      continue;
    }
    const LogModel& log = around_.judges.durable_log(server.id());
    Index index = log.last();
    for (; raw(index) > 0 && log.at(previous(index)); index = previous(index)) {
      copies.entries.insert({.term = log.at(index)->term, .index = index});
    }
    copies.snapshot = std::max(copies.snapshot, index);
  }
  return std::ranges::all_of(around_.judges.entries_that_count(copies.snapshot),
                             [&copies](raft::LogId id) { return copies.entries.contains(id); });
}

bool DamageGuard::needs_operator() const {
  raft::LogId longest;
  for (const auto& server : servers_) {
    longest = server->is_serving() ? std::max(longest, server->core().log().last()) : longest;
  }
  const std::vector<const raft::Configuration*> open = configurations();
  const bool is_settled =
      open.size() == 1 && std::ranges::none_of(servers_, [](const auto& server) {
        const raft::Core* const core = server->is_serving() ? &server->core() : nullptr;
        return core != nullptr &&
               (core->configuration_id().index > core->commit_index() ||
                (core->repair().is_active() && core->repair().configuration() > core->configuration_id()));
      });
  return std::ranges::any_of(open, [&](const raft::Configuration* configuration) {
    const auto is_gone = [&](NodeId id) {
      return is_lost(*raft::find_member(*configuration, id)) || !servers_[raw(id) - 1]->is_serving();
    };
    const auto is_unsure = [&](NodeId id) {
      const Server& server = *servers_[raw(id) - 1];
      return is_gone(id) || (server.core().repair().is_active() &&
                             std::min(server.core().repair().ceiling(), server.wear().reach) > longest);
    };
    // A damaged server can also end its repair by asking all voters about their logs. That works only if all of them
    // are running and no membership change is pending.
    const bool can_survey = is_settled && std::ranges::none_of(configuration->members, is_gone, &raft::Member::id);
    return !holds_for_quorum(*configuration, std::not_fn(is_unsure)) &&
           (!can_survey || holds_for_quorum(*configuration, is_unsure));
  });
}

}  // namespace quorate::sim
