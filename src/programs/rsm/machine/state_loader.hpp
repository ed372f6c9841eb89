#pragma once

// StateLoader holds the state machine that is in use, and replaces it when a snapshot has been loaded. The first load
// of a start is handed out as a task, because there is nothing else to run. Later ones run in the background, so that
// local reads go on with the former state. One load runs at a time, and only the newest snapshot waits behind it.

#include <memory>
#include <optional>
#include <utility>

#include "programs/rsm/machine/load_job.hpp"
#include "support/base/generic/immovable.hpp"

namespace quorate::rsm {

class StateLoader : private Immovable {
 public:
  // `first` loads the snapshot of this index. If it is null, the empty state is made at once, which may throw.
  StateLoader(MachineHost& host, std::shared_ptr<LoadJob> first, Index index);
  ~StateLoader() { abandon(); }

  // Null until the first load has ended.
  [[nodiscard]] const std::shared_ptr<Instance>& instance() const { return instance_; }
  // Returns true while instance() is older than the node's newest snapshot.
  [[nodiscard]] bool is_loading() const { return running_.job != nullptr; }
  // Returns the first job once, and otherwise null.
  [[nodiscard]] std::shared_ptr<LoadJob> take_first() { return std::exchange(first_, nullptr); }
  void add(std::shared_ptr<LoadJob> job, Index index);
  // If a load has ended, puts its state into use and returns its index, or returns why it has failed.
  [[nodiscard]] std::optional<quorate::Result<Index>> finish();
  // No load ends after this.
  void abandon() const;

 private:
  struct Load {
    std::shared_ptr<LoadJob> job{};
    Index index{};
  };

  void start_waiting();

  MachineHost& host_;
  std::shared_ptr<Instance> instance_;
  std::shared_ptr<LoadJob> first_;
  Load running_;
  Load waiting_;
};

}  // namespace quorate::rsm
