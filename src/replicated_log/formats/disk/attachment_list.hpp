#pragma once

// The list of the files that are attached to a snapshot, and the names under which they are stored
// (docs/internals/formats/snapshot.md).

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

struct Attachment {
  std::string name;  // Chosen by the application.
  std::uint64_t bytes = 0;
  std::uint64_t checksum = 0;  // extend_digest() over the file's pieces, starting from 0.
};

inline constexpr std::size_t attachments_max = 100'000;
inline constexpr std::size_t attachment_piece_bytes = 1U << 20;

// Appends the list as a block, and then that block's length as a fixed64.
void encode_attachments(std::string& out, std::span<const Attachment> attachments);
// Decodes the block, given without its trailing length. Errors: corrupt.
Result<std::vector<Attachment>> decode_attachments(ByteView block);

// The fields encoded in the file name of a stored attachment.
struct AttachmentId {
  Index snapshot{};
  std::size_t position = 0;  // The position in the snapshot's attachment list.
  std::uint64_t checksum = 0;
};
[[nodiscard]] std::string file_name_of(const AttachmentId& id);
[[nodiscard]] std::optional<AttachmentId> parse_attachment_name(std::string_view name);

}  // namespace quorate::formats
