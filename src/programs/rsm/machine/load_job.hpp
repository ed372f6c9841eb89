#pragma once

// LoadJob loads one verified snapshot into a new state machine. It holds the snapshot's file open and has its own links
// to the attachments, so it may run on any thread, and long after the node has installed that snapshot.

#include <atomic>
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "programs/rsm/machine/stored_form.hpp"
#include "replicated_log/node/application.hpp"

namespace quorate::rsm {

// Begins the message of a load that has failed because of the disk, and not because of the user's code.
inline constexpr std::string_view unreadable_snapshot = "a snapshot that had passed its checksums cannot be read: ";

class LoadJob {
 public:
  LoadJob(const MachineHost& host, formats::SnapshotContents contents, std::unique_ptr<Folder> attachments)
      : host_(host), contents_(std::move(contents)), attachments_(std::move(attachments)) {}

  // Calls the user's factory and load(), and passes on no exception.
  void run();
  [[nodiscard]] bool has_ended() const { return has_ended_; }
  // Ends the records early. The outcome must not be used then, because it may hold only a part of the state.
  void abandon() { is_abandoned_ = true; }
  [[nodiscard]] bool is_abandoned() const { return is_abandoned_ || host_.is_closing(); }
  // Call this once, after the end. No error has a code of damage, so nothing is repaired or set aside because of it.
  [[nodiscard]] quorate::Result<std::shared_ptr<Instance>> take_outcome() { return std::move(outcome_); }

 private:
  quorate::Result<std::shared_ptr<Instance>> load();

  const MachineHost& host_;
  formats::SnapshotContents contents_;
  std::unique_ptr<Folder> attachments_;
  quorate::Result<std::shared_ptr<Instance>> outcome_;
  std::atomic<bool> is_abandoned_ = false;
  std::atomic<bool> has_ended_ = false;
};

// StoredState takes a snapshot from the storage, and makes the job that loads it. It calls none of the user's code.
class StoredState final : public node::DetachedState {
 public:
  explicit StoredState(MachineHost& host) : host_(host) {}

  [[nodiscard]] formats::SnapshotSink sink() override;

  std::shared_ptr<LoadJob> job;  // Null until the sink has received a whole snapshot.
  WallTime time{};               // The time of the snapshot's last entry.
  std::uint64_t bytes = 0;       // The total size of its items.

 private:
  quorate::Result<std::uint64_t> take_block(ByteView block);
  quorate::Result<void> make_job(const formats::SnapshotContents& contents);

  MachineHost& host_;
};

}  // namespace quorate::rsm
