#pragma once

// The contents of the frames between members of a cluster: one payload for each alternative of PeerMessage.
// docs/internals/formats/peer.md has the bytes.

#include <string>

#include "replicated_log/formats/peer/peer_frame.hpp"
#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/raft/common/entry.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

// Caches the most recently encoded entries, because a leader sends the same entries to every follower.
class EncodedEntries {
 public:
  // Returns the entries as batches (batch.hpp), exactly as in the log. The view is valid until the next call.
  ByteView encode(const raft::Entries& entries);
  // Empties the cache. Called once per event loop iteration, after which the same entries are not requested again.
  void clear();

 private:
  raft::Entries entries_;  // Kept alive because their address is the cache key and must not be reused.
  std::string bytes_;
};

[[nodiscard]] FrameType frame_type_of(const PeerMessage& message);

// Appends a whole frame. The message must fit into frame_payload_bytes_max. raft::Limits ensures this for appends.
// Forwarded writes are split at limits::batch_bytes_soft or limits::batch_entries_max.
void encode_peer_message(std::string& out, const PeerMessage& message, FrameCounter& counter, EncodedEntries& entries);

// Decodes a frame. Blobs and entries in the result are slices of the payload. Errors: corrupt for malformed bytes or
// invalid values; unsupported for an entry from a newer version. The connection is closed after an error
// (S-301). Checks against the receiver's own state are left to the Raft core.
Result<PeerMessage> decode_peer_message(const Frame& frame);

}  // namespace quorate::formats
