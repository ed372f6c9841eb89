#include "simulation/lab/raft/messages.hpp"

#include <variant>

#include "simulation/sim/cluster/message_fields.hpp"

namespace quorate::lab::raft_lab {

std::string_view RaftPayload::type() const {
  return sim::raft_message_type(message);
}

std::size_t RaftPayload::bytes() const {
  std::size_t size = 32;
  if (const auto* append = std::get_if<raft::AppendRequest>(&message)) {
    for (const raft::Entry& entry : append->entries) {
      size += 16 + entry.command.size();
    }
  } else if (const auto* chunk = std::get_if<raft::SnapshotChunk>(&message)) {
    size += chunk->bytes.size();
  }
  return size;
}

void RaftPayload::describe(Fields& fields) const {
  fields.add("term", raw(raft::term_of(message)));
  if (const auto* request = std::get_if<raft::VoteRequest>(&message)) {
    fields.add("last_index", raw(request->last.index)).add("last_term", raw(request->last.term));
  } else if (const auto* vote = std::get_if<raft::VoteReply>(&message)) {
    fields.add("granted", vote->is_granted);
  } else if (const auto* append = std::get_if<raft::AppendRequest>(&message)) {
    std::vector<unsigned> terms;
    for (const raft::Entry& entry : append->entries) {
      terms.push_back(static_cast<unsigned>(raw(entry.term)));
    }
    fields.add("prev_index", raw(append->previous.index)).add("prev_term", raw(append->previous.term));
    fields.add("commit", raw(append->commit)).add("entries", terms);
  } else if (const auto* reply = std::get_if<raft::AppendReply>(&message)) {
    fields.add("accepted", reply->is_accepted);
    fields.add(reply->is_accepted ? "match" : "hint", raw(reply->is_accepted ? reply->match : reply->hint.index));
  } else if (const auto* heartbeat = std::get_if<raft::Heartbeat>(&message)) {
    fields.add("commit", raw(heartbeat->commit));
  } else if (const auto* read = std::get_if<raft::ReadReply>(&message)) {
    fields.add("refused", read->is_refused).add("index", raw(read->index));
  } else if (const auto* chunk = std::get_if<raft::SnapshotChunk>(&message)) {
    fields.add("last_index", raw(chunk->id.point.index)).add("last_term", raw(chunk->id.point.term));
    fields.add("offset", chunk->offset).add("total", chunk->total);
  } else if (const auto* stored = std::get_if<raft::SnapshotReply>(&message)) {
    fields.add("refused", stored->is_refused).add("offset", stored->offset);
  }
  if (!why.empty()) {
    fields.add("why", why);
  }
}

}  // namespace quorate::lab::raft_lab
