#pragma once

// OwnStream holds the writes of this server's clients, which each process numbers consecutively. They are kept
// until they are applied here, because they may have to be resent to the next leader (design chapter 6).

#include <compare>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <vector>

#include "replicated_log/formats/entry/command_header.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ring.hpp"

namespace quorate::node {

// The limit on the bytes that a server has forwarded to the leader and not yet applied. A single larger command may
// exceed it.
inline constexpr std::size_t stream_window_bytes = 8U << 20;

// The connection that waits for a write, identified by the application's own thread and connection numbers. A command
// that the server issues by itself has `thread == nobody`, or `any_term` if it stays valid under another leader.
struct Caller {
  static constexpr std::uint32_t nobody = UINT32_MAX;
  static constexpr std::uint32_t any_term = nobody - 1;
  std::uint32_t thread = nobody;
  std::uint64_t connection = 0;
  friend auto operator<=>(const Caller&, const Caller&) = default;
};

class OwnStream {
 public:
  explicit OwnStream(const formats::StreamId& id) : id_(id) {}

  [[nodiscard]] const formats::StreamId& id() const { return id_; }

  // Calls encode(out, stream, number), which appends a command with the next number to `out`. Returns that number.
  template <class Encode>
  std::uint64_t add(Caller caller, Encode encode) {
    encode(open_, id_, ++last_number_);
    open_ends_.push_back(open_.size());
    callers_.push_back(caller);
    return last_number_;
  }
  // Moves the commands added since the last call into one shared buffer, and makes them available to take().
  void close_batch();

  // ---- The cursor, which points at the first command that has not been passed to the leader.

  [[nodiscard]] std::uint64_t next() const { return next_; }
  // The count and the size of the commands from the cursor on, including those added since the last close_batch().
  [[nodiscard]] std::size_t waiting() const { return last_number_ + 1 - next_; }
  [[nodiscard]] std::size_t waiting_bytes() const { return closed_end_ + open_.size() - next_offset_; }
  // The size of the commands that have been taken but not yet applied.
  [[nodiscard]] std::size_t under_way_bytes() const { return next_offset_ - resolved_offset_; }

  // Appends commands from the cursor on to `into`, and advances the cursor. Stops at the first command that was added
  // after the last close_batch(), or for which `admit(bytes)` returns false.
  template <class Admit>
  void take(std::vector<Blob>& into, Admit& admit) {
    if (next_ > closed_last_) {
      return;
    }
    for (std::size_t position = batch_of(next_); position < batches_.size(); ++position) {
      const Batch& batch = batches_[position];
      for (std::size_t i = next_ - batch.first; i < batch.ends.size(); ++i) {
        const std::size_t start = i == 0 ? 0 : batch.ends[i - 1];
        const std::size_t length = batch.ends[i] - start;
        if (!admit(length)) {
          return;
        }
        into.push_back(is_given_up(next_) ? abandoned(next_) : batch.bytes.slice(start, length));
        next_offset_ = batch.offset + batch.ends[i];
        ++next_;
      }
    }
  }

  // Moves the cursor to `number`, the first command that the leader's log lacks. Returns false if the leader claims to
  // have a command that was never issued.
  bool expect(std::uint64_t number);
  // Moves the cursor back to the oldest unapplied command, so that everything is sent again.
  void rewind() { expect(first_unresolved_); }

  // Call when this server stops leading. The commands that it issued by itself (Caller::nobody) are valid only in that
  // term, so take() replaces them by no-ops with the same numbers (R-716, K-18).
  void give_up_decisions() { given_up_before_ = last_number_ + 1; }
  // Whether the command was added before the last give_up_decisions(), by a client or by this server.
  [[nodiscard]] bool is_of_earlier_term(std::uint64_t number) const { return number < given_up_before_; }

  // Call when a connection no longer waits for its writes. take() replaces them by no-ops from now on. Writes that are
  // already in a log are not affected.
  void withdraw(Caller caller);

  // ---- Completion. A command is resolved once it has been applied here.

  [[nodiscard]] std::uint64_t first_unresolved() const { return first_unresolved_; }
  [[nodiscard]] bool has_unresolved() const { return !callers_.empty(); }
  [[nodiscard]] std::size_t unresolved() const { return callers_.size(); }
  // Drops the oldest command, which has been applied.
  void resolve();

 private:
  // The commands that were added in one loop iteration.
  struct Batch {
    std::uint64_t first = 0;  // Number of its first command.
    std::size_t offset = 0;   // The total size of all earlier batches.
    Blob bytes;
    std::vector<std::size_t> ends = {};  // The end offset of each command in `bytes`.
  };

  // Returns the index in `batches_` of the closed batch that holds `number`.
  [[nodiscard]] std::size_t batch_of(std::uint64_t number) const;
  [[nodiscard]] bool is_given_up(std::uint64_t number) const {
    const Caller& caller = callers_[number - first_unresolved_];
    return (is_of_earlier_term(number) && caller.thread == Caller::nobody) ||
           (!withdrawn_.empty() && withdrawn_.contains(caller));
  }
  [[nodiscard]] Blob abandoned(std::uint64_t number) const;

  formats::StreamId id_;
  std::string open_;
  std::vector<std::size_t> open_ends_;
  std::vector<std::size_t> spare_ends_;  // The vector of a resolved batch, kept for reuse.
  Ring<Batch> batches_;
  std::size_t closed_end_ = 0;  // The total size of all batches that were ever closed, including applied ones.
  std::uint64_t closed_last_ = 0;
  std::uint64_t last_number_ = 0;
  std::uint64_t next_ = 1;
  std::size_t next_offset_ = 0;
  std::uint64_t given_up_before_ = 0;
  std::uint64_t first_unresolved_ = 1;  // The number of the oldest unapplied command, whose caller is callers_[0].
  std::size_t resolved_offset_ = 0;
  Ring<Caller> callers_;
  std::set<Caller> withdrawn_;
  std::uint64_t withdrawn_through_ = 0;  // An upper bound on the numbers of the commands from `withdrawn_` callers.
};

}  // namespace quorate::node
