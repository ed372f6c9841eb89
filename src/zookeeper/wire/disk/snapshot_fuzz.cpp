// Snapshot files: header, blocks, items and footer, with checksums mended before the second try. An accepted item must
// survive its own round trip.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "support/base/checksum.hpp"
#include "support/base/ensure.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"
#include "zookeeper/wire/packing.hpp"

namespace {

using quorate::ByteView;
using quorate::checksum;
using quorate::ensure;
namespace formats = quorate::formats;
namespace wire = quorate::wire;

void decode_items(ByteView bytes) {
  std::vector<quorate::tree::AclEntry> scratch;
  std::vector<quorate::tree::AclEntry> other;
  quorate::tree::SnapshotItem item;
  while (!bytes.empty()) {
    const auto taken = wire::decode_item(bytes, scratch, item);
    if (!taken) {
      return;
    }
    ensure(*taken > 0 && *taken <= bytes.size(), "an item ends inside its bytes");
    std::string once;
    wire::encode_item(once, item);
    quorate::tree::SnapshotItem back;
    ensure(wire::decode_item(once, other, back).has_value(), "what was encoded decodes");
    std::string twice;
    wire::encode_item(twice, back);
    ensure(once == twice, "an item's encoding is stable");
    bytes = bytes.substr(*taken);
  }
}

void decode_all(ByteView bytes) {
  if (const auto header = formats::decode_snapshot_header(bytes)) {
    ensure(header->second <= bytes.size(), "a header ends inside its bytes");
    (void)wire::decode_snapshot_extensions(header->first);
    if (header->first.version == formats::SnapshotHeader{}.version) {
      std::string again;
      formats::encode_snapshot_header(again, header->first);
      ensure(again == bytes.substr(0, header->second), "a header has one encoding");
    }
  }
  (void)formats::decode_snapshot_footer(bytes);
  (void)formats::peek_block_bytes(bytes);
  const auto frame = formats::peek_block(bytes);
  if (frame) {
    ensure(frame->bytes <= bytes.size(), "a block ends inside its bytes");
    if (const auto items = formats::open_block(*frame)) {
      ensure(items->size() == frame->raw_bytes, "a block has its size");
      decode_items(*items);
    }
  }
}

std::string mended(ByteView bytes) {
  std::string copy(bytes);
  if (copy.size() < formats::snapshot_block_header_bytes) {
    return copy;
  }
  const std::size_t behind = copy.size() - formats::snapshot_block_header_bytes;
  if (copy.starts_with("QUORSNP")) {
    formats::put_little(copy.data() + 12, static_cast<std::uint32_t>(behind));
    formats::put_little(copy.data() + 16,
                        checksum(ByteView(copy).substr(24), formats::get_little<std::uint64_t>(copy.data() + 8)));
    return copy;
  }
  formats::put_little(copy.data() + 8, std::uint32_t{0x4B4C4251});
  formats::put_little(copy.data() + 16, static_cast<std::uint32_t>(behind));
  formats::put_little(copy.data(), checksum(ByteView(copy).substr(8)));
  return copy;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::vector<char> exact(data, data + size);
  const ByteView bytes(exact.data(), exact.size());
  decode_all(bytes);
  decode_all(mended(bytes));
  decode_items(bytes);
  return 0;
}
