#include "admin/cluster/report_codec.hpp"

#include <type_traits>

#include "formats/packing.hpp"

namespace quorate::admin {
namespace {

// The element count is limited, because an empty record takes one byte on the wire and hundreds in memory.
constexpr std::size_t status_elements_max = 4096;

template <class T>
concept StatusNumber = std::is_enum_v<T> || std::is_unsigned_v<T>;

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

}  // namespace

std::string encode_status(const StatusMessage& message) {
  std::string payload;
  StatusWriter writer(payload);
  StatusMessage::fields(message, writer);
  return payload;
}

Result<StatusMessage> decode_status(ByteView payload) {
  std::size_t elements_left = status_elements_max;
  StatusReader reader(payload, elements_left);
  StatusMessage message;
  StatusMessage::fields(message, reader);
  if (!reader.ok()) {
    return failure(ErrorCode::corrupt, "the status message is malformed");
  }
  return message;
}

}  // namespace quorate::admin
