#pragma once

// Pump collects the Raft core's effects and releases them in a safe order: persist, send, apply (R-003; design chapter
// 8). It sits between the core and the code that does disk and network I/O, in the server and in the simulator.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <vector>

#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/node/common/node_types.hpp"
#include "replicated_log/raft/common/types.hpp"
#include "replicated_log/raft/core.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// One batch of effects, to be carried out in the order of its fields. The hard state and the entries go to storage in
// one write. Once that is on disk, the host calls persisted(token).
struct Output {
  std::optional<raft::HardState> hard_state;
  raft::Entries append;
  std::optional<raft::PersistToken> token;
  Index commit_hint{};
  raft::LogId configuration{};               // The log's newest configuration entry.
  std::vector<formats::PeerEnvelope> send;   // Messages that may be sent at once.
  std::vector<std::uint64_t> reads;          // Reads that may now be served from the applied state.
  std::vector<std::uint64_t> refused_reads;  // Reads whose barrier must be requested again.
  std::vector<raft::LogRead> log_reads;
  std::vector<raft::SnapshotRead> snapshot_reads;
  std::vector<raft::SnapshotWrite> snapshot_writes;
  std::optional<raft::SnapshotId> snapshot_install;
  std::optional<raft::Role> role;  // The current role, if it has changed.
  std::optional<raft::ChangeOutcome> change;
  // If set, this server no longer acknowledges or applies anything, and must stop.
  std::optional<Divergence> divergence;
  bool can_apply = false;  // There are committed entries that are not applied yet.

  void clear();
  void swap(Output& other) noexcept;  // Swaps the buffers too, without moving their elements.
};

class Pump {
 public:
  // `core` must outlive this object.
  explicit Pump(raft::Core& core) : core_(core) {}

  // Whether take() or committed() would return anything.
  [[nodiscard]] bool has_output() const { return has_batch_ || has_committed() || core_.has_output(); }
  // Whether take() would return anything besides Output::can_apply.
  [[nodiscard]] bool has_batch();
  // Replaces the contents of `into` with all of the core's pending output.
  void take(Output& into);
  // The write with this token, and every earlier one, is durable. The messages that waited for these writes go out with
  // the next batch.
  void persisted(raft::PersistToken token);

  // Returns the next entries that are committed and may be applied here. Call applied() to
  // consume them. The result is one contiguous batch, so more entries may follow once it is consumed.
  [[nodiscard]] std::span<const raft::Entry> committed();
  void applied(std::size_t entries);
  // A snapshot has replaced the log and the state. Drops the entries that still waited to be written or
  // applied.
  void snapshot_installed(const raft::SnapshotId& id, raft::Configuration configuration, WallTime time);
  [[nodiscard]] bool has_committed() const { return !committed_.empty(); }

 private:
  // Messages that may be sent only once the disk write `token` is durable.
  struct Promise {
    raft::PersistToken token;
    std::vector<raft::Envelope> messages;
  };

  void pull(Output& batch);
  static void merge_append(raft::Entries& batch, raft::Entries newer);

  raft::Core& core_;
  raft::Output from_core_;  // Kept to reuse its buffers.
  Output batch_;
  bool has_batch_ = false;  // `batch_` is not empty.
  std::deque<Promise> promises_;
  std::deque<raft::Entries> committed_;  // The unapplied entries, in the non-empty batches that the core returned.
};

}  // namespace quorate::node
