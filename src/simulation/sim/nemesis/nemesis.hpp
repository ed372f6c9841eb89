#pragma once

// Injects the faults of a plan. It also acts as the operator, by restarting stopped servers, wiping the disks of
// removed servers and changing the membership. A DamageGuard limits the damage to disks (F-004).

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "simulation/sim/cluster/server.hpp"
#include "simulation/sim/cluster/workload.hpp"
#include "simulation/sim/nemesis/damage_guard.hpp"
#include "simulation/sim/nemesis/passing_faults.hpp"
#include "simulation/sim/nemesis/strangers.hpp"
#include "simulation/sim/nemesis/supervisor.hpp"
#include "simulation/sim/plan/faults.hpp"
#include "support/base/prng.hpp"

namespace quorate::sim {

class Nemesis {
 public:
  Nemesis(const Surroundings& around, std::vector<std::unique_ptr<Server>>& servers, const Workload& workload,
          Prng prng);

  void begin(const std::vector<Fault>& faults);
  // Ends all faults of machines and links.
  void heal();
  // Until the next heal(), operators only restart stopped servers, and not those in `off`. The servers may have no
  // leader for reasons that the caller knows, so the operators do not treat a missing leader as damage beyond repair.
  void stand_back(const MachineSet& off) { left_off_ = off; }
  // Kills a server's process, or cuts its machine's power. It is restarted after `for_us`.
  void take_down(Server& server, bool power, std::int64_t for_us) { down(server, power, for_us); }
  // Asks the leader for a change of the members or their groups, drawn from `seed`. Returns whether the leader has
  // accepted the change.
  bool change_quorums(std::uint64_t seed);
  // Returns whether this machine has a server of the cluster that operators keep running.
  [[nodiscard]] bool is_in_service(const Server& server) const {
    return !supervisor_.is_switched_off(server.id()) && !is_occupied(server);
  }

  // Stops the operator from wiping removed servers, so that the membership stays as it is.
  void rest() { is_at_rest_ = true; }

  [[nodiscard]] const PassingFaults& passing() const { return passing_; }
  // Returns whether damage has left the cluster permanently without a leader. That happens if the last copy of an entry
  // is lost, if a majority of the servers have lost their identity (F-004), or if the servers wait for an operator to
  // accept a possible data loss.
  [[nodiscard]] bool is_beyond_repair() const {
    return (ruin_ > Ruin::borne || awaits_operator_) && leader() == nullptr;
  }
  [[nodiscard]] bool awaits_operator() const { return awaits_operator_; }
  // Returns whether a majority was rolled back and has lost committed entries (F-706). Such a run tests R-907.
  [[nodiscard]] bool has_relapsed() const { return has_relapsed_; }
  [[nodiscard]] Server* leader() const { return leader_among(servers_); }
  [[nodiscard]] const std::vector<std::uint64_t>& counts() const { return counts_; }

