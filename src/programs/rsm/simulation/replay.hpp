#pragma once

// Replay applies a log to three instances of a user's state machine, and reports any difference between them. The first
// is the reference. The second sees skewed clocks, which a deterministic apply() does not read. The third is saved and
// loaded before each command. In addition, a view of the reference is frozen before each command and saved after it.

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <quorate/rsm/simulate.hpp>
#include <span>
#include <string>
#include <vector>

#include "programs/rsm/machine/load_job.hpp"

namespace quorate::rsm {

// A command that owns its bytes.
struct LoggedCommand {
  std::string bytes;
  std::uint64_t index = 0;
  decltype(Command::time) time{};

  [[nodiscard]] Command view() const { return {.bytes = bytes, .index = index, .time = time}; }
};

// Everything that can be observed of a state machine's state.
struct Appearance {
  std::vector<std::string> records;  // The output of save(). Empty if the state is kept on disk.
  std::string observed;
  std::uint64_t digest = 0;

  // Exceptions from the user's code propagate to the caller.
  [[nodiscard]] static Appearance of(const StateMachine& machine, const Subject& subject);
  [[nodiscard]] std::uint64_t hash() const;
  // Describes the first difference, such as "has the digest 1 instead of 2". Returns an empty string if there is none.
  [[nodiscard]] std::string difference_from(const Appearance& expected) const;
};

// Returns the bytes escaped, shortened and in quotes, for use in a message.
[[nodiscard]] std::string quote(std::string_view bytes);

class Replay {
 public:
  explicit Replay(const Subject& subject)
      : subject_(subject), host_(subject.maker, std::filesystem::temp_directory_path()) {}

  // begin() checks the empty state. Both functions return a description of the failure, if any.
  [[nodiscard]] std::optional<std::string> begin();
  [[nodiscard]] std::optional<std::string> apply(const Command& command);
  // The last reply and the current state of the reference instance.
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
  std::shared_ptr<Instance> reloaded_;
  std::string reply_;
  Appearance appearance_;
  std::uint64_t commands_ = 0;
  std::unique_ptr<FrozenState> view_;
  Appearance frozen_as_;
  // The files that the last save attached. `checksums_` has their checksums from then.
  formats::AttachedFiles attached_;
  std::vector<std::uint64_t> checksums_;
};

// Given a log that fails a Replay, removes as many commands as possible while the rest still fails.
[[nodiscard]] std::vector<LoggedCommand> shrink_log(const Subject& subject, std::vector<LoggedCommand> log);

}  // namespace quorate::rsm
