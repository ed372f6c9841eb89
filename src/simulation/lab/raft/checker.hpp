#pragma once

// Raft's safety properties (figure 3 of the paper), checked from outside: on the servers' logs, on the messages that
// they send, on their disks after a crash, and on the answers that clients get.

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replicated_log/raft/core.hpp"
#include "simulation/lab/consensus/reply_checker.hpp"
#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::raft_lab {

class Checker {
 public:
  static constexpr std::string_view nothing_written = "nothing is written yet";

  // Set `commits_outside_core` for the wrong variant that keeps its own commit index. Its mistake does not corrupt the
  // cores, so they can keep running.
  Checker(World& world, bool commits_outside_core)
      : world_(world),
        commits_outside_core_(commits_outside_core),
        replies_(world, ReplyChecker::Reads::linearizable, std::string(nothing_written)) {}

  [[nodiscard]] ReplyChecker& replies() { return replies_; }

  // Call this after each step of a running server. `commit` is the index up to which it treats its log as committed.
  void observe(Id id, const raft::Core& core, Index commit);
  // Call this after a crash. `recovered` is the core with which the server would restart.
  void observe_crash(Id id, const raft::Core& recovered);
  void observe_message(Id from, Id to, const raft::Message& message);
  // Checks a read that began at the commit index `needed`, and was answered from the state at `applied`.
  void observe_read(Id id, Index needed, Index applied);

  // Returns the highest index that any server has committed.
  [[nodiscard]] Index committed() const { return Index{committed_.size()}; }
  // Returns whether the servers' states contradict each other. The production core aborts when it notices that, so the
  // servers must get no more messages. A double vote alone does not count as a contradiction.
  [[nodiscard]] bool is_broken() const { return is_broken_; }

 private:
  struct Committed {
    Term term{};
    Term committed_in{};
    std::string command;
  };
  struct Seen {
    raft::LogId last;  // The last entry of the server's log at the previous check.
    Index commit{};
    Term led{};
    raft::LogId acknowledged;  // The term of its latest acknowledgement, and the highest index in that term.
  };

  void check_log(Id id, const raft::Log& log);
  void check_leader(Id id, const raft::Core& core);
  void check_commit(Id id, const raft::Core& core, Index commit);
  void violate(std::string_view invariant, std::string details, bool is_in_cores = true);

  World& world_;
  bool commits_outside_core_;
  ReplyChecker replies_;
  bool is_broken_ = false;
  std::map<Id, Seen> seen_;
  std::map<Term, Id> leaders_;
  std::map<std::pair<Id, Term>, Id> votes_;
  std::map<raft::LogId, std::pair<Term, std::string>> entries_;  // The term of the entry before, and the command.
  std::vector<Committed> committed_;
};

}  // namespace quorate::lab::raft_lab
