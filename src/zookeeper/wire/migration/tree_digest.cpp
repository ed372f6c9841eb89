#include "zookeeper/wire/migration/tree_digest.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <zlib.h>

#include "zookeeper/wire/packing.hpp"

namespace quorate::wire {
namespace {

uLong extend_crc(uLong crc, ByteView bytes) {
  // zlib starts over when it is given a null pointer.
  return bytes.empty() ? crc : ::crc32_z(crc, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size());
}

// Converts `path` from UTF-8 to `charset`. The result may point into `storage`.
std::string_view encode_path(std::string_view path, Charset charset, std::string& storage) {
  if (charset == Charset::utf8) {
    return path;
  }
  storage.clear();
  for (std::size_t at = 0; at < path.size(); ++at) {
    const unsigned byte = static_cast<unsigned char>(path[at]);
    if (byte < 0x80) {
      storage += path[at];
    } else if (charset == Charset::latin1 && (byte == 0xC2 || byte == 0xC3) && at + 1 < path.size()) {
      storage += static_cast<char>((byte << 6U) | (static_cast<unsigned char>(path[at + 1]) & 0x3FU));
    } else if (byte >= 0xC0) {
      storage += '?';
    }
  }
  return storage;
}

}  // namespace

bool is_ascii_path(std::string_view path) {
  return std::ranges::all_of(path, [](unsigned char byte) { return byte < 0x80; });
}

std::uint32_t znode_digest(std::string_view path, ByteView data, const tree::StoredStat& stat, Charset charset) {
  if (path.starts_with("/zookeeper/")) {
    return 0;
  }
  std::string storage;
  path = encode_path(path, charset, storage);
  // zlib is several times faster on one long piece than on three short ones.
  constexpr std::size_t stat_bytes = 60;
  std::array<char, 1024> buffer;
  char* at = buffer.data();
  uLong crc = 0;
  if (path.size() + data.size() + stat_bytes <= buffer.size()) {
    at = put_bytes(put_bytes(at, path), data);
  } else {
    crc = extend_crc(extend_crc(crc, path), data);
  }
  for (const std::int64_t field : {stat.czxid, stat.mzxid, stat.pzxid, stat.ctime, stat.mtime}) {
    at = put_big(at, field);
  }
  for (const std::int32_t field : {stat.version, stat.cversion, stat.aversion}) {
    at = put_big(at, field);
  }
  at = put_big(at, stat.owner);
  return static_cast<std::uint32_t>(extend_crc(crc, ByteView(buffer.data(), at)));
}

}  // namespace quorate::wire
