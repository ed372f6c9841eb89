#include "simulation/sim/routine/fleet.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <ranges>

#include "replicated_log/storage/directory/data_directory.hpp"
#include "simulation/sim/cluster/machine_start.hpp"

namespace quorate::sim {

void Fleet::begin(RunFor run_for) {
  run_for_ = std::move(run_for);
  const Knobs& knobs = around_.knobs;
  layout_.members = MachineSet::first(knobs.servers + knobs.learners);
  for (const NodeId id : ids_of(layout_.members)) {
    if (raw(id) > knobs.servers) {
      layout_.observers.insert(id);
    }
  }
  for (Server* const server : servers_) {
    server->heal();  // A healed server keeps its log for lagging followers, as a real one does.
  }
  for (const NodeId id : ids_of(layout_.members)) {
    write_lines(id, layout_);
    start(id);
  }
  supervise();
}

void Fleet::supervise() {
  constexpr std::int64_t interval_us = 200'000;
  for (Server* const server : servers_) {
    if (is_on(server->id())) {
      start(server->id());
    }
  }
  around_.scheduler.after(interval_us, [this] { supervise(); });
}

Fleet::Ids Fleet::ids_of(const MachineSet& set) const {
  Ids ids;
  for (const Server* const server : servers_) {
    if (set.contains(server->id())) {
      ids.push_back(server->id());
    }
  }
  return ids;
}

Fleet::Ids Fleet::in_some_order(const MachineSet& set, Prng& prng) const {
  Ids ids = in_random_order(ids_of(set), prng);
  const std::uint64_t place = prng.below(3);
  const Server* const leading = leader();
  if (leading != nullptr && set.contains(leading->id()) && place < 2) {
    std::swap(*std::ranges::find(ids, leading->id()), place == 0 ? ids.front() : ids.back());
  }
  return ids;
}

void Fleet::write_lines(NodeId id, const Layout& layout, bool is_reloaded) {
  if (has_failed()) {
    return;
  }
  const auto numbers = ids_of(layout.members) | std::views::transform([](NodeId each) { return raw(each); });
  around_.trace.event(id, "files", fmt::format("lists {}", fmt::join(numbers, ", ")));
  at(id).deploy({.listed = layout.members, .moved = {}, .observers = layout.observers, .is_reloaded = is_reloaded});
}

void Fleet::write_timing(NodeId id, const std::optional<raft::Timing>& timing) {
  if (has_failed()) {
    return;
  }
  around_.trace.event(id, "files",
                      fmt::format("electionTimeout={}", timing.value_or(around_.knobs.timing).election_us / 1000));
  Deployment file = at(id).deployment().value_or(Deployment{});
  file.timing = timing;
  at(id).deploy(file);
}

void Fleet::start(NodeId id) {
  on_.insert(id);
  Server& server = at(id);
  if (!has_failed() && !server.is_up() && !server.is_bootstrapping() && !server.is_out()) {
    server.start();
  }
}

void Fleet::stop(NodeId id, Stop how) {
  on_.erase(id);
  Server& server = at(id);
  if (!has_failed() && how == Stop::clean && server.is_up()) {
    server.request_stop();
    wait_until(10 * around_.knobs.timing.election_us, [&server] { return !server.is_up(); });
  }
  if (!has_failed() && (server.is_up() || server.is_bootstrapping() || how == Stop::power)) {
    server.crash(how == Stop::power);
  }
}

void Fleet::restart(NodeId id, Stop how) {
  constexpr std::int64_t down_us = 100'000;
  stop(id, how);
  wait(down_us);
  start(id);
  wait_until(4 * around_.knobs.timing.election_us,
             [this, id] { return at(id).is_serving() && at(id).takes_clients(); });
}

void Fleet::move_directory(NodeId id) {
  if (!has_failed()) {
    around_.trace.event(id, "copy", "of its current directory, on a new disk");
    left_disks_.insert_or_assign(id, at(id).disk());
    at(id).disk().copy_files();
  }
}

void Fleet::move_directory_back(NodeId id) {
  if (!has_failed()) {
    around_.trace.event(id, "copy", "of its current directory, over its old files");
    at(id).disk().copy_files_over(left_disks_.at(id));
  }
}

void Fleet::trust_copy(NodeId id) {
  if (!has_failed()) {
    around_.trace.event(id, "files", storage::trust_file_name);
    at(id).disk().plant(machine_paths.data + "/" + storage::trust_file_name, "");
  }
}

void Fleet::wait(std::int64_t microseconds) {
  run_for_(microseconds);
}

bool Fleet::wait_until(std::int64_t limit_us, const std::function<bool()>& is_done) {
  constexpr std::int64_t step_us = 10'000;
  for (std::int64_t waited_us = 0; !has_failed(); waited_us += step_us) {
    if (is_done()) {
      return true;
    }
    if (waited_us >= limit_us) {
      break;
    }
    wait(step_us);
  }
  return false;
}

}  // namespace quorate::sim
