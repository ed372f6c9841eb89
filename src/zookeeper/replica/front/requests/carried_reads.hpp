#pragma once

#include <cstddef>
#include <optional>
#include <span>

#include "support/base/bytes.hpp"
#include "zookeeper/replica/common/read_answers.hpp"
#include "zookeeper/replica/common/submission.hpp"
#include "zookeeper/replica/front/common/front_config.hpp"
#include "zookeeper/replica/front/keeper/keeper_tree.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

// A read between two writes of a session would normally hold up the second write until the first has committed. To
// avoid that, the read is attached to ("carried" by) the second write, and the replica answers the read just before
// applying that write. This class measures and answers such reads.
//
// A carried sync or linearizable read needs no read barrier. The write is submitted after the read has arrived, so the
// state just before the write includes everything that was acknowledged before the read.
//
// A read is carried if its reply fits the connection's budget, and does not depend on the server that answers it.
class CarriedReads {
 public:
  static constexpr std::size_t count_max = 256;  // The most reads that one write can carry.

  // Consecutive reads at the start of a connection's input.
  struct Run {
    std::size_t count = 0;
    ByteView frames;
    std::size_t bytes = 0;  // The size of the frames and of their expected replies.
    std::size_t cost = 0;   // The total size of the replies above small_reply_bytes, which count as expensive work.
    bool has_sync = false;
  };
  struct Budget {
    std::size_t bytes = 0;  // The limit on Run::bytes.
    // The minimum size to assume for each reply. A write in flight may store a value this large before the read runs.
    std::size_t reply_bytes_min = 0;
  };

  explicit CarriedReads(const tree::Tree& tree) : view_(tree, {}) {}

  // Measures `frames`, the reads that precede a write. Returns nothing unless all of them can be carried.
  [[nodiscard]] std::optional<Run> measure(ByteView frames, const FrontConfig& config,
                                           tree::CredentialsView credentials, Budget budget);

  // Removes the first frame from `frames` and appends its reply. If `refusal` is not ok, the read fails with that
  // error. A list may have grown since measure(). If its reply now exceeds `bytes_max`, the client gets an error and
  // must retry.
  void answer_next(const ReadingClient& client, ReadDialect dialect, Zxid zxid, ByteView& frames, tree::Status refusal,
                   std::size_t bytes_max);

 private:
  // Decodes the frame into `request_`. Returns nothing if it is malformed, or of a kind that is never carried.
  [[nodiscard]] std::optional<wire::RequestHeader> decode(ByteView frame, bool has_keeper_extensions);
  // Returns the decoded request as multiRead operations. The result is empty unless the request is a list or a
  // multiRead.
  [[nodiscard]] std::span<const wire::ReadOperation> batch(wire::Opcode opcode);
  // Returns the expected size of the decoded request's reply. Returns nothing if it exceeds `limit`, or if only the
  // front can answer the request.
  [[nodiscard]] std::optional<std::size_t> reply_bytes(wire::Opcode opcode, const FrontConfig& config,
                                                       tree::CredentialsView credentials, std::size_t limit);
  [[nodiscard]] tree::Status answer(const ReadingClient& client, const wire::ReplyHeader& header, wire::Opcode opcode,
                                    ReadDialect dialect, std::size_t bytes_max);

  KeeperTree view_;  // This view has no /keeper discovery znodes.
  wire::DecodeScratch scratch_;
  wire::Request request_;
  wire::ReadOperation list_;
};

}  // namespace quorate::replica
