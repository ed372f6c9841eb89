#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/journal/history_checker.hpp"

namespace quorate::sim {

// The coverage goals that a campaign must reach (I-505).
enum class HistoryGoal : std::uint8_t {
  from_files,
  in_gap,
  withheld,
  disk_fault,
  batch,
  feed_gap,
  past_read,
  undone,
  counter_raised,
  erased,
  unrecorded,
  in_parts,
};
inline constexpr std::array history_goal_names{"pages read from journal files",
                                               "pages that start in a gap",
                                               "pages with something withheld",
                                               "faults of a journal's disk",
                                               "batches of a feed",
                                               "feeds that ended at a gap",
                                               "subtrees read as they were",
                                               "subtrees taken back",
                                               "counters raised by an undo",
                                               "erasures of a journal",
                                               "restarts after the history was off",
                                               "entries stored in parts"};

// The login of an unprivileged user. Some of the random ACLs grant access to this user only.
inline constexpr std::string_view tenant_secret = "tenant:password";

enum class SubtreeGoal : std::uint8_t {
  copied,
  moved_at_once,
  moved_in_steps,
  move_stopped,
  imported,
  granted,
  deleted,
  acl_changed,
  undone,
  unconfirmed,
};
inline constexpr std::array subtree_goal_names{"subtrees copied",
                                               "subtrees moved in one transaction",
                                               "subtrees moved in several",
                                               "moves stopped by another writer",
                                               "subtrees imported",
                                               "operations with a temporary ACL entry",
                                               "subtrees deleted",
                                               "recursive changes of an ACL",
                                               "undos beside another writer",
                                               "subtree operations that lost a reply"};

// The state shared by the client that runs subtree operations and the client that makes conflicting writes.
struct SubtreeStage {
  std::vector<std::string> busy{};  // The paths that the running operation works on.
  std::array<std::uint64_t, subtree_goal_names.size()> goals{};

  void count(SubtreeGoal goal) { ++goals.at(std::to_underlying(goal)); }
};

// The state that the servers and the clients of a run share.
struct HistoryStage {
  Surroundings around;
  HistoryChecker& checker;
  bool is_over = false;  // The run is ending, so clients start no new work and journals get no more disk faults.
  std::uint64_t answered = 0;
  std::uint64_t unanswered = 0;
  std::array<std::uint64_t, history_goal_names.size()> goals{};
  SubtreeStage subtrees{};

  void count(HistoryGoal goal) { ++goals.at(std::to_underlying(goal)); }
};

}  // namespace quorate::sim
