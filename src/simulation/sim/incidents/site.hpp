#pragma once

// The machines of an incident, with their network, their clock and the operator's backup.

#include <deque>
#include <functional>

#include "simulation/sim/checkers/judges.hpp"
#include "simulation/sim/cluster/network.hpp"
#include "simulation/sim/incidents/machine.hpp"
#include "simulation/sim/plan/knobs.hpp"
#include "support/base/generic/immovable.hpp"
#include "zookeeper/recovery/rescue.hpp"

namespace quorate::sim::incidents {

// What happens to one member.
enum class Fate : std::uint8_t {
  intact,
  behind,
  stopped,
  gone,
  unmounted,
  mounted_over,
  damaged_in_middle,
  damaged_at_end,
  old_copy,
  neighbor_copy,
  restored,
  restore_interrupted
};

// In a story other than `fates`, all disks are sound. See ForkStory.
enum class Story : std::uint8_t { fates, fork, harmless, rollback, rehearsal };

struct Incident {
  std::vector<Fate> fates{};  // The voters come first.
  std::size_t voters = 0;
  bool is_standalone = false;
  bool is_guarded = false;  // db.autocreate=false
  bool has_log_directory = false;
  // Machines have run standalone first, and an unmounted volume uncovers what that has left.
  bool has_trials = false;
  QuorumGroups groups = {};
  Story story = Story::fates;
  // This voter's disk hangs before the last writes. Its server keeps running, and has them only in memory.
  NodeId hung{};
  bool silences_observer = false;  // The last machine is an observer, and is down for a while once it was heard.

  [[nodiscard]] QuorumSystem quorums() const;
};

class Site : private Immovable {
 public:
  Site(const Incident& incident, std::uint64_t seed, const Trace::Sink& sink);
  ~Site() { network_.shut_down(); }

  // Advances the time by up to `milliseconds`, and returns whether `is_done` has become true.
  bool run(std::int64_t milliseconds, const std::function<bool()>& is_done = [] { return false; });
  // Waits until every running server is a member in its role, and returns whether that has happened. Then it lets them
  // record the log's end and the journal.
  bool settle();
  void tell(std::string_view words) { trace_.event(NodeId{}, "report", words); }
  [[nodiscard]] Machine& at(NodeId id) { return machines[raw(id) - 1]; }
  // Returns a machine that serves clients, or null.
  [[nodiscard]] Machine* find_serving();

  // Returns a machine that no member lists. It has a copy of the file of `like`, with its own address in that line.
  [[nodiscard]] std::unique_ptr<Machine> make_spare(const Machine& like);

  // The environment of a command that runs on this disk.
  [[nodiscard]] recovery::Environment environment(Disk& disk);
  // Keeps the machine's newest snapshot as the backup.
  void keep_backup(const Machine& machine) { backup_ = machine.disk; }
  [[nodiscard]] Result<recovery::SavedState> read_backup();

  QuorumSystem quorums;
  Prng prng;
  Scheduler scheduler;
  Judges judges;

 private:
  Judges unused_judges_;  // The transport's checks assume that no directory is ever copied.
  Knobs knobs_;
  Trace trace_;
  Network network_;
  Disk backup_;

 public:
  std::deque<Machine> machines;
  std::function<void()> watch = [] {};  // It is called ten times a second.
};

}  // namespace quorate::sim::incidents
