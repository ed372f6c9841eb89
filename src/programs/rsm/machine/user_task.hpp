#pragma once

// A UserTask is one piece of work for the user's code, with its arguments and its results. It refers to nothing that
// the node owns, so the node may take any number of turns while the task runs.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "programs/rsm/machine/load_job.hpp"
#include "programs/rsm/machine/save_job.hpp"
#include "replicated_log/node/state/applied_state.hpp"

namespace quorate::rsm {

// Returns whether the entry is a command that goes to the user's apply().
[[nodiscard]] inline bool is_for_machine(const node::Committed& committed) {
  return committed.entry->kind == raft::EntryKind::command && !committed.is_void &&
         committed.command.kind == formats::opaque_kind;
}

struct UserTask {
  // Applies the next entries. They end at the latest where the members compare their digests.
  struct Apply {
    const MachineHost* host = nullptr;
    std::vector<raft::Entries> rows{};
    // A copy of the node's state that advances with the state machine, to tell which commands are void.
    std::shared_ptr<node::AppliedState> position{};
    std::size_t done = 0;                // The number of entries that have been applied.
    std::vector<std::string> replies{};  // Of the commands among them.
    std::uint64_t digest = 0;
  };
  struct Save {
    std::shared_ptr<SaveJob> job;
  };
  struct Load {
    std::shared_ptr<LoadJob> job;
  };
  struct Reply {
    Callback<std::string> done;
    Result<std::string> result{};
    bool is_blocking = false;  // `done` only wakes a waiting thread, and has none of the user's code.
  };
  struct Read {
    Callback<const StateMachine*> done;
    std::optional<Error> refusal{};
  };
  using Work = std::variant<Apply, Save, Load, Reply, Read>;
  // Called after each entry, also if it has failed, and returns whether to apply the next one. `command` and `reply`
  // are null if the entry was not for the state machine.
  using AfterEntry = std::function<bool(Index index, const Command* command, const std::string* reply)>;

  // Also releases the callback and the state machine, because their destructors are the user's code too.
  void run(const AfterEntry& after_entry = nullptr);
  // Names the user's code in messages.
  [[nodiscard]] const char* name() const;

  Work work;
  std::shared_ptr<Instance> instance{};
  std::optional<std::string> failure{};  // What was thrown, if the member cannot go on after it.
};

}  // namespace quorate::rsm
