#include "programs/rsm/machine/user_task.hpp"

#include <fmt/format.h>
#include <utility>

#include "replicated_log/node/state/state_digests.hpp"

namespace quorate::rsm {

namespace {

// Returns what was thrown, if anything.
std::optional<std::string> apply_rows(UserTask::Apply& task, StateMachine& machine,
                                      const UserTask::AfterEntry& after_entry) {
  std::optional<std::string> thrown;
  for (const raft::Entries& row : task.rows) {
    for (const raft::Entry& entry : row) {
      node::Committed committed;
      task.position->advance(entry, committed);
      const std::chrono::milliseconds time(raw(task.host->time_of_command(entry.time)));
      const Command command{.bytes = committed.body, .index = raw(entry.index), .time = decltype(Command::time)(time)};
      std::string* const reply = is_for_machine(committed) ? &task.replies.emplace_back() : nullptr;
      const char* running = "apply()";
      try {
        if (reply != nullptr) {
          *reply = machine.apply(command);
        }
        running = "digest()";
        task.digest = node::StateDigests::is_due(entry.index) ? machine.digest() : 0;
        ++task.done;
      } catch (...) {
        thrown = fmt::format("{} threw at index {}: {}", running, command.index, describe_exception());
      }
      if ((after_entry && !after_entry(entry.index, reply != nullptr ? &command : nullptr, reply)) || thrown) {
        return thrown;
      }
    }
  }
  return std::nullopt;
}

}  // namespace

void UserTask::run(const AfterEntry& after_entry) {
  try {
    if (Apply* const apply = std::get_if<Apply>(&work)) {
      failure = apply_rows(*apply, *instance->machine, after_entry);
    } else if (Reply* const reply = std::get_if<Reply>(&work)) {
      std::exchange(reply->done, nullptr)(std::move(reply->result));
    } else if (Read* const read = std::get_if<Read>(&work)) {
      std::exchange(read->done, nullptr)(read->refusal ? std::unexpected(std::move(*read->refusal))
                                                       : Result<const StateMachine*>(instance->machine.get()));
    } else if (const Load* const load = std::get_if<Load>(&work)) {
      load->job->run();
    } else {
      std::get<Save>(work).job->begin();
    }
  } catch (...) {
    failure = fmt::format("{} threw: {}", name(), describe_exception());
  }
  instance.reset();
}

const char* UserTask::name() const {
  if (std::holds_alternative<Apply>(work)) {
    return "apply() or digest()";
  }
  if (std::holds_alternative<Save>(work)) {
    return "freeze() or save()";
  }
  if (std::holds_alternative<Load>(work)) {
    return "load()";
  }
  return std::holds_alternative<Read>(work) ? "a reader" : "a callback";
}

}  // namespace quorate::rsm
