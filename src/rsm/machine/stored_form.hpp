#pragma once

// The bytes that the library adds to a user's commands and records, in the log and in snapshots
// (docs/internals/formats/library.md), and the conversion of a state to and from records.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <quorate/rsm/state_machine.hpp>
#include <string>

#include "base/result.hpp"
#include "formats/entry/content_format.hpp"
#include "node/application.hpp"

namespace quorate::rsm {

extern const formats::ContentFormat content_format;

// The body is the server lines of the new members. A user's command has formats::opaque_kind.
inline constexpr std::uint8_t set_members_kind = 14;
// The payload of the no-op that starts a term, and the extensions of a snapshot's header. The server's formats have
// neither, so it refuses such data as that of a newer version and does not take it for damage.
inline constexpr std::string_view term_start_payload = "\xF1";
inline constexpr std::string_view header_extensions = "\x64\x01\x01";

// What the exception says that is being handled.
[[nodiscard]] std::string describe_exception();

// Writes the items of a snapshot, and returns their bytes. Fails if save() throws or writes too long a record.
quorate::Result<std::uint64_t> save_state(const StateMachine& machine, WallTime time, const formats::ItemWriter& write);

// A state that is not in use. It is empty until its sink has taken a whole snapshot.
class LoadedState final : public node::DetachedState {
 public:
  using OnRefusal = std::function<void(const std::string& why)>;

  // `on_refusal` is called on the loading thread.
  explicit LoadedState(Factory make, OnRefusal on_refusal = nullptr)
      : make_(make), on_refusal_(std::move(on_refusal)) {}

  [[nodiscard]] formats::SnapshotSink sink() override;

  // Why the user's load() has failed, if it ever has. The storage takes that for damage, but the checksums have held,
  // so no repair would help.
  [[nodiscard]] const std::optional<quorate::Error>& refusal() const { return refusal_; }
  [[nodiscard]] StateMachine& machine();
  void swap(LoadedState& other) noexcept;

  WallTime time{};          // Of the last applied entry.
  std::uint64_t bytes = 0;  // Of the latest snapshot.

 private:
  quorate::Result<void> finish();

  Factory make_;
  OnRefusal on_refusal_;
  std::optional<quorate::Error> refusal_;
  std::unique_ptr<StateMachine> machine_;
  std::deque<std::string> blocks_;  // load() pulls its records, so they wait here until all have come.
};

}  // namespace quorate::rsm
