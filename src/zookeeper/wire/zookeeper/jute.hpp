#pragma once

// ZooKeeper's binary encoding (protocol 1.2): big-endian, length-prefixed, -1 for null.

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/base/bytes.hpp"
#include "zookeeper/wire/packing.hpp"

namespace quorate::wire {

// Reads Jute fields without allocating (S-103). The returned views point into the input. Failure is sticky: after a
// truncated or oversized field, ok() is false and all reads return zero or a null view. The functions are inline
// because every request passes through them.
class Reader {
 public:
  explicit Reader(ByteView bytes) : begin_(bytes.data()), at_(begin_), end_(begin_ + bytes.size()) {}

  std::int32_t read_int() { return read_number<std::int32_t>(); }
  std::int64_t read_long() { return read_number<std::int64_t>(); }
  bool read_bool() { return read_number<std::int8_t>() != 0; }
  std::uint8_t read_byte() { return static_cast<std::uint8_t>(read_number<std::int8_t>()); }
  ByteView read_buffer();                                   // Returns a null view for the length -1.
  std::string_view read_string() { return read_buffer(); }  // Does not validate UTF-8 (see protocol 5).
  // read_count() reads a vector's element count. It returns null_vector for -1, and 0 for other negative counts. It
  // fails if that many elements of `element_bytes_min` bytes exceed the remaining input (S-102).
  static constexpr std::int32_t null_vector = -1;
  std::int32_t read_count(std::size_t element_bytes_min);

  [[nodiscard]] bool ok() const { return ok_; }
  void fail() {
    ok_ = false;
    end_ = at_;  // With no input left, later reads fail without having to test ok_.
  }
  [[nodiscard]] std::size_t remaining() const { return static_cast<std::size_t>(end_ - at_); }  // 0 after a failure.
  [[nodiscard]] std::size_t position() const { return static_cast<std::size_t>(at_ - begin_); }

 private:
  template <std::signed_integral T>
  T read_number() {
    if (remaining() < sizeof(T)) [[unlikely]] {
      fail();
      return 0;
    }
    const T value = get_big<T>(at_);
    at_ += sizeof(T);
    return value;
  }

  const char* begin_;
  const char* at_;
  const char* end_;
  bool ok_ = true;
};

inline ByteView Reader::read_buffer() {
  const std::int32_t length = read_int();
  const auto bytes = static_cast<std::size_t>(length);
  if (!ok_ || length < 0 || bytes > remaining()) [[unlikely]] {
    if (length != -1) {
      fail();
    }
    return null_bytes;
  }
  at_ += bytes;
  return {at_ - bytes, bytes};
}

inline std::int32_t Reader::read_count(std::size_t element_bytes_min) {
  const std::int32_t count = read_int();
  if (count < 0) {
    return count == null_vector ? null_vector : 0;
  }
  if (static_cast<std::size_t>(count) > remaining() / element_bytes_min) {
    fail();
    return 0;
  }
  return count;
}

// Appends Jute fields to a string, which the caller may reuse.
class Writer {
 public:
  explicit Writer(std::string& out) : out_(out) {}

  void write_int(std::int32_t value);
  void write_long(std::int64_t value);
  void write_bool(bool value);
  void write_buffer(ByteView bytes);         // A null view becomes -1.
  void write_string(std::string_view text);  // A null view is written as "" (protocol 1.2).
  // begin_frame() reserves the length field, and end_frame() fills it in once the payload is written.
  [[nodiscard]] std::size_t begin_frame();
  void end_frame(std::size_t frame);

  // Overwrites an earlier int, such as a count that is known only at the end.
  void patch_int(std::size_t at, std::int32_t value);
  // Appends `bytes` bytes, which `fill(char*)` writes.
  template <class Fill>
  void write_filled(std::size_t bytes, Fill fill) {
    append_filled(out_, bytes, fill);
  }

  [[nodiscard]] std::size_t size() const { return out_.size(); }

 private:
  std::string& out_;
};

}  // namespace quorate::wire
