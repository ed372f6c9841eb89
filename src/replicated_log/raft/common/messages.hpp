#pragma once

// The messages between servers. The paper's RPCs are pairs of one-way messages here, and any of them may be lost,
// repeated or delayed. Every message carries a term. The host knows the sender from the connection.

#include <cstdint>
#include <optional>
#include <variant>

#include "replicated_log/raft/common/entry.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// The RequestVote RPC. In a pre-vote, `term` is the one that the sender would use, and has not adopted yet.
struct VoteRequest {
  Term term{};
  LogId last;                  // lastLogIndex and lastLogTerm.
  std::uint64_t campaign = 0;  // Each campaign has its own number, which the reply repeats.
  bool is_pre = false;
  bool is_transfer = false;  // The leader has asked for this election, so stickiness does not apply.

  friend bool operator==(const VoteRequest&, const VoteRequest&) = default;
};

// A granted pre-vote repeats the proposed term. Every other reply carries the voter's own term.
struct VoteReply {
  Term term{};
  std::uint64_t campaign = 0;
  bool is_pre = false;
  bool is_granted = false;

  friend bool operator==(const VoteReply&, const VoteReply&) = default;
};

// The AppendEntries RPC.
struct AppendRequest {
  Term term{};
  LogId previous;  // prevLogIndex and prevLogTerm.
  Index commit{};  // leaderCommit.
  // The leader numbers its appends to each follower, and a rejection repeats the number. An append with the number 0
  // only delivers `commit`, and needs no reply.
  std::uint64_t sequence = 0;
  Entries entries;

  friend bool operator==(const AppendRequest&, const AppendRequest&) = default;
};

struct AppendReply {
  Term term{};
  bool is_accepted = false;
  Index match{};               // If accepted: the follower has the leader's log on disk up to here.
  std::uint64_t sequence = 0;  // If rejected: the number of the request.
  LogId hint;                  // If rejected: the newest entry at which the two logs may match.

  friend bool operator==(const AppendReply&, const AppendReply&) = default;
};

// The host sends heartbeats on a connection of their own, so that large appends cannot delay them.
struct Heartbeat {
  Term term{};
  Index commit{};           // The leader's commit index, capped at the receiver's matchIndex.
  std::uint64_t round = 0;  // The leader numbers its rounds of heartbeats. See ReadRounds.

  friend bool operator==(const Heartbeat&, const Heartbeat&) = default;
};

struct HeartbeatReply {
  Term term{};
  std::uint64_t round = 0;

  friend bool operator==(const HeartbeatReply&, const HeartbeatReply&) = default;
};

// Identifies a snapshot in a transfer. Ids are ordered by the sender's term first, and then by the last entry.
struct SnapshotId {
  Term sender_term{};
  LogId point;          // The last entry that it includes.
  LogId configuration;  // The entry from which its configuration came.

  friend auto operator<=>(const SnapshotId&, const SnapshotId&) = default;
};

// The InstallSnapshot RPC, which carries one chunk of the snapshot.
struct SnapshotChunk {
  Term term{};
  SnapshotId id;
  std::uint64_t offset = 0;
  std::uint64_t total = 0;
  Blob bytes;

  friend bool operator==(const SnapshotChunk&, const SnapshotChunk&) = default;
};

struct SnapshotReply {
  Term term{};
  SnapshotId id;
  std::uint64_t offset = 0;  // The next byte that is wanted.
  bool is_refused = false;   // The snapshot is invalid or cannot be stored. The leader starts again later.

  friend bool operator==(const SnapshotReply&, const SnapshotReply&) = default;
};

// Tells the target of a leadership transfer to start an election at once.
struct TimeoutNow {
  Term term{};

  friend bool operator==(const TimeoutNow&, const TimeoutNow&) = default;
};

// A follower asks the leader for a read index.
struct ReadRequest {
  Term term{};
  std::uint64_t attempt = 0;  // Every request has a new number, which the reply repeats.

  friend bool operator==(const ReadRequest&, const ReadRequest&) = default;
};

