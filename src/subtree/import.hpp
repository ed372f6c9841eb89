#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "subtree/acl_trials.hpp"
#include "subtree/destination.hpp"
#include "subtree/step_writer.hpp"

namespace quorate::subtree {

struct ImportOptions {
  DestinationOptions destination{};
  bool with_counters = true;
  bool is_dry_run = false;  // It does not raise the feature level, and assumes that it could.
  // Versions, times, the order of czxids and all counters are kept, or nothing is written (U-306). It needs
  // Existing::only_root and with_counters, and is no dry run.
  bool keeps_stats = false;
};

// Writes znodes into the tree, for a load, a copy or a move (U-301). It checks all that it can before its first write.
// Wherever it stops, their data is only in znodes that have their ACL, or that ACL and the grant.
class Import : Machine<void> {
 public:
  // `znodes` is as for Destination, and has no ephemeral znode.
  Import(Context& context, history::Subtree znodes, ImportOptions options);

  // It follows Context::prepare(), and changes no znode. Errors: those of Destination, AclTrials and
  // StepWriter::pack().
  void prepare(zk::Callback<void> done);
  // After a failure it takes back the grants. It also deletes the znodes that it created with one, and those below
  // them, because the same user could not complete them in a second attempt. Errors: those of StepWriter::write().
  void write(zk::Callback<void> done);
  // Tells the host what the written znodes lack. write() calls it.
  void warn_of_losses();

  // These are valid after prepare().

  struct Counts {
    std::size_t created = 0;  // Without missing parents.
    std::size_t updated = 0;
    std::size_t unchanged = 0;
  };
  [[nodiscard]] Counts counts() const;
  [[nodiscard]] const Destination& destination() const { return destination_; }
  [[nodiscard]] const StepWriter& writer() const { return *writer_; }
  [[nodiscard]] bool has_written() const { return writer_ && !writer_->begun().empty(); }
  [[nodiscard]] bool keeps_counters() const { return low_counters_ == 0; }

 private:
  [[nodiscard]] std::string trial_place();
  [[nodiscard]] bool gets_own_acl(std::size_t position) const;
  void adjust_stats();
  void begin_trials();
  void try_ttls();
  void try_acls();
  void ask_for_counters();
  void try_counters();
  void drop_counter(PlannedZnode& znode);
  void choose_grant();
  void pack(PackOptions options, client::Task next);
  void delete_granted_subtrees(zk::Error failure);
  void take_back_grants(zk::Error failure);

  const bool overwrites_;
  const bool with_counters_;
  const bool is_dry_run_;
  const bool keeps_stats_;
  Destination destination_;
  std::optional<AclTrials> trials_;
  bool can_try_ = true;  // False: the session may create nothing, and need not.
  std::optional<StepWriter> writer_;
  std::vector<PlannedZnode*> raised_;         // Existing znodes that keep their ACL, and whose counter is too low.
  std::vector<const PlannedZnode*> cleaned_;  // Of the clean-up that is under way.
  std::size_t low_counters_ = 0;
  std::string first_low_counter_;  // A sentence about it.
  std::size_t lost_ttls_ = 0;
};

}  // namespace quorate::subtree
