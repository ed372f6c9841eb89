#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "base/bytes.hpp"
#include "replica/common/read_answers.hpp"
#include "replica/common/submission.hpp"
#include "replica/front/common/front_config.hpp"
#include "replica/front/keeper/keeper_tree.hpp"
#include "wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Measures and answers the reads that travel to the replica with the next write of their session. The replica answers
// them directly before it applies that write, so they hold back no write for a commit.
//
// That state is also recent enough for a sync or a linearizable read. The write is submitted after they have arrived,
// so it is committed behind everything that was acknowledged before.
//
// A read is carried if its reply fits the connection's budget, and does not depend on the server that answers it.
class CarriedReads {
 public:
  static constexpr std::size_t count_max = 256;  // With one write.

  // The first frames of some input.
  struct Run {
    std::size_t count = 0;
    ByteView frames;
    std::size_t bytes = 0;  // Of the frames and of their likely replies.
    std::size_t cost = 0;   // The bytes of the large replies among them, which count as expensive work.
    bool has_sync = false;
  };
  struct Budget {
    std::size_t bytes = 0;            // For Run::bytes.
    std::size_t reply_bytes_min = 0;  // A write in flight may make a value so long.
  };

  explicit CarriedReads(const tree::Tree& tree) : view_(tree, {}) {}

  // Measures `frames`, which stand before a write. Returns nothing unless all of them can be carried.
  [[nodiscard]] std::optional<Run> measure(ByteView frames, const FrontConfig& config,
                                           tree::CredentialsView credentials, Budget budget);

  // Takes the first frame off `frames` and appends its reply. Unless `refusal` is ok, the reply is that error. Other
  // writes may have grown a list since it was measured, and beyond `bytes_max` the client has to ask again.
  void answer_next(const ReadingClient& client, ReadDialect dialect, Zxid zxid, ByteView& frames, tree::Status refusal,
                   std::size_t bytes_max);

 private:
  // Decodes into `request_`. Nothing: it is malformed, or of a kind that is never carried.
  [[nodiscard]] std::optional<wire::RequestHeader> decode(ByteView frame, bool has_keeper_extensions);
  // The decoded request as elements of a multiRead, or none if it is no list or multiRead.
  [[nodiscard]] std::span<const wire::ReadOperation> batch(wire::Opcode opcode);
  // The likely size of the decoded request's reply. Nothing: it exceeds `limit`, or only the front can answer it.
  [[nodiscard]] std::optional<std::size_t> reply_bytes(wire::Opcode opcode, const FrontConfig& config,
                                                       tree::CredentialsView credentials, std::size_t limit);
  [[nodiscard]] tree::Status answer(const ReadingClient& client, const wire::ReplyHeader& header, wire::Opcode opcode,
                                    ReadDialect dialect, std::size_t bytes_max);

  KeeperTree view_;  // Without the discovery znodes.
  wire::DecodeScratch scratch_;
  wire::Request request_;
  wire::ReadOperation list_;
};

}  // namespace quorate::replica
