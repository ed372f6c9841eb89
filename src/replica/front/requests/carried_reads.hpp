#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "base/bytes.hpp"
#include "replica/common/read_answers.hpp"
#include "replica/common/submission.hpp"
#include "replica/front/common/front_config.hpp"
#include "replica/front/keeper/keeper_tree.hpp"
#include "wire/zookeeper/requests.hpp"

namespace quorate::replica {

// Measures and answers the reads that travel to the replica with a write. The replica answers them directly before or
// after it applies that write, so they do not hold back the writes that follow them for a commit.
//
// Only reads whose replies are small now are carried, and none that depends on the server that answers it.
class CarriedReads {
 public:
  static constexpr std::size_t before_max = 256;
  static constexpr std::size_t behind_max = 32;
  static constexpr std::size_t behind_frame_bytes_max = 1024;
  static constexpr std::size_t before_reply_bytes_max = 64U << 10;

  // The first frames of some input.
  struct Run {
    std::size_t count = 0;
    ByteView frames;
    std::size_t bytes = 0;  // Of the frames and of their likely replies.
  };

  explicit CarriedReads(const tree::Tree& tree) : view_(tree, {}) {}

  // The getData and exists that directly follow a write of the path `written`.
  [[nodiscard]] Run behind(ByteView input, const FrontConfig& config, std::string_view written);
  // All of `frames`, which stand before a write. Nothing if one of them cannot be carried.
  [[nodiscard]] std::optional<Run> before(ByteView frames, const FrontConfig& config,
                                          tree::CredentialsView credentials);

  // Takes the first frame off `frames` and appends its reply. Unless `refusal` is ok, the reply is that error. Other
  // writes may have grown a list since it was measured, and beyond `bytes_max` the client has to ask again.
  void answer_next(const ReadingClient& client, ReadDialect dialect, Zxid zxid, ByteView& frames, tree::Status refusal,
                   std::size_t bytes_max);

 private:
  // Decodes into `request_`. Nothing: it is malformed, or of a kind that is never carried.
  [[nodiscard]] std::optional<wire::RequestHeader> decode(ByteView frame, bool has_keeper_extensions);
  // The decoded request as elements of a multiRead, or none if it is no list or multiRead.
  [[nodiscard]] std::span<const wire::ReadOperation> batch(wire::Opcode opcode);
  // The likely size of the decoded request's reply. Nothing: it must be answered by the front.
  [[nodiscard]] std::optional<std::size_t> reply_bytes(wire::Opcode opcode, const FrontConfig& config,
                                                       tree::CredentialsView credentials);
  [[nodiscard]] tree::Status answer(const ReadingClient& client, const wire::ReplyHeader& header, wire::Opcode opcode,
                                    ReadDialect dialect, std::size_t bytes_max);

  KeeperTree view_;  // Without the discovery znodes.
  wire::DecodeScratch scratch_;
  wire::Request request_;
  wire::ReadOperation list_;
};

}  // namespace quorate::replica
