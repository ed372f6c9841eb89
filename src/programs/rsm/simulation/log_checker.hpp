#pragma once

// LogChecker checks the members and the clients of one simulated run against the committed log. That log is the order
// of all writes, so no search for a linearization is needed.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "programs/rsm/simulation/replay.hpp"
#include "support/base/ids.hpp"

namespace quorate::rsm {

class LogChecker {
 public:
  explicit LogChecker(const Subject& subject);

  // Call it when a member has applied an entry. `command` and `reply` are null if the entry did not go to the user's
  // state machine.
  void applied(NodeId member, Index index, const Command* command, const std::string* reply,
               const StateMachine& machine);
  // A member has loaded a snapshot that ends at `index`.
  void loaded(NodeId member, Index index, const StateMachine& machine);

  // The newest entry that any member has applied. A call that begins now must be ordered after that entry.
  [[nodiscard]] Index newest() const { return newest_; }
  // These report the clients' calls and their outcomes. `floor` is the value of newest() when the call began.
  void submitted(const std::string& bytes) { ++unapplied_[bytes]; }
  void refused(const std::string& bytes);
  void answered(const std::string& bytes, const std::string& reply, Index floor);
  void read(NodeId member, Index applied, Index floor);

  // Applies the log again, to detect a state machine whose results change as real time passes.
  void repeat();

  [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
  // Describes the failure. If it can be reproduced without a cluster, a shrunk list of commands for that is included.
  [[nodiscard]] std::string explain() const;
  [[nodiscard]] std::uint64_t commands() const { return log_.size(); }
  [[nodiscard]] std::uint64_t loads() const { return loads_; }

 private:
  // The reference state machine's result for one command. `outcomes_` is parallel to `log_`.
  struct Outcome {
    std::string reply;
    std::uint64_t state = 0;  // Appearance::hash().
    bool is_answered = false;
  };

  void commit(const Command& command);
  [[nodiscard]] std::size_t commands_through(Index index) const;
  void compare(const std::string& who, std::size_t commands, const StateMachine& machine);
  void fail(std::string what);

  const Subject& subject_;
  Replay reference_;
  std::uint64_t empty_state_ = 0;
  std::vector<LoggedCommand> log_;
  std::vector<Outcome> outcomes_;
  Index newest_{};
  std::map<std::string, std::int64_t> unapplied_;  // How many more times each command may be applied.
  std::uint64_t loads_ = 0;
  std::optional<std::string> failure_;
};

}  // namespace quorate::rsm
