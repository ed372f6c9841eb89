#pragma once

// The contents of the frames between members of a cluster: one payload for each alternative of PeerMessage.
// docs/internals/formats/peer.md has the bytes.

#include <string>

#include "base/bytes.hpp"
#include "base/result.hpp"
#include "formats/peer/peer_frame.hpp"
#include "formats/peer/peer_message.hpp"
#include "raft/common/entry.hpp"

namespace quorate::formats {

// The newest entries that were encoded: a leader sends the same ones to every follower, so they are encoded once.
class EncodedEntries {
 public:
  // Batches (batch.hpp), the very bytes of the log. Valid until the next call.
  ByteView encode(const raft::Entries& entries);
  // Gives the entries and their bytes up. Once a turn: nobody asks for them again.
  void clear();

 private:
  raft::Entries entries_;  // Held, so that no others can stand in their place.
  std::string bytes_;
};

[[nodiscard]] FrameType frame_type_of(const PeerMessage& message);

// Appends a whole frame. The message keeps within frame_payload_bytes_max: appends by raft::Limits, forwarded writes by
// closing them at limits::batch_bytes_soft or limits::batch_entries_max.
void encode_peer_message(std::string& out, const PeerMessage& message, FrameCounter& counter, EncodedEntries& entries);

// Blobs and entries are slices of the payload. Errors, after which the connection is closed (S-301): corrupt, for bytes
// that do not decode or say what no server can mean; unsupported, for an entry that only a newer version knows.
// What contradicts the receiver's own state is the core's to refuse.
Result<PeerMessage> decode_peer_message(const Frame& frame);

}  // namespace quorate::formats
