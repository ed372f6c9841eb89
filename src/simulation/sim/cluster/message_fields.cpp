#include "simulation/sim/cluster/message_fields.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>
#include <variant>

#include "support/base/generic/collect.hpp"

namespace quorate::sim {
namespace {

constexpr std::array<std::string_view, std::variant_size_v<raft::Message>> plain_raft_types = {
    "vote",           "vote-reply",     "append",          "append-reply", "heartbeat",        "heartbeat-reply",
    "snapshot",       "snapshot-reply", "timeout-now",     "read-index",   "read-index-reply", "log-report",
    "repair-request", "repair-entries", "repair-snapshot", "flushed",      "voter-flushed",    "mark",
    "term-query",     "term-answer"};

// Returns the message's JSON fields, except for the term.
std::string raft_message_fields(const raft::Message& message) {
  if (const auto* request = std::get_if<raft::VoteRequest>(&message)) {
    return fmt::format(R"(,"last_index":{},"last_term":{})", raw(request->last.index), raw(request->last.term));
  }
  if (const auto* vote = std::get_if<raft::VoteReply>(&message)) {
    return fmt::format(R"(,"granted":{})", vote->is_granted);
  }
  if (const auto* append = std::get_if<raft::AppendRequest>(&message)) {
    const std::string terms =
        list_of(append->entries, [](const raft::Entry& entry) { return std::to_string(raw(entry.term)); }, ",");
    return fmt::format(R"(,"prev_index":{},"prev_term":{},"commit":{},"entries":[{}])", raw(append->previous.index),
                       raw(append->previous.term), raw(append->commit), terms);
  }
  if (const auto* reply = std::get_if<raft::AppendReply>(&message)) {
    return reply->is_accepted ? fmt::format(R"(,"accepted":true,"match":{})", raw(reply->match))
                              : fmt::format(R"(,"accepted":false,"hint":{})", raw(reply->hint.index));
  }
  if (const auto* heartbeat = std::get_if<raft::Heartbeat>(&message)) {
    return fmt::format(R"(,"commit":{})", raw(heartbeat->commit));
  }
  if (const auto* chunk = std::get_if<raft::SnapshotChunk>(&message)) {
    return fmt::format(R"(,"last_index":{},"offset":{},"total":{})", raw(chunk->id.point.index), chunk->offset,
                       chunk->total);
  }
  if (const auto* stored = std::get_if<raft::SnapshotReply>(&message)) {
    return fmt::format(R"(,"refused":{},"offset":{})", stored->is_refused, stored->offset);
  }
  if (const auto* read = std::get_if<raft::ReadReply>(&message)) {
    return fmt::format(R"(,"refused":{},"index":{})", read->is_refused, raw(read->index));
  }
  if (const auto* report = std::get_if<raft::LogReport>(&message)) {
    return fmt::format(R"(,"last_index":{},"last_term":{},"commit":{})", raw(report->last.index),
                       raw(report->last.term), raw(report->commit));
  }
  if (const auto* request = std::get_if<raft::RepairRequest>(&message)) {
    return fmt::format(R"(,"prev_index":{},"offset":{})", raw(request->after.index), request->offset);
  }
  if (const auto* entries = std::get_if<raft::RepairEntries>(&message)) {
    return raft_message_fields(entries->part);
  }
  if (const auto* flushed = std::get_if<raft::LeaderFlushed>(&message)) {
    return fmt::format(R"(,"index":{})", raw(flushed->index));
  }
  if (const auto* flushed = std::get_if<raft::VoterFlushed>(&message)) {
    return fmt::format(R"(,"index":{})", raw(flushed->index));
  }
  if (const auto* mark = std::get_if<raft::CommitMark>(&message)) {
    return fmt::format(R"(,"index":{})", raw(mark->index));
  }
  if (const auto* answer = std::get_if<raft::TermAnswer>(&message)) {
    return fmt::format(R"(,"index":{})", raw(answer->index));
  }
  const auto* chunk = std::get_if<raft::RepairChunk>(&message);
  return chunk != nullptr ? raft_message_fields(chunk->part) : "";
}

}  // namespace

std::vector<std::string_view> raft_message_types() {
  std::vector<std::string_view> types = {"pre-vote", "pre-vote-reply", "commit"};
  // Leave out "log-report" and all later types, which are those of repairs and shortcuts.
  types.insert(types.end(), plain_raft_types.begin(), std::ranges::find(plain_raft_types, "log-report"));
  return types;
}

std::string_view raft_message_type(const raft::Message& message) {
  if (const auto* request = std::get_if<raft::VoteRequest>(&message); request != nullptr && request->is_pre) {
    return "pre-vote";
  }
  if (const auto* reply = std::get_if<raft::VoteReply>(&message); reply != nullptr && reply->is_pre) {
    return "pre-vote-reply";
  }
  if (const auto* append = std::get_if<raft::AppendRequest>(&message); append != nullptr && append->sequence == 0) {
    return "commit";  // Such an append only announces the commit index, and gets no reply.
  }
  return plain_raft_types.at(message.index());
}

std::string_view peer_message_type(const formats::PeerMessage& message) {
  if (const auto* known = std::get_if<raft::Message>(&message)) {
    return raft_message_type(*known);
  }
  return std::holds_alternative<formats::StreamWrites>(message)         ? "writes"
         : std::holds_alternative<formats::StreamExpected>(message)     ? "expected"
         : std::holds_alternative<formats::ApplicationMessage>(message) ? "touches"
         : std::holds_alternative<formats::Standing>(message)           ? "standing"
         : std::holds_alternative<formats::ClockReading>(message)       ? "clock"
                                                                        : "digest";
}

std::string peer_message_fields(const formats::PeerMessage& message) {
  if (const auto* known = std::get_if<raft::Message>(&message)) {
    return fmt::format(R"("term":{}{})", raw(raft::term_of(*known)), raft_message_fields(*known));
  }
  if (const auto* writes = std::get_if<formats::StreamWrites>(&message)) {
    return fmt::format(R"("term":{},"first":{},"count":{})", raw(writes->term), writes->first, writes->commands.size());
  }
  if (const auto* expected = std::get_if<formats::StreamExpected>(&message)) {
    return fmt::format(R"("term":{},"next":{})", raw(expected->term), expected->number);
  }
  if (const auto* touches = std::get_if<formats::ApplicationMessage>(&message)) {
    return fmt::format(R"("term":{},"count":{})", raw(touches->term), touches->bytes.size() / sizeof(SessionId));
  }
  if (const auto* reading = std::get_if<formats::ClockReading>(&message)) {
    return fmt::format(R"("wall":{})", raw(reading->wall));
  }
  if (const auto* standing = std::get_if<formats::Standing>(&message)) {
    return fmt::format(R"("term":{},"commit":{})", raw(standing->term), raw(standing->commit.index));
  }
  const auto& digest = std::get<formats::StateDigest>(message);
  return fmt::format(R"("index":{},"digest":"{:016x}")", raw(digest.index), digest.digest);
}

}  // namespace quorate::sim
