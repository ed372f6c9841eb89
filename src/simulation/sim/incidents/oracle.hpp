#pragma once

// The oracle checks the outcome of an incident. It shares no code with the diagnosis. It knows which
// writes were acknowledged, which of them each disk was left with, and the bytes on all disks, including those that are
// not mounted.

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/sim/incidents/held_locks.hpp"
#include "simulation/sim/incidents/restrictions.hpp"

namespace quorate::sim::incidents {

class Oracle {
 public:
  Oracle(Site& site, const Incident& incident) : site_(site), incident_(incident) {}

  // Makes acknowledged writes. Returns false if the cluster does not take them.
  bool write(std::size_t count);
  // Lets a new client take a lock of its own.
  bool take_lock() { return locks_.take(); }
  [[nodiscard]] const HeldLocks& locks() const { return locks_; }
  // The number of acknowledged writes so far.
  [[nodiscard]] std::size_t written() const { return writes_.size(); }
  [[nodiscard]] const std::string& path_of(std::size_t write) const { return writes_[write].path; }

  // Begins the checks. The best surviving source has the first `best` writes. `shown` says how many each machine's
  // visible directory had before any damage.
  void begin(std::size_t best, std::vector<std::size_t> shown);
  // Call this ten times a second.
  void watch();
  // Call this before the operator changes anything.
  void note_intervention() { has_intervened_ = true; }
  // Reads what a step says that it loses. Call this before the step is carried out.
  void read_loss(std::string_view text);
  // Checks that the report of the step's command shows all the data that read_loss() was promised.
  void judge_kept(std::string_view report);
  // Checks what the doctor says of the backup while the cluster serves and no step is left.
  void judge_backup(std::string_view text);
  // Checks the serving cluster at the end.
  void judge();
  [[nodiscard]] Restrictions& restrictions() { return restrictions_; }
  [[nodiscard]] std::size_t lost() const { return lost_; }

 private:
  struct Write {
    std::string path;
    std::int64_t zxid = 0;
    bool is_announced = false;  // The doctor has said that it is lost.
  };

  [[nodiscard]] std::size_t count_kept(const Machine& machine) const;
  [[nodiscard]] std::set<std::string> find_on_disks() const;
  void judge_service(const Machine& machine);
  [[nodiscard]] bool checks_losses();

  Site& site_;
  const Incident& incident_;
  std::vector<Write> writes_;
  std::size_t attempts_ = 0;
  HeldLocks locks_{site_};
  Restrictions restrictions_;
  std::size_t before_incident_ = 0;  // The number of writes before the incident. It is 0 until then.
  std::size_t best_ = 0;
  std::vector<std::size_t> shown_;
  std::set<std::string> on_disks_;
  bool has_announced_ = false;
  std::optional<std::int64_t> promised_;  // The last zxid that the present step is to keep.
  std::size_t lost_ = 0;
  bool has_intervened_ = false;
  bool has_lost_unasked_ = false;
  // The servers have gone on with a loss by themselves, in one of the ways that no design can prevent.
  bool is_unguarded_ = false;
  bool is_restored_ = false;
  bool is_outdated_ = false;
};

}  // namespace quorate::sim::incidents
