#include "programs/rsm/simulation/log_checker.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace quorate::rsm {

namespace {

constexpr std::size_t shown_commands_max = 50;

}  // namespace

LogChecker::LogChecker(const Subject& subject) : subject_(subject), reference_(subject), failure_(reference_.begin()) {
  empty_state_ = reference_.appearance().hash();
}

void LogChecker::fail(std::string what) {
  if (!failure_) {
    failure_ = std::move(what);
  }
}

void LogChecker::commit(const Command& command) {
  log_.push_back({.bytes = std::string(command.bytes), .index = command.index, .time = command.time});
  if (std::optional<std::string> wrong = reference_.apply(command)) {
    fail(std::move(*wrong));
  }
  outcomes_.push_back({.reply = reference_.reply(), .state = reference_.appearance().hash()});
  if (--unapplied_[log_.back().bytes] < 0) {
    fail(fmt::format("the command {} is applied more often than it was written", quote(command.bytes)));
  }
}

std::size_t LogChecker::commands_through(Index index) const {
  return static_cast<std::size_t>(std::ranges::upper_bound(log_, raw(index), {}, &LoggedCommand::index) - log_.begin());
}

void LogChecker::applied(NodeId member, Index index, const Command* command, const std::string* reply,
                         const StateMachine& machine) {
  const bool is_new = index > std::exchange(newest_, std::max(newest_, index));
  if (command == nullptr || failure_) {
    return;
  }
  if (is_new) {
    commit(*command);
  }
  const std::size_t count = commands_through(index);
  const std::string who =
      fmt::format("at the command {} (index {}), member {}", quote(command->bytes), raw(index), raw(member));
  if (count == 0 || log_[count - 1].index != raw(index)) {
    fail(who + " applies an entry that the others have skipped");
  } else if (*reply != outcomes_[count - 1].reply) {
    fail(fmt::format("{} replies {} instead of {}", who, quote(*reply), quote(outcomes_[count - 1].reply)));
  } else if (!failure_) {
    compare(who, count, machine);
  }
}

void LogChecker::loaded(NodeId member, Index index, const StateMachine& machine) {
  ++loads_;
  if (!failure_) {
    compare(fmt::format("after loading the snapshot of index {}, member {}", raw(index), raw(member)),
            commands_through(index), machine);
  }
}

// Only hashes of past states are kept, so on a mismatch the expected state is rebuilt to describe the difference.
void LogChecker::compare(const std::string& who, std::size_t commands, const StateMachine& machine) {
  try {
    const Appearance found = Appearance::of(machine, subject_);
    if (found.hash() == (commands == 0 ? empty_state_ : outcomes_[commands - 1].state)) {
      return;
    }
    Replay again(subject_);
    (void)again.run(std::span(log_).first(commands));
    const std::string difference = found.difference_from(again.appearance());
    fail(who + " " +
         (difference.empty() ? "saves other records than an object did that applied the same commands earlier. The "
                               "state machine depends on a clock or a static variable"
                             : difference));
  } catch (...) {
    fail(who + " threw: " + describe_exception());
  }
}

void LogChecker::refused(const std::string& bytes) {
  if (--unapplied_[bytes] < 0) {
    fail(fmt::format("the command {} was applied although it was refused", quote(bytes)));
  }
}

void LogChecker::answered(const std::string& bytes, const std::string& reply, Index floor) {
  for (std::size_t place = commands_through(floor); place < log_.size(); ++place) {
    if (log_[place].bytes == bytes && outcomes_[place].reply == reply && !outcomes_[place].is_answered) {
      outcomes_[place].is_answered = true;
      return;
    }
  }
  fail(fmt::format("the write {} got the reply {}, which no command in the log has", quote(bytes), quote(reply)));
}

void LogChecker::read(NodeId member, Index applied, Index floor) {
  if (applied < floor) {
    fail(fmt::format("a read at member {} sees index {}, although index {} was applied before it began", raw(member),
                     raw(applied), raw(floor)));
  }
}

void LogChecker::repeat() {
  Replay again(subject_);
  std::optional<std::string> wrong = again.begin();
  for (std::size_t place = 0; !wrong && place < log_.size(); ++place) {
    wrong = again.apply(log_[place].view());
    const Outcome& first = outcomes_[place];
    if (!wrong && (again.reply() != first.reply || again.appearance().hash() != first.state)) {
      wrong = fmt::format(
          "at the command {}, an object that applies the same log later {}. The state machine depends on a clock or a "
          "static variable; use Command::time",
          quote(log_[place].bytes),
          again.reply() == first.reply
              ? "saves other records"
              : fmt::format("replies {} instead of {}", quote(again.reply()), quote(first.reply)));
    }
  }
  if (!failure_) {
    failure_ = wrong;
  }
}

std::string LogChecker::explain() const {
  if (!Replay(subject_).run(log_)) {
    return failure_.value_or("");
  }
  const std::vector<LoggedCommand> few = shrink_log(subject_, log_);
  const std::optional<std::string> wrong = Replay(subject_).run(few);
  std::string text = wrong.value_or(failure_.value_or(""));
  if (wrong && !few.empty()) {
    text += ".\nThese commands show it, from the empty state:";
    for (const LoggedCommand& command : std::span(few).first(std::min(few.size(), shown_commands_max))) {
      text += "\n  " + quote(command.bytes);
    }
    text += few.size() > shown_commands_max ? fmt::format("\n  and {} more", few.size() - shown_commands_max) : "";
  }
  return text;
}

}  // namespace quorate::rsm
