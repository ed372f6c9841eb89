#pragma once

// Carries a plan's faults out, and does what operators do: starts what is down, clears the disks of removed servers,
// and changes the members. A DamageGuard limits the damage to disks (F-004).

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/prng.hpp"
#include "sim/cluster/server.hpp"
#include "sim/cluster/workload.hpp"
#include "sim/nemesis/damage_guard.hpp"
#include "sim/nemesis/passing_faults.hpp"
#include "sim/nemesis/strangers.hpp"
#include "sim/nemesis/supervisor.hpp"
#include "sim/plan/faults.hpp"

namespace quorate::sim {

class Nemesis {
 public:
  Nemesis(const Surroundings& around, std::vector<std::unique_ptr<Server>>& servers, const Workload& workload,
          Prng prng);

  void begin(const std::vector<Fault>& faults);
  // Everything is well again from now on, as far as machines and links go; but for the outcasts, if there are any.
  void heal();

  // Operators leave the members as they are from now on.
  void rest() { is_at_rest_ = true; }

  [[nodiscard]] const PassingFaults& passing() const { return passing_; }
  // Nobody leads, because damage has taken the last copy of an entry or the identities of a majority (F-004), or has
  // left a doubt that only an operator can end.
  [[nodiscard]] bool is_beyond_repair() const {
    return (ruin_ > Ruin::borne || awaits_operator_) && leader() == nullptr;
  }
  [[nodiscard]] bool awaits_operator() const { return awaits_operator_; }
  // Most disks have forgotten what was committed (F-706): nothing is as it should be any more, but for R-907.
  [[nodiscard]] bool has_relapsed() const { return has_relapsed_; }
  // Who leads the highest term, if anybody does.
  [[nodiscard]] Server* leader() const;
  [[nodiscard]] const std::vector<std::uint64_t>& counts() const { return counts_; }

 private:
  void strike(const Fault& drawn);
  // These tell whether there was something to strike.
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
  [[nodiscard]] std::vector<raft::Member> draw_exchange(const Server& leading, std::uint64_t seed) const;
  [[nodiscard]] std::vector<raft::Member> draw_members(const Server& leading, std::uint64_t seed) const;
  bool edit_files(const Fault& fault);
  bool roll_empty(std::uint32_t id, std::int64_t pace_us);
  void relocate(Server& server);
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
  void harass(Server& server);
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
  // What is put right when its time is over, unless everything was healed before.
  void until(std::int64_t for_us, std::function<void()> undo);

  // Its incarnation is never a member again.
  [[nodiscard]] static bool was_removed(const raft::Configuration& now, const Server& server);
  [[nodiscard]] static bool is_settled(const raft::Core& core) {
    return !raft::is_joint(core.configuration()) && core.configuration_id().index <= core.commit_index();
  }

  static constexpr std::int64_t start_us = 20'000;  // A start takes so long at least.

  Surroundings around_;
  std::vector<std::unique_ptr<Server>>& servers_;
  const Workload& workload_;
  Prng prng_;
  Supervisor supervisor_;
  DamageGuard guard_{around_, servers_, workload_, supervisor_};
  PassingFaults passing_{around_, servers_, guard_, [this](Server& server) { halt(server, start_us); }};
  MachineSet relocated_;  // An operator has asked for their second hosts.
  bool is_healed_ = false;
  bool is_at_rest_ = false;
  enum class Ruin : std::uint8_t { none, borne, entry_lost, majority_lost };
  Ruin ruin_ = Ruin::none;
  MonoTime led_{};  // When there was a leader last, or a reason not to accept a loss.
  bool awaits_operator_ = false;
  bool has_relapsed_ = false;
  bool may_hide_answers_ = false;          // A fault may have kept a start from hearing the other servers in time.
  std::optional<Stranger> other_cluster_;  // It runs on the second machine.
  std::map<NodeId, std::unique_ptr<Stranger>> twins_;  // By the id that they use.
  std::vector<MonoTime> down_until_;
  // F-502: waits for so many configurations more that a leader appends, until then.
  struct Ambush {
    Fault fault;
    std::uint64_t steps = 0;
    MonoTime until{};
  };
  std::optional<Ambush> ambush_;
  MonoTime disk_lost_{};               // The newest time, which the leader may not know of yet.
  std::vector<std::uint64_t> counts_;  // By kind.
};

}  // namespace quorate::sim
