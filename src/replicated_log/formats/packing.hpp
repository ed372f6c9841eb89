#pragma once

// The encoding primitives of Quorate's formats (docs/internals/formats/): little-endian fixed-width integers, LEB128
// varints, zigzag varints for signed values, and length-prefixed bytes. The big-endian helpers are for the client
// protocol.

#include <algorithm>
#include <bit>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

template <std::unsigned_integral T>
constexpr T to_order(T value, std::endian order) {
  return order == std::endian::native ? value : std::byteswap(value);
}

// Writes the number at `at` and returns a pointer past it.
template <std::integral T>
char* put_big(char* at, T value) {
  const auto bits = to_order(static_cast<std::make_unsigned_t<T>>(value), std::endian::big);
  std::memcpy(at, &bits, sizeof bits);
  return at + sizeof bits;
}
template <std::integral T>
char* put_little(char* at, T value) {
  const auto bits = to_order(static_cast<std::make_unsigned_t<T>>(value), std::endian::little);
  std::memcpy(at, &bits, sizeof bits);
  return at + sizeof bits;
}
inline char* put_bytes(char* at, ByteView bytes) {
  if (!bytes.empty()) {  // memcpy must not get the null pointer of a null view.
    std::memcpy(at, bytes.data(), bytes.size());
  }
  return at + bytes.size();
}
template <std::integral T>
T get_big(const char* at) {
  std::make_unsigned_t<T> bits;
  std::memcpy(&bits, at, sizeof bits);
  return static_cast<T>(to_order(bits, std::endian::big));
}
template <std::integral T>
T get_little(const char* at) {
  std::make_unsigned_t<T> bits;
  std::memcpy(&bits, at, sizeof bits);
  return static_cast<T>(to_order(bits, std::endian::little));
}

// Appends `bytes` bytes, which `fill(char*)` writes. The string grows once and is not zeroed first. The callback's size
// argument is ignored, because libstdc++ 12 passes the new capacity instead of the requested size.
template <class Fill>
void append_filled(std::string& out, std::size_t bytes, Fill fill) {
  const std::size_t start = out.size();
  out.resize_and_overwrite(start + bytes, [&](char* data, std::size_t) {
    fill(data + start);
    return start + bytes;
  });
}

// Appends at most `bytes_max` bytes. `fill(char*)` writes them and returns a pointer past the last one.
template <class Fill>
void append_at_most(std::string& out, std::size_t bytes_max, Fill fill) {
  const std::size_t start = out.size();
  out.resize_and_overwrite(
      start + bytes_max, [&](char* data, std::size_t) { return static_cast<std::size_t>(fill(data + start) - data); });
}

constexpr std::uint64_t zigzag(std::int64_t value) {
  return (static_cast<std::uint64_t>(value) << 1) ^ static_cast<std::uint64_t>(value >> 63);
}
constexpr std::int64_t unzigzag(std::uint64_t value) {
  return static_cast<std::int64_t>((value >> 1) ^ (~(value & 1) + 1));
}

inline constexpr std::size_t varint_bytes_max = 10;
[[nodiscard]] inline std::size_t varint_bytes(std::uint64_t value) {
  constexpr std::uint64_t two_bytes_end = 1U << 14;
  if (value < two_bytes_end) {
    return value < 0x80 ? 1 : 2;
  }
  return (static_cast<std::size_t>(std::bit_width(value)) + 6) / 7;
}
// Writes at most varint_bytes_max bytes at `at` and returns a pointer past them.
inline char* put_varint(char* at, std::uint64_t value) {
  while (value >= 0x80) {
    *at++ = static_cast<char>((value & 0x7F) | 0x80);
    value >>= 7;
  }
  *at++ = static_cast<char>(value);
  return at;
}

// Appends encoded fields to a string, which the caller may reuse.
class Packer {
 public:
  explicit Packer(std::string& out) : out_(out) {}

  void write_byte(std::uint8_t value) { out_.push_back(static_cast<char>(value)); }
  void write_fixed32(std::uint32_t value);
  void write_fixed64(std::uint64_t value);
  void write_varint(std::uint64_t value);
  void write_zigzag(std::int64_t value) { write_varint(zigzag(value)); }
  void write_raw(ByteView bytes) { out_.append(bytes); }
  void write_sized(ByteView bytes);     // Writes the length as a varint, then the bytes. Null is written as empty.
  void write_nullable(ByteView bytes);  // Writes the length + 1 as a varint, then the bytes. Null is written as 0.

 private:
  std::string& out_;
};

// Reads the fields that Packer writes, without allocating. Failure is sticky: once a field is truncated, too large or
// not in its shortest encoding, all reads return zero or an empty view.
class Unpacker {
 public:
  explicit Unpacker(ByteView bytes) : begin_(bytes.data()), at_(begin_), end_(begin_ + bytes.size()) {}

