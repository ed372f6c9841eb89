#pragma once

// Raft's safety properties (figure 3 of the paper), checked from outside: on the servers' logs, on the messages that
// they send, on their disks after a crash, and on the answers that clients get.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lab/consensus/reply_checker.hpp"
#include "lab/framework/node.hpp"
#include "raft/core.hpp"

namespace quorate::lab::raft_lab {

class Checker {
 public:
  static constexpr std::string_view nothing_written = "nothing is written yet";

  // `commits_outside_core`: a wrong variant keeps a commit index of its own, so the cores never see its mistake.
  Checker(World& world, bool commits_outside_core)
      : world_(world),
        commits_outside_core_(commits_outside_core),
        replies_(world, ReplyChecker::Reads::linearizable, std::string(nothing_written)) {}

  [[nodiscard]] ReplyChecker& replies() { return replies_; }

  // After each step of a running server. `commit` is the index up to which it treats its log as committed.
  void observe(Id id, const raft::Core& core, Index commit);
  // With the core that a crashed server would restart with.
  void observe_crash(Id id, const raft::Core& recovered);
  void observe_message(Id from, Id to, const raft::Message& message);
  // A read that began when `needed` entries were committed is answered from the state at `applied`.
  void observe_read(Id id, Index needed, Index applied);

  // Entries whose writes were acknowledged to clients, or that any server has committed.
  [[nodiscard]] Index committed() const { return Index{committed_.size()}; }
  // The servers' states contradict each other. The production core stops its process when it notices that, so the
  // servers must take no more messages. A second vote is no contradiction yet.
  [[nodiscard]] bool is_broken() const { return is_broken_; }

 private:
  struct Committed {
    Term term{};
    Term committed_in{};
    std::string command;
  };
  struct Seen {
    raft::LogId last;  // Of its log, when it was last checked.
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