 private:
  void strike(const Fault& drawn);
  // These inject a fault. They return false if it had no target or was withheld.
  bool strike(const Fault& fault, Server& server);
  void strike_weather(const Fault& fault);
  bool strike_links(const Fault& fault, Server& server);
  bool strike_process(const Fault& fault, Server& server);
  bool strike_disk(const Fault& fault, Server& server);
  bool strike_clock(const Fault& fault, Server& server);
  bool strike_road(const Fault& fault, NodeId from);
  bool be_late(const Fault& fault, NodeId id);
  void open_gap(NodeId from, NodeId to, std::int64_t for_us, MonoTime end);
  bool let_operators(const Fault& fault, Server& server);
  bool strike_members(const Fault& fault);
  bool strike_rivals(const Fault& fault);
  bool strike_amid_change(const Fault& fault);
  void lie_in_wait(NodeId leader);
  void spring(const Fault& fault, Server& leading);
  void insist(std::uint64_t seed, MonoTime end);
  [[nodiscard]] Server* who_changes_members() const;
  [[nodiscard]] std::vector<raft::Member> draw_change(const Server& leading, std::uint64_t seed) const;
  bool request_change(Server& leading, std::vector<raft::Member> target, std::uint64_t seed);
  [[nodiscard]] std::vector<raft::Member> draw_exchange(const Server& leading, std::uint64_t seed) const;
  [[nodiscard]] std::vector<raft::Member> draw_members(const Server& leading, std::uint64_t seed) const;
  bool edit_files(const Fault& fault);
  bool roll_empty(std::uint32_t id, std::int64_t pace_us);
  void relocate(Server& server);
  void keep_relocated();
  bool lose_joiner(const Fault& fault);
  bool exchange_directories(const Fault& fault, Server& server);
  bool put_back(const Fault& fault, Server& server);
  bool lose_some(const Fault& fault, Server& server, std::optional<Damage> damage);
  bool scatter(const Fault& fault);
  void halt(Server& server, std::int64_t for_us);
  void watch_repairs();
  [[nodiscard]] bool may_join_lost(const raft::Core& leading) const;
  bool cut_for(const Fault& fault, const std::function<bool(NodeId from, NodeId to)>& is_cut);
  void thin_out(NodeId id, std::int64_t for_us);
  void flap(Server& server, std::int64_t every_us, MonoTime end);
  void storm(Server& server, std::int64_t every_us, MonoTime end);
  void starve(Server& server, std::int64_t pause_max_us, MonoTime end);
  void strobe(Server& server, std::int64_t jump_ms, MonoTime end);
  void down(Server& server, bool power, std::int64_t for_us, bool is_clean = false);
  void end_hang(Server& server);
  void restart(Server& server, std::int64_t for_us);
  void send_strays(MonoTime end);
  void host_other_cluster();
  void watch_sole_voter(unsigned looks_waiting);
  [[nodiscard]] bool is_occupied(const Server& server) const { return other_cluster_ && &server == servers_[1].get(); }
  void ruin(std::uint64_t of);
  bool relapse(Server& witness);
  void meet_again(Server& witness, Index until, MonoTime deadline);
  void supervise();
  void clear_removed();
  [[nodiscard]] bool is_followed(const Server& leading) const;
  [[nodiscard]] Server& chosen(NodeId id) const;
  [[nodiscard]] Server* find(NodeId id) const;
  [[nodiscard]] NodeId neighbour(NodeId id, int step) const;
  // Calls `undo` after `for_us`, unless heal() has been called by then.
  void until(std::int64_t for_us, std::function<void()> undo);

  // Returns whether the server's incarnation was removed, and so can never be a member again.
  [[nodiscard]] static bool was_removed(const raft::Configuration& now, const Server& server);
  [[nodiscard]] static bool is_settled(const raft::Core& core) {
    return !raft::is_joint(core.configuration()) && core.configuration_id().index <= core.commit_index();
  }

  static constexpr std::int64_t start_us = 20'000;  // The shortest time that a restart takes.

  Surroundings around_;
  std::vector<std::unique_ptr<Server>>& servers_;
  const Workload& workload_;
  Prng prng_;
  Supervisor supervisor_;
  DamageGuard guard_{around_, servers_, workload_, supervisor_};
  PassingFaults passing_{around_, servers_, guard_, [this](Server& server) { halt(server, start_us); }};
  MachineSet relocated_;  // The machines that an operator has asked to move to their second host.
  bool is_healed_ = false;
  bool is_at_rest_ = false;
  std::optional<MachineSet> left_off_;  // The servers that stay off. It has a value from stand_back() until heal().
  enum class Ruin : std::uint8_t { none, borne, entry_lost, majority_lost };
  Ruin ruin_ = Ruin::none;
  MonoTime led_{};  // The start of the leaderless period that watch_repairs() measures.
  bool awaits_operator_ = false;
  bool has_relapsed_ = false;
  // A network fault was injected, so a starting server may have missed its peers' answers.
  bool may_hide_answers_ = false;
  std::optional<Stranger> other_cluster_;              // A server of another cluster, which runs on the second machine.
  std::map<NodeId, std::unique_ptr<Stranger>> twins_;  // Processes that wrongly use a server's id, keyed by that id.
  std::vector<MonoTime> down_until_;
  // F-502: a pending fault that will interrupt a membership change. The next `steps` configuration entries are appended
  // undisturbed, and the following one triggers the fault. After `until`, the fault is no longer triggered.
  struct Ambush {
    Fault fault;
    std::uint64_t steps = 0;
    MonoTime until{};
  };
  std::optional<Ambush> ambush_;
  MonoTime disk_lost_{};               // When a disk was last lost or damaged. The leader may not know of it yet.
  std::vector<std::uint64_t> counts_;  // The number of injected faults, indexed by Fault::Kind.
};

}  // namespace quorate::sim