  std::uint8_t read_byte();
  std::uint32_t read_fixed32();
  std::uint64_t read_fixed64();
  // Most numbers take one byte.
  std::uint64_t read_varint() {
    if (at_ != end_ && static_cast<std::uint8_t>(*at_) < 0x80) [[likely]] {
      return static_cast<std::uint8_t>(*at_++);
    }
    return read_long_varint();
  }
  std::uint64_t read_varint_up_to(std::uint64_t limit);
  std::int64_t read_zigzag() { return unzigzag(read_varint()); }
  std::int32_t read_zigzag32();
  ByteView read_raw(std::size_t length);
  ByteView read_sized();
  ByteView read_nullable();
  // Reads an element count. Fails if that many elements of `element_bytes_min` bytes exceed the remaining input
  // (S-103).
  std::size_t read_count(std::size_t element_bytes_min);

  [[nodiscard]] bool ok() const { return ok_; }
  void fail() {
    ok_ = false;
    end_ = at_;  // With no input left, later reads fail without having to test ok_.
  }
  // Fails for a value that only a newer version can have written; `what` is a literal that names it.
  void fail_unknown(const char* what) {
    unknown_ = ok_ ? what : unknown_;
    fail();
  }
  // Returns the argument of fail_unknown() if that call was the first failure, and nullptr otherwise.
  [[nodiscard]] const char* unknown() const { return unknown_; }
  [[nodiscard]] std::size_t remaining() const { return static_cast<std::size_t>(end_ - at_); }  // 0 after a failure.
  [[nodiscard]] std::size_t position() const { return static_cast<std::size_t>(at_ - begin_); }
  [[nodiscard]] bool finished() const { return ok_ && remaining() == 0; }

 private:
  std::uint64_t read_long_varint();

  const char* begin_;
  const char* at_;
  const char* end_;
  const char* unknown_ = nullptr;
  bool ok_ = true;
};

// Returns the error for a format version or field, named by `what`, that this binary does not know. Such data is always
// reported as `unsupported`. It is never treated as corrupt or ignored.
[[nodiscard]] std::unexpected<Error> newer_than_known(std::string_view format, std::string_view what);
// Returns the error for a failed `unpacker`: unsupported if it met an unknown value, and corrupt otherwise.
[[nodiscard]] std::unexpected<Error> undecodable(const Unpacker& unpacker, std::string_view format,
                                                 std::string_view what);

inline ByteView Unpacker::read_raw(std::size_t length) {
  if (length > remaining()) [[unlikely]] {
    fail();
    return empty_bytes;
  }
  at_ += length;
  return length == 0 ? empty_bytes : ByteView(at_ - length, length);
}

inline std::uint8_t Unpacker::read_byte() {
  if (at_ == end_) [[unlikely]] {
    fail();
    return 0;
  }
  return static_cast<std::uint8_t>(*at_++);
}

inline std::uint64_t Unpacker::read_varint_up_to(std::uint64_t limit) {
  const std::uint64_t value = read_varint();
  if (value > limit) [[unlikely]] {
    fail();
    return 0;
  }
  return value;
}

inline ByteView Unpacker::read_sized() {
  const std::uint64_t length = read_varint();
  return read_raw(static_cast<std::size_t>(std::min<std::uint64_t>(length, SIZE_MAX)));
}

inline std::uint64_t Unpacker::read_fixed64() {
  const ByteView part = read_raw(sizeof(std::uint64_t));
  return part.empty() ? 0 : get_little<std::uint64_t>(part.data());
}

// The slow path of read_varint(): the input is empty, or its first byte has the continuation bit set.
inline std::uint64_t Unpacker::read_long_varint() {
  if (remaining() >= 2 && static_cast<std::int8_t>(at_[1]) > 0) {
    at_ += 2;
    return (static_cast<std::uint8_t>(at_[-2]) & 0x7FU) | std::uint64_t{static_cast<std::uint8_t>(at_[-1])} << 7U;
  }
  std::uint64_t value = 0;
  unsigned shift = 0;
  for (const char* at = at_; at != end_ && shift < 64; shift += 7) {
    const std::uint64_t byte = static_cast<std::uint8_t>(*at++);
    value |= (byte & 0x7FU) << shift;
    if (byte < 0x80) {
      // Rejects an overlong encoding (the last byte is zero) and overflow (the tenth byte holds more than one bit).
      if (byte == 0 || (shift == 63 && byte > 1)) {
        break;
      }
      at_ = at;
      return value;
    }
  }
  fail();
  return 0;
}

inline std::int32_t Unpacker::read_zigzag32() {
  const std::int64_t value = read_zigzag();
  if (value < std::numeric_limits<std::int32_t>::min() || value > std::numeric_limits<std::int32_t>::max()) {
    fail();
    return 0;
  }
  return static_cast<std::int32_t>(value);
}

inline std::size_t Unpacker::read_count(std::size_t element_bytes_min) {
  const std::uint64_t count = read_varint();
  if (count > remaining() / element_bytes_min) {
    fail();
    return 0;
  }
  return count;
}

// Checks that no extension remains. Extensible formats end in a list of extensions, each a varint tag (ascending) and
// length-prefixed bytes. A well-formed one must come from a newer version, and fails the unpacker as unsupported. Other
// trailing bytes fail it as corrupt. `what` must be a string literal.
void read_no_extensions(Unpacker& unpacker, const char* what);
// Consumes the next extension and returns its bytes, if it has this tag.
[[nodiscard]] std::optional<ByteView> take_extension(Unpacker& unpacker, std::uint64_t tag);

}  // namespace quorate::formats
