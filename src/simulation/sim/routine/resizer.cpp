#include "simulation/sim/routine/resizer.hpp"

#include <fmt/format.h>
#include <string>
#include <vector>

#include "replicated_log/raft/common/quorum.hpp"

namespace quorate::sim {
namespace {

constexpr unsigned usual_voters_min = 3;
constexpr unsigned usual_voters_max = 5;
constexpr unsigned observers_max = 2;
constexpr unsigned new_hosts = 3;
constexpr std::int64_t pause_us_max = 2'000'000;  // The longest pause between two steps.

}  // namespace

void Resizer::add(NodeId id, bool is_observer) {
  added_.insert(id);
  after_.members.insert(id);
  if (is_observer) {
    after_.observers.insert(id);
  }
}

void Resizer::remove(NodeId id) {
  removed_.insert(id);
  kept_.erase(id);
  after_.members.erase(id);
  after_.observers.erase(id);
}

Fleet::Ids Resizer::unused_machines() {
  Fleet::Ids ids = in_random_order(fleet_.all(), prng_);
  std::erase_if(ids, [this](NodeId id) { return before_.members.contains(id); });
  return ids;
}

void Resizer::resize() {
  for (const NodeId id : unused_machines()) {
    const bool is_observer = prng_.chance(1, 4);
    const bool has_room = is_observer ? after_.observers.size() < observers_max : after_.voters() < usual_voters_max;
    if (has_room && added_.size() < 2 && prng_.chance(1, 2)) {
      add(id, is_observer);
    }
  }
  unsigned dispensable_voters = (before_.voters() - 1) / 2;
  for (const NodeId id : fleet_.in_some_order(before_.members, prng_)) {
    const bool may_go = !before_.votes(id) || (dispensable_voters > 0 && after_.voters() > usual_voters_min);
    if (may_go && prng_.chance(1, 2)) {
      dispensable_voters -= before_.votes(id) ? 1U : 0U;
      remove(id);
    }
  }
  // A sole voter that lists more voters stops serving until they have joined, which other runs test.
  if (after_.members == before_.members || before_.voters() == 1) {
    return;
  }
  fleet_.set_layout(after_);
  if (fleet_.around().knobs.scenario != Scenario::files) {
    by_reconfig();
  } else if (prng_.chance(1, 2)) {
    by_reloading();
  } else {
    by_restarts();
  }
}

void Resizer::rehost() {
  const Fleet::Ids unused = unused_machines();
  if (unused.size() < new_hosts || before_.voters() + new_hosts > raft::voters_max || before_.voters() == 1) {
    return resize();
  }
  for (unsigned count = 0; count < new_hosts; ++count) {
    add(unused[count], false);
  }
  for (const NodeId id : fleet_.ids_of(before_.members)) {
    if (before_.votes(id)) {
      remove(id);
    }
  }
  fleet_.set_layout(after_);
  if (fleet_.around().knobs.scenario != Scenario::files) {
    by_reconfig();
  } else if (prng_.chance(1, 3)) {
    by_reloading();
  } else {
    by_restarts_in_two_rounds();
  }
}

// ---- Steps that several procedures share.

// Returns a remaining member whose configuration file the operator forgets to edit at first. In most changes no file is
// forgotten, and the result is 0.
NodeId Resizer::draw_forgotten() {
  return kept_.size() > 0 && prng_.chance(1, 3) ? fleet_.in_some_order(kept_, prng_).front() : NodeId{};
}

// A machine that has been a member before gets an empty disk, as the manual requires.
void Resizer::start_new(NodeId id, const Layout& file) {
  if (!fleet_.has_failed() && fleet_.at(id).lives() > 0) {
    fleet_.at(id).wipe();
  }
  fleet_.write_lines(id, file);
  fleet_.start(id);
}

void Resizer::switch_off(NodeId id) {
  fleet_.stop(id, draw_stop(prng_));
  fleet_.stop(id, Fleet::Stop::power);
}

// A configuration file that the operator has forgotten to edit may delay the change, but the remaining members must
// still serve. An observer's file does not even delay the removal of voters.
void Resizer::serve_with_forgotten_file(NodeId forgotten) {
  fleet_.count("changes of the members with a forgotten file");
  fleet_.wait(2 * pause_us_max);
  checker_.expect_service(kept_);
  if (!before_.votes(forgotten) && added_.size() == 0 && after_.observers == before_.observers) {
    checker_.expect_members(after_);
  }
}

// ---- The procedures that docs/membership.md gives for changing the members.

void Resizer::by_restarts() {
  fleet_.count("changes of the members by restarts");
  const NodeId forgotten = draw_forgotten();
  const auto take_step = [this](NodeId id) {
    if (added_.contains(id)) {
      start_new(id, after_);
    } else if (removed_.contains(id)) {
      switch_off(id);
    } else if (kept_.contains(id)) {
      fleet_.write_lines(id, after_);
      fleet_.restart(id, draw_stop(prng_));
    }
  };
  for (const NodeId id : fleet_.in_some_order(MachineSet::first(static_cast<unsigned>(fleet_.all().size())), prng_)) {
    if (id != forgotten && (before_.members.contains(id) || added_.contains(id))) {
      take_step(id);
      fleet_.wait(prng_.between(0, pause_us_max));
    }
  }
  if (forgotten != NodeId{}) {
    serve_with_forgotten_file(forgotten);
    take_step(forgotten);
  }
}

// This is the runbook for ZooKeeper without reconfig. All servers first get the lines of the old and the new hosts.
// Then only the servers that stay get the final lines, so the old hosts list each other to the end.
void Resizer::by_restarts_in_two_rounds() {
  fleet_.count("moves to new hosts by restarts");
  Layout both = before_;
  for (const NodeId id : fleet_.ids_of(added_)) {
    both.members.insert(id);
  }
  const auto roll = [this](const MachineSet& servers, const Layout& file) {
    for (const NodeId id : fleet_.in_some_order(servers, prng_)) {
      fleet_.write_lines(id, file);
      fleet_.restart(id, draw_stop(prng_));
    }
  };
  for (const NodeId id : fleet_.ids_of(added_)) {
    start_new(id, both);
  }
  roll(before_.members, both);
  checker_.expect_members(both);
  roll(after_.members, after_);
  for (const NodeId id : fleet_.in_some_order(removed_, prng_)) {
    fleet_.wait(prng_.between(2 * pause_us_max, 3 * pause_us_max));
    switch_off(id);
  }
}

void Resizer::by_reloading() {
  fleet_.count("changes of the members by reloaded lines");
  const NodeId forgotten = removed_.size() < before_.voters() ? draw_forgotten() : NodeId{};
  // A new server learns of its admission only from a member that its file lists, so the file starts with the old server
  // lines too.
  Layout both = before_;
  for (const NodeId id : fleet_.ids_of(added_)) {
    both.members.insert(id);
    if (after_.observers.contains(id)) {
      both.observers.insert(id);
    }
  }
  for (const NodeId id : in_random_order(fleet_.ids_of(both.members), prng_)) {
    if (added_.contains(id)) {
      start_new(id, both);
    } else if (id != forgotten) {
      fleet_.write_lines(id, after_, true);
    }
    fleet_.wait(prng_.between(0, pause_us_max));
  }
  if (forgotten != NodeId{}) {
    serve_with_forgotten_file(forgotten);
    fleet_.write_lines(forgotten, after_, true);
  }
  checker_.expect_service(added_);
  for (const NodeId id : fleet_.ids_of(added_)) {
    fleet_.write_lines(id, after_, true);
  }
  checker_.expect_members(after_);
  for (const NodeId id : fleet_.ids_of(removed_)) {
    switch_off(id);
  }
}

// The committed members take precedence over the files, so a forgotten file stays as it is.
void Resizer::by_reconfig() {
  fleet_.count("changes of the members by reconfig");
  for (const NodeId id : fleet_.ids_of(added_)) {
    start_new(id, after_);
  }
  fleet_.wait(prng_.between(0, pause_us_max));
  request_change();
  checker_.expect_members(after_);
  for (const NodeId id : fleet_.ids_of(removed_)) {
    switch_off(id);
  }
  const NodeId forgotten = draw_forgotten();
  for (const NodeId id : fleet_.ids_of(kept_)) {
    if (id != forgotten) {
      fleet_.write_lines(id, after_);
    }
  }
}

// The operator ignores the reply, which may be lost if the change removes the server that was asked. The cluster's
// members are checked afterwards instead.
void Resizer::request_change() {
  std::vector<raft::Member> target;
  std::string lines;
  for (const NodeId id : fleet_.ids_of(after_.members)) {
    target.push_back(fleet_.at(id).as_member(after_.role_of(id)));
    lines += fmt::format("{}server.{}={}", lines.empty() ? "" : ",", raw(id), target.back().address);
  }
  if (session_ != nullptr) {
    std::ignore = session_->call(wire::Opcode::reconfig, reconfig_body(null_bytes, null_bytes, lines, -1));
    return;
  }
  fleet_.wait_until(10 * fleet_.around().knobs.timing.election_us,
                    [&] { return fleet_.leader() != nullptr && fleet_.leader()->change_members(target); });
}

}  // namespace quorate::sim
