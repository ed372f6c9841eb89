#pragma once

// AppliedState is the replicated state that is common to all applications: the last applied entry, the number of each
// server's last executed write, the configuration, the pending membership change and the feature level. It is stored in
// a snapshot's header.
//
// AppliedState decides which commands are executed and which are skipped, so that each write is executed exactly once
// and in order. The result depends only on the entries, so it is the same on every server and replay.

#include <cstdint>
#include <optional>
#include <string>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/formats/entry/content_format.hpp"
#include "replicated_log/node/state/streams.hpp"
#include "support/base/ensure.hpp"

namespace quorate::node {

// A committed entry on its way to the application. The views are valid as long as the entry.
struct Committed {
  const raft::Entry* entry = nullptr;
  formats::CommandHeader command;  // This field and those below are set only for a command entry.
  ByteView body;
  // The command must have no effect. It is a duplicate, follows a gap in its server's write numbers, or comes from a
  // former member or an earlier process.
  bool is_void = false;
  // This process submitted the command, and this is its first copy in the log. `is_void` may be set too.
  bool is_own = false;
};

class AppliedState {
 public:
  AppliedState(const formats::ContentFormat& format, const formats::SnapshotHeader& header) : format_(&format) {
    load(header);
  }

  // Advances to the entry that follows applied(), and fills `into`. The entry must have passed formats::check_entry().
  void advance(const raft::Entry& entry, Committed& into) {
    ensure(entry.index == next(applied_.index), "entries are applied in order, each once (R-312)");
    applied_ = raft::LogId{.term = entry.term, .index = entry.index};
    into.entry = &entry;
    if (entry.kind != raft::EntryKind::command) [[unlikely]] {
      advance_by_control_entry(entry);
      return;
    }
    into.is_void = !read_command(entry, into) ||
                   streams_.judge(into.command.stream, into.command.number) != StreamVerdict::execute;
    if (into.command.kind == formats::raise_level_kind && !into.is_void) [[unlikely]] {
      advance_by_control_entry(entry);
    }
  }
  // Replaces this state with the one in a snapshot's header.
  void load(const formats::SnapshotHeader& header);
  // Returns a snapshot header for this state, without the application's fields.
  [[nodiscard]] formats::SnapshotHeader snapshot_header() const;

  // An application whose clients may change the members calls these while it executes an entry. Each leader tries to
  // carry the pending change out; see ChangeDriver.
  void begin_change(std::string servers) { pending_change_ = {.asked = applied_.index, .servers = std::move(servers)}; }
  void end_change(bool is_done);
  struct EndedChange {
    formats::PendingChange change;
    bool is_done = false;
    Index ended_at{};
  };
  // Null unless the last applied entry has ended a change.
  [[nodiscard]] const EndedChange* ended_change() const { return ended_.ended_at == applied() ? &ended_ : nullptr; }
  [[nodiscard]] const std::optional<formats::PendingChange>& pending_change() const { return pending_change_; }

  [[nodiscard]] Index applied() const { return applied_.index; }
  [[nodiscard]] Term applied_term() const { return applied_.term; }
  [[nodiscard]] const StreamTable& streams() const { return streams_; }
  [[nodiscard]] const raft::Configuration& configuration() const { return configuration_; }
  // The entry that configuration() came from. Its index is 0 while the bootstrap configuration is in force.
  [[nodiscard]] raft::LogId configuration_entry() const { return configuration_entry_; }
  // The configuration that was in force before configuration().
  [[nodiscard]] const raft::Configuration& former_configuration() const { return former_; }
  // Returns the cluster's feature level, which never decreases.
  [[nodiscard]] std::uint32_t feature_level() const { return feature_level_; }
  [[nodiscard]] const formats::ContentFormat& format() const { return *format_; }

 private:
  // Fills in the header and the body, and returns whether the command comes from a member.
  bool read_command(const raft::Entry& entry, Committed& into) const {
    formats::Unpacker unpacker(entry.command.view());
    formats::read_command_header(unpacker, into.command);
    into.body = unpacker.read_raw(unpacker.remaining());
    // Before the first configuration entry, no server can have been removed.
    return raw(configuration_entry_.index) == 0 || is_of_member(configuration_, into.command.stream);
  }
  void advance_by_control_entry(const raft::Entry& entry);

  const formats::ContentFormat* format_;
  raft::LogId applied_;
  StreamTable streams_;
  raft::Configuration configuration_;
  raft::LogId configuration_entry_;
  std::optional<formats::PendingChange> pending_change_;
  std::uint32_t feature_level_ = 0;
  std::uint64_t cluster_high_ = 0;
  std::uint64_t cluster_low_ = 0;
  raft::Configuration former_;  // This and `ended_` are not replicated.
  EndedChange ended_;
};

}  // namespace quorate::node