struct ReadReply {
  Term term{};
  std::uint64_t attempt = 0;
  Index index{};
  bool is_refused = false;

  friend bool operator==(const ReadReply&, const ReadReply&) = default;
};

// Says how far the sender's log goes. A damaged server sends it as an inquiry, and each peer answers with its own.
struct LogReport {
  Term term{};
  std::uint64_t attempt = 0;      // An answer repeats the number of its inquiry.
  std::uint64_t incarnation = 0;  // The two halves of the sender's incarnation, combined by exclusive or.
  LogId last{};
  Index commit{};
  LogId ceiling{};        // The last entry that the sender may have acknowledged. Equals `last` if none is lost.
  LogId configuration{};  // The newest configuration entry that the sender has stored.
  bool is_inquiry = false;

  friend bool operator==(const LogReport&, const LogReport&) = default;
};

// Asks a peer, during a repair without a leader, for the entries after `after` or for a snapshot's next chunk.
struct RepairRequest {
  Term term{};
  LogId after{};
  std::optional<SnapshotId> snapshot{};
  std::uint64_t offset = 0;

  friend bool operator==(const RepairRequest&, const RepairRequest&) = default;
};

// These are the two possible answers to a RepairRequest. Their sender is not a leader, and they are not acknowledged.
struct RepairEntries {
  AppendRequest part;
  LogId last{};  // The last entry of the sender's log.

  friend bool operator==(const RepairEntries&, const RepairEntries&) = default;
};
struct RepairChunk {
  SnapshotChunk part;

  friend bool operator==(const RepairChunk&, const RepairChunk&) = default;
};

// The leader's log is on its disk up to `index`. The receiver and the leader are a quorum. In any other case
// the leader sends VoterFlushed.
struct LeaderFlushed {
  Term term{};
  Index index{};

  friend bool operator==(const LeaderFlushed&, const LeaderFlushed&) = default;
};

// The sender has the log of this term's leader on its disk up to `index`. It tells a follower whose clients wait.
struct VoterFlushed {
  Term term{};
  Index index{};
  std::uint64_t incarnation = 0;  // As in LogReport.

  friend bool operator==(const VoterFlushed&, const VoterFlushed&) = default;
};

// The leader asks a voter to acknowledge the entries up to `index` to the follower `waiter` too.
struct CommitMark {
  Term term{};
  NodeId waiter{};
  Index index{};

  friend bool operator==(const CommitMark&, const CommitMark&) = default;
};

// A follower that has a read asks a voter whether it is still in `term`. It also asks the leader for an index.
struct TermQuery {
  Term term{};
  std::uint64_t attempt = 0;  // Every query has a new number, which the answer repeats.
  // The configuration by which the sender counts the answers. Without one, it waits for the leader's ReadReply.
  std::optional<LogId> configuration{};

  friend bool operator==(const TermQuery&, const TermQuery&) = default;
};

struct TermAnswer {
  Term term{};
  std::uint64_t attempt = 0;
  std::uint64_t incarnation = 0;  // As in LogReport.
  Index index{};                  // From the leader: the read index.
  Index commit{};                 // From the leader: its commit index, which may be lower.

  friend bool operator==(const TermAnswer&, const TermAnswer&) = default;
};

using Message =
    std::variant<VoteRequest, VoteReply, AppendRequest, AppendReply, Heartbeat, HeartbeatReply, SnapshotChunk,
                 SnapshotReply, TimeoutNow, ReadRequest, ReadReply, LogReport, RepairRequest, RepairEntries,
                 RepairChunk, LeaderFlushed, VoterFlushed, CommitMark, TermQuery, TermAnswer>;

// Returns whether this is one of the four messages of a repair.
[[nodiscard]] bool is_for_repair(const Message& message);

// If the message asks a leader for a read index, returns that request.
[[nodiscard]] std::optional<ReadRequest> read_request_in(const Message& message);

[[nodiscard]] Term term_of(const Message& message);

struct Envelope {
  NodeId to{};
  Message message;

  friend bool operator==(const Envelope&, const Envelope&) = default;
};

}  // namespace quorate::raft
