#pragma once

// The bytes that the library adds to a user's commands and records, in the log and in snapshots
// (docs/internals/formats/library.md), and the conversion of a state to and from records.

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <quorate/rsm/state_machine.hpp>
#include <string>

#include "base/result.hpp"
#include "formats/entry/content_format.hpp"
#include "node/application.hpp"
#include "rsm/machine/machine_host.hpp"

namespace quorate::rsm {

extern const formats::ContentFormat content_format;

// The kind of a membership change, whose body is the new server lines. A user's command has formats::opaque_kind.
inline constexpr std::uint8_t set_members_kind = 14;
// The payload of the no-op that starts a term, and the extensions of a snapshot's header. The Quorate server knows
// neither value, so it refuses a library's data as a newer version instead of treating it as damaged.
inline constexpr std::string_view term_start_payload = "\xF1";
inline constexpr std::string_view header_extensions = "\x64\x01\x01";

// Returns the message of the exception that is currently being handled.
[[nodiscard]] std::string describe_exception();

struct SavedState {
  std::uint64_t bytes = 0;  // The total size of the items.
  formats::AttachedFiles attached = {};
};

// Calls `save` to write the items of a snapshot. Fails if it throws, or breaks a rule of RecordWriter.
quorate::Result<SavedState> save_state(const MachineHost& host, const std::function<void(RecordWriter&)>& save,
                                       WallTime time, const formats::ItemWriter& write,
                                       const std::atomic<bool>* is_abandoned = nullptr);

// Holds a state machine that is loaded from a snapshot. It is empty until its sink has received the whole snapshot.
class LoadedState final : public node::DetachedState {
 public:
  using OnRefusal = std::function<void(const std::string& why)>;

  // If the user's load() fails, the sink returns `unsupported` and calls `on_refusal` on the loading thread. That is
  // not treated as damage, because the checksums were correct and no repair would help.
  explicit LoadedState(MachineHost& host, OnRefusal on_refusal = nullptr)
      : host_(host), on_refusal_(std::move(on_refusal)) {}

  [[nodiscard]] formats::SnapshotSink sink() override;

  // These create an empty state if none was loaded, and pass on any exception from creating it.
  [[nodiscard]] const std::shared_ptr<Instance>& instance();
  [[nodiscard]] StateMachine& machine() { return *instance()->machine; }
  void swap(LoadedState& other) noexcept;

  WallTime time{};          // The time of the last applied entry.
  std::uint64_t bytes = 0;  // The size of the latest snapshot.

 private:
  quorate::Result<void> load(const formats::SnapshotContents& contents);

  MachineHost& host_;
  OnRefusal on_refusal_;
  std::shared_ptr<Instance> instance_;
};

}  // namespace quorate::rsm
