#pragma once

// LogChecker holds the members and the clients of one simulated run against the committed log. That log is the order of
// all writes, so no search for a linearization is needed.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "rsm/simulation/replay.hpp"

namespace quorate::rsm {

class LogChecker {
 public:
  explicit LogChecker(const Subject& subject);

  // A member has applied this entry. `command` and `reply` are null unless the user's machine has run.
  void applied(NodeId member, Index index, const Command* command, const std::string* reply,
               const StateMachine& machine);
  // A member has loaded a snapshot that ends at `index`.
  void loaded(NodeId member, Index index, const StateMachine& machine);

  // The newest entry that any member has applied. A call that begins now comes after it.
  [[nodiscard]] Index newest() const { return newest_; }
  // `floor` is newest() when the call began.
  void submitted(const std::string& bytes) { ++unapplied_[bytes]; }
  void refused(const std::string& bytes);
  void answered(const std::string& bytes, const std::string& reply, Index floor);
  void read(NodeId member, Index applied, Index floor);

  // Applies the log again, to notice a state machine that has come to another result meanwhile.
  void repeat();

  [[nodiscard]] const std::optional<std::string>& failure() const { return failure_; }
  // The failure, with the fewest commands that show it without a cluster, if there are such.
  [[nodiscard]] std::string explain() const;
  [[nodiscard]] std::uint64_t commands() const { return log_.size(); }
  [[nodiscard]] std::uint64_t loads() const { return loads_; }

 private:
  // What the reference has done with the command at the same position of the log.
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
  std::map<std::string, std::int64_t> unapplied_;  // By command: how often it may still be applied.
  std::uint64_t loads_ = 0;
  std::optional<std::string> failure_;
};

}  // namespace quorate::rsm
