#pragma once

// The bytes that the library adds to a user's commands and records, in the log and in snapshots
// (docs/internals/formats/library.md), and the conversion of a state to records.

#include <atomic>
#include <cstdint>
#include <functional>
#include <quorate/rsm/state_machine.hpp>
#include <string>
#include <utility>

#include "programs/rsm/machine/machine_host.hpp"
#include "replicated_log/formats/entry/content_format.hpp"
#include "support/base/result.hpp"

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

// The first way in which the user's code has broken the rules.
struct Mistake {
  void note(std::string what) {
    if (text.empty()) {
      text = std::move(what);
    }
  }
  std::string text;
};

struct SavedState {
  std::uint64_t bytes = 0;  // The total size of the items.
  formats::AttachedFiles attached = {};
};

// Calls `save` to write the items of a snapshot. Fails if it throws, or breaks a rule of RecordWriter.
quorate::Result<SavedState> save_state(const MachineHost& host, const std::function<void(RecordWriter&)>& save,
                                       WallTime time, const formats::ItemWriter& write,
                                       const std::atomic<bool>* is_abandoned = nullptr);

}  // namespace quorate::rsm
