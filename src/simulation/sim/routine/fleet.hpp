#pragma once

// The machines as an operator handles them: their files, their processes, and a service manager that restarts a process
// which has ended by itself. The operator's work is sequential code, and the simulation advances while that code waits.
// After a violation every call returns at once and does nothing, so that the trace ends with the violation.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "simulation/sim/cluster/deployment.hpp"
#include "simulation/sim/cluster/server.hpp"

namespace quorate::sim {

// A list of members, as the server lines of a file give it.
struct Layout {
  MachineSet members;
  MachineSet observers;

  [[nodiscard]] bool votes(NodeId id) const { return members.contains(id) && !observers.contains(id); }
  [[nodiscard]] unsigned voters() const { return members.size() - observers.size(); }
  [[nodiscard]] raft::MemberRole role_of(NodeId id) const {
    return votes(id) ? raft::MemberRole::voter : raft::MemberRole::learner;
  }
};

class Fleet {
 public:
  using RunFor = std::function<void(std::int64_t)>;
  using Ids = std::vector<NodeId>;
  enum class Stop : std::uint8_t { clean, kill, power };

  explicit Fleet(const Surroundings& around) : around_(around) {}

  // Machines are added in the order of their ids.
  void add(Server& server) { servers_.push_back(&server); }
  // Starts the initial members.
  void begin(RunFor run_for);

  [[nodiscard]] const Surroundings& around() const { return around_; }
  [[nodiscard]] Server& at(NodeId id) const { return *servers_[raw(id) - 1]; }
  [[nodiscard]] Server* leader() const { return leader_among(servers_); }
  [[nodiscard]] Ids all() const { return ids_of(MachineSet::first(static_cast<unsigned>(servers_.size()))); }
  [[nodiscard]] Ids ids_of(const MachineSet& set) const;
  // Returns the machines in a random order. In two of three calls, the leader comes first or last.
  [[nodiscard]] Ids in_some_order(const MachineSet& set, Prng& prng) const;
  [[nodiscard]] bool is_on(NodeId id) const { return on_.contains(id); }
  [[nodiscard]] bool has_failed() const { return around_.judges.violation().has_value(); }

  // The members that the operator wants the cluster to have.
  [[nodiscard]] const Layout& layout() const { return layout_; }
  void set_layout(const Layout& layout) { layout_ = layout; }

  // Writes the machine's file. Unless `is_reloaded` is set, the server reads it only when it next starts.
  void write_lines(NodeId id, const Layout& layout, bool is_reloaded = false);
  void write_timing(NodeId id, const std::optional<raft::Timing>& timing);
  void start(NodeId id);
  // Returns when the process has ended.
  void stop(NodeId id, Stop how);
  // Restarts a member, and gives it some time to serve again, which it may be unable to do before further steps.
  void restart(NodeId id, Stop how);
  // Copies the stopped server's files to a new disk, one by one.
  void move_directory(NodeId id);
  // Copies them back over the files that the last move_directory() has left behind.
  void move_directory_back(NodeId id);
  // Tells the stopped server that its copied directory is current.
  void trust_copy(NodeId id);

  void wait(std::int64_t microseconds);
  // Returns whether `is_done` has become true within the limit.
  bool wait_until(std::int64_t limit_us, const std::function<bool()>& is_done);

  // The coverage goals (I-505). A call with `is_reached` false only lists the goal.
  void count(const char* goal, bool is_reached = true) { goals_[goal] += is_reached ? 1U : 0U; }
  [[nodiscard]] const std::map<std::string, std::uint64_t>& goals() const { return goals_; }

 private:
  void supervise();

  Surroundings around_;
  RunFor run_for_;
  std::vector<Server*> servers_;
  MachineSet on_;
  Layout layout_;
  std::map<NodeId, Disk> left_disks_;
  std::map<std::string, std::uint64_t> goals_;
};

// Returns the items in a random order. The result of std::shuffle would differ between standard libraries.
template <class Item>
[[nodiscard]] std::vector<Item> in_random_order(std::vector<Item> items, Prng& prng) {
  for (std::size_t left = items.size(); left > 1; --left) {
    std::swap(items[left - 1], items[prng.below(left)]);
  }
  return items;
}

[[nodiscard]] inline Fleet::Stop draw_stop(Prng& prng) {
  return prng.chance(1, 2) ? Fleet::Stop::clean : Fleet::Stop::kill;
}

}  // namespace quorate::sim
