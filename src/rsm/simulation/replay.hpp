#pragma once

// Replay applies a log to three objects of a user's state machine, and says how they differ. Two differ only in their
// clocks, which a deterministic apply() does not read. The third is saved and loaded before each command. A frozen view
// of the first is saved only after that command.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <quorate/rsm/simulate.hpp>
#include <span>
#include <string>
#include <vector>

#include "rsm/machine/stored_form.hpp"

namespace quorate::rsm {

// A command that owns its bytes.
struct LoggedCommand {
  std::string bytes;
  std::uint64_t index = 0;
  decltype(Command::time) time{};

  [[nodiscard]] Command view() const { return {.bytes = bytes, .index = index, .time = time}; }
};

// All that can be seen of a state.
struct Appearance {
  std::vector<std::string> records;  // None for a state on disk.
  std::string observed;
  std::uint64_t digest = 0;

  // It passes on the exceptions of the user's code.
  [[nodiscard]] static Appearance of(const StateMachine& machine, const Subject& subject);
  [[nodiscard]] std::uint64_t hash() const;
  // The first thing that differs, as the end of a sentence about this state. Empty: nothing does.
  [[nodiscard]] std::string difference_from(const Appearance& expected) const;
};

// Bytes of the user's in quotes, printable and shortened.
[[nodiscard]] std::string quote(std::string_view bytes);

class Replay {
 public:
  explicit Replay(const Subject& subject)
      : subject_(subject), host_(subject.maker, std::filesystem::temp_directory_path()) {}

  // Checks the empty state. It and apply() return what is wrong, if anything.
  [[nodiscard]] std::optional<std::string> begin();
  [[nodiscard]] std::optional<std::string> apply(const Command& command);
  // Those of the object that is never reloaded.
  [[nodiscard]] const std::string& reply() const { return reply_; }
  [[nodiscard]] const Appearance& appearance() const { return appearance_; }

  // Applies `log` from the empty state, up to the first failure.
  [[nodiscard]] std::optional<std::string> run(std::span<const LoggedCommand> log);

 private:
  [[nodiscard]] std::optional<std::string> step(const Command& command);
  [[nodiscard]] std::optional<std::string> check_state();
  [[nodiscard]] std::optional<std::string> check_attachments() const;
  [[nodiscard]] std::optional<std::string> check_view();
  // Loads `reloaded_` with what `save` writes.
  [[nodiscard]] std::optional<std::string> reload(const std::function<void(RecordWriter&)>& save);

  const Subject& subject_;
  MachineHost host_;
  std::shared_ptr<Instance> reference_;
  std::shared_ptr<Instance> twin_;
  std::unique_ptr<LoadedState> reloaded_;
  std::string reply_;
  Appearance appearance_;
  std::uint64_t commands_ = 0;
  std::unique_ptr<FrozenState> view_;
  Appearance frozen_as_;
  formats::AttachedFiles attached_;  // Of the last save, and the checksums that they had then.
  std::vector<std::uint64_t> checksums_;
};

// Leaves out as many commands of a log that fails a Replay as it can, so that the rest still fails.
[[nodiscard]] std::vector<LoggedCommand> shrink_log(const Subject& subject, std::vector<LoggedCommand> log);

}  // namespace quorate::rsm
