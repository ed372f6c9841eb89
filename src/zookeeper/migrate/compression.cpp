#include "zookeeper/migrate/compression.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <snappy.h>
#include <utility>
#include <zlib.h>

#include "zookeeper/wire/zookeeper/jute.hpp"

namespace quorate::migrate {

namespace {

std::unexpected<Error> exceeds_memory(std::size_t bytes_max) {
  return failure(ErrorCode::refused,
                 fmt::format("it decompresses to more than the {} MiB of memory available", bytes_max >> 20U));
}

Result<std::string> gunzip(ByteView bytes, std::size_t bytes_max) {
  constexpr int gzip_window_bits = 16 + MAX_WBITS;
  constexpr std::size_t step_bytes = 256U << 10;
  z_stream stream{};
  if (inflateInit2(&stream, gzip_window_bits) != Z_OK) {
    return failure(ErrorCode::refused, "zlib is out of memory");
  }
  const std::unique_ptr<z_stream, int (*)(z_streamp)> ender(&stream, inflateEnd);
  std::string out;
  int status = Z_OK;
  while (status == Z_OK) {
    const ByteView piece = bytes.substr(stream.total_in, step_bytes);
    stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(piece.data()));
    stream.avail_in = static_cast<uInt>(piece.size());
    out.resize(stream.total_out + step_bytes);
    stream.next_out = reinterpret_cast<Bytef*>(out.data() + stream.total_out);
    stream.avail_out = step_bytes;
    status = inflate(&stream, Z_NO_FLUSH);
    if (stream.total_out > bytes_max) {
      return exceeds_memory(bytes_max);
    }
  }
  if (status != Z_STREAM_END) {
    return failure(ErrorCode::corrupt, fmt::format("offset {}: the gzip stream is {}", stream.total_in,
                                                   status == Z_BUF_ERROR ? "incomplete" : "damaged"));
  }
  out.resize(stream.total_out);
  return out;
}

Result<std::string> unsnappy(ByteView bytes, std::size_t bytes_max) {
  constexpr std::string_view magic("\x82SNAPPY\0", 8);
  constexpr std::size_t header_bytes = 16;
  constexpr std::size_t expansion_max = 32;  // At best, snappy encodes 64 bytes in 3.
  std::string out;
  for (std::size_t at = 0; at < bytes.size();) {
    if (bytes.substr(at).starts_with(magic)) {
      at += header_bytes;
      continue;
    }
    wire::Reader reader(bytes.substr(at));
    const ByteView block = reader.read_buffer();
    std::size_t length = 0;
    const bool is_plausible = at > 0 && !block.empty() &&
                              snappy::GetUncompressedLength(block.data(), block.size(), &length) &&
                              length <= block.size() * expansion_max;
    if (is_plausible && out.size() + length > bytes_max) {
      return exceeds_memory(bytes_max);
    }
    const std::size_t before = out.size();
    out.resize(before + (is_plausible ? length : 0));
    if (!is_plausible || !snappy::RawUncompress(block.data(), block.size(), out.data() + before)) {
      return failure(ErrorCode::corrupt, fmt::format("offset {}: a snappy block is damaged or incomplete", at));
    }
    at += reader.position();
  }
  return out;
}

}  // namespace

Result<std::string> decompress(std::string_view name, std::string bytes, std::size_t bytes_max) {
  if (name.ends_with(".gz")) {
    return gunzip(bytes, bytes_max);
  }
  if (name.ends_with(".snappy")) {
    return unsnappy(bytes, bytes_max);
  }
  return Result<std::string>(std::move(bytes));
}

std::uint32_t adler(ByteView bytes, std::uint32_t before) {
  if (bytes.empty()) {
    return before;  // An empty view may be a null pointer, which would make zlib reset the checksum.
  }
  return static_cast<std::uint32_t>(::adler32_z(before, reinterpret_cast<const Bytef*>(bytes.data()), bytes.size()));
}

}  // namespace quorate::migrate
