#pragma once

// The operator of an incident knows only the diagnosis. It does what the step says, answers questions about mounts and
// lost machines truthfully, and asks again. In some runs it is interrupted, repeats a command, or sees a lost member
// return.

#include <map>
#include <string>

#include "simulation/sim/incidents/oracle.hpp"
#include "zookeeper/recovery/diagnosis/advice.hpp"

namespace quorate::sim::incidents {

class ObedientOperator {
 public:
  ObedientOperator(Site& site, Oracle& oracle) : site_(site), oracle_(oracle), mishaps_left_(site.prng.below(3)) {}

  // Follows the steps until there is none. It reports a violation if that takes too many.
  void work();
  // Names the backup to the doctor from now on. Otherwise the operator does that only when a step asks for it.
  void name_backup();
  // Lets the operator keep any side of a fork. Otherwise it keeps the one that the doctor offers first.
  void choose_freely() { chooses_freely_ = true; }
  // How often each kind of step was taken.
  [[nodiscard]] const std::map<std::string, std::uint64_t>& steps() const { return steps_; }

 private:
  [[nodiscard]] host::ServerReports gather_reports();
  void follow(const recovery::Step& step, const recovery::Advice& advice, const host::ServerReports& reports);
  // Returns whether the advice has sent the operator to another host for the changes of rules there.
  bool fetch_rules(const recovery::Advice& advice);
  void check_mounts(const recovery::Step& step);
  void choose(const recovery::Step& step);
  void swap_back(const recovery::Step& step, const host::ServerReports& reports);
  void replace_data(const recovery::Step& step, const host::ServerReports& reports);
  Result<void> write_source(const recovery::Step& step, const host::ServerReports& reports);
  // Runs a command. Returns false if it was interrupted and not repeated, so that the operator asks the doctor again.
  bool run_command(Machine& machine, const std::function<Result<void>()>& command);
  [[nodiscard]] bool has_mishap();

  Site& site_;
  Oracle& oracle_;
  recovery::Statements said_;
  std::vector<formats::RuleStep> backup_rules_;
  std::string loss_;             // What the doctor says that the present step loses.
  std::vector<NodeId> visited_;  // The machines whose reports the operator passes on.
  std::uint64_t mishaps_left_;
  bool chooses_freely_ = false;
  std::map<std::string, std::uint64_t> steps_;
};

}  // namespace quorate::sim::incidents
