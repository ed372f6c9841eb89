#include "replicated_log/formats/disk/attachment_list.hpp"

#include <charconv>
#include <set>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/formats/packing.hpp"
#include "support/base/ensure.hpp"

namespace quorate::formats {
namespace {

constexpr std::size_t attachment_name_bytes_max = 255;
constexpr std::size_t listed_bytes_min = 2 + 1 + sizeof(std::uint64_t);
constexpr std::uint64_t attachment_bytes_max = std::uint64_t{1} << 46U;  // Keeps the total size from overflowing.
constexpr std::size_t index_digits = 20;
constexpr std::size_t checksum_digits = 16;

// An attachment's name is used as a file name in the application's directory, so it must not be a path.
bool is_plain_file_name(std::string_view name) {
  return !name.empty() && name.size() <= attachment_name_bytes_max && name != "." && name != ".." &&
         name.find_first_of(std::string_view("/\0", 2)) == std::string_view::npos;
}

std::string padded_number(std::uint64_t number, int base, std::size_t digits) {
  std::string text(index_digits, '0');
  text.erase(
      static_cast<std::size_t>(std::to_chars(text.data(), text.data() + text.size(), number, base).ptr - text.data()));
  return std::string(digits - text.size(), '0') + text;
}

// Removes the number and the character after it.
std::uint64_t take_name_part(std::string_view& name, int base) {
  std::uint64_t number = 0;
  const char* const end = std::from_chars(name.data(), name.data() + name.size(), number, base).ptr;
  name.remove_prefix(std::min(name.size(), static_cast<std::size_t>(end - name.data()) + 1));
  return number;
}

}  // namespace

void encode_attachments(std::string& out, std::span<const Attachment> attachments) {
  ensure(attachments.size() <= attachments_max, "the number of attachments is within the limit");
  std::string list;
  Packer packer(list);
  packer.write_varint(attachments.size());
  for (const Attachment& attachment : attachments) {
    packer.write_sized(attachment.name);
    packer.write_varint(attachment.bytes);
    packer.write_fixed64(attachment.checksum);
  }
  const std::size_t start = out.size();
  encode_block(out, list);
  Packer(out).write_fixed64(out.size() - start);
}

Result<std::vector<Attachment>> decode_attachments(ByteView block) {
  const Result<BlockFrame> frame = peek_block(block);
  const Result<std::string> list = frame ? open_block(*frame) : std::unexpected(frame.error());
  if (!list) {
    return std::unexpected(list.error());
  }
  Unpacker unpacker(*list);
  std::vector<Attachment> attachments;
  std::set<std::string_view> names;
  for (std::size_t left = unpacker.read_count(listed_bytes_min); left > 0 && unpacker.ok(); --left) {
    const std::string_view name = unpacker.read_sized();
    if (!is_plain_file_name(name) || !names.insert(name).second || names.size() > attachments_max) {
      unpacker.fail();
    }
    attachments.push_back({.name = std::string(name),
                           .bytes = unpacker.read_varint_up_to(attachment_bytes_max),
                           .checksum = unpacker.read_fixed64()});
  }
  if (!unpacker.finished() || frame->bytes != block.size()) {
    return failure(ErrorCode::corrupt, "snapshot: the list of attachments does not decode");
  }
  return attachments;
}

std::string file_name_of(const AttachmentId& id) {
  return padded_number(raw(id.snapshot), 10, index_digits) + "." + std::to_string(id.position) + "-" +
         padded_number(id.checksum, 16, checksum_digits) + ".attached";
}

std::optional<AttachmentId> parse_attachment_name(std::string_view name) {
  std::string_view rest = name;
  const AttachmentId id{.snapshot = Index{take_name_part(rest, 10)},
                        .position = take_name_part(rest, 10),
                        .checksum = take_name_part(rest, 16)};
  return rest == "attached" && file_name_of(id) == name ? std::optional(id) : std::nullopt;
}

}  // namespace quorate::formats
