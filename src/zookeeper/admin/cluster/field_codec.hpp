#pragma once

// Encodes and decodes the records of reports.hpp by their fields(), for status frames and for the record of incidents.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "replicated_log/formats/packing.hpp"
#include "support/base/bytes.hpp"

namespace quorate::admin {

template <class T>
concept StatusNumber = std::is_enum_v<T> || std::is_unsigned_v<T>;

// Appends fields to a string. A record is preceded by its length, so that a later release can add fields to it.
class StatusWriter {
 public:
  explicit StatusWriter(std::string& out) : packer_(out) {}

  void operator()(const auto&... fields) { (write(fields), ...); }

 private:
  void write(const std::string& text) { packer_.write_sized(text); }
  template <class T>
  void write(const std::optional<T>& value) {
    write(value.has_value());
    if (value) {
      write(*value);
    }
  }
  template <class T>
  void write(const std::vector<T>& elements) {
    write(elements.size());
    for (const T& element : elements) {
      write(element);
    }
  }
  template <class T>
  void write(const T& value) {
    if constexpr (StatusNumber<T>) {
      packer_.write_varint(static_cast<std::uint64_t>(value));
    } else {
      std::string record;
      StatusWriter writer(record);
      T::fields(value, writer);
      write(record);
    }
  }

  formats::Packer packer_;
};

// Reads what a StatusWriter wrote. All lists together may have `elements_left` elements.
class StatusReader {
 public:
  StatusReader(ByteView bytes, std::size_t& elements_left) : unpacker_(bytes), elements_left_(elements_left) {}

  void operator()(auto&... fields) { ((ok() && unpacker_.remaining() > 0 ? read(fields) : void()), ...); }
  [[nodiscard]] bool ok() const { return unpacker_.ok(); }

 private:
  void read(std::string& text) { text = unpacker_.read_sized(); }
  template <class T>
  void read(std::optional<T>& value) {
    if (unpacker_.read_varint_up_to(1) == 1) {
      read(value.emplace());
    }
  }
  template <class T>
  void read(std::vector<T>& elements) {
    const std::size_t count = unpacker_.read_varint_up_to(elements_left_);
    for (elements_left_ -= ok() ? count : 0; elements.size() < count && ok();) {
      read(elements.emplace_back());
    }
  }
  template <class T>
  void read(T& value) {
    if constexpr (StatusNumber<T>) {
      value = static_cast<T>(unpacker_.read_varint_up_to(sizeof(T) == 1 ? UINT8_MAX : UINT64_MAX));
    } else {
      StatusReader reader(unpacker_.read_sized(), elements_left_);
      T::fields(value, reader);
      if (!reader.ok()) {
        unpacker_.fail();
      }
    }
  }

  formats::Unpacker unpacker_;
  std::size_t& elements_left_;
};

}  // namespace quorate::admin
