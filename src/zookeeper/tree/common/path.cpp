#include "zookeeper/tree/common/path.hpp"

#include <array>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "support/base/ensure.hpp"

namespace quorate::tree {
namespace {

enum class ByteClass : std::uint8_t { plain, slash, refused, multibyte };

constexpr std::array<ByteClass, 256> make_classes() {
  std::array<ByteClass, 256> classes{};
  for (std::size_t byte = 0; byte < classes.size(); ++byte) {
    if (byte < 0x20 || byte == 0x7F) {
      classes[byte] = ByteClass::refused;
    } else if (byte >= 0x80) {
      classes[byte] = ByteClass::multibyte;
    }
  }
  classes['/'] = ByteClass::slash;
  return classes;
}
constexpr std::array<ByteClass, 256> classes = make_classes();

constexpr std::uint32_t byte_at(std::string_view text, std::size_t index) {
  return static_cast<unsigned char>(text[index]);
}

constexpr bool is_continuation(std::string_view text, std::size_t index) {
  return index < text.size() && (byte_at(text, index) & 0xC0U) == 0x80U;
}

// Returns the length of the multibyte character at `index`, or 0 if a path may not contain it. Four-byte characters are
// rejected because Java sees them as surrogates. Overlong forms, encoded surrogates and stray bytes are rejected
// because Java decodes them as U+FFFD.
std::size_t allowed_multibyte(std::string_view text, std::size_t index) {
  const std::uint32_t lead = byte_at(text, index);
  if (lead >= 0xC2 && lead <= 0xDF) {
    if (!is_continuation(text, index + 1)) {
      return 0;
    }
    const std::uint32_t code = ((lead & 0x1FU) << 6U) | (byte_at(text, index + 1) & 0x3FU);
    return code >= 0xA0 ? 2 : 0;
  }
  if (lead < 0xE0 || lead > 0xEF || !is_continuation(text, index + 1) || !is_continuation(text, index + 2)) {
    return 0;
  }
  const std::uint32_t code =
      ((lead & 0x0FU) << 12U) | ((byte_at(text, index + 1) & 0x3FU) << 6U) | (byte_at(text, index + 2) & 0x3FU);
  const bool refused = code < 0x800 || (code >= 0xD800 && code <= 0xF8FF) || code >= 0xFFF0;
  return refused ? 0 : 3;
}

bool is_valid_component(std::string_view name) {
  return !name.empty() && name != "." && name != "..";
}

// Returns zero only if the eight bytes are printable ASCII and contain neither "//" nor "/.".
std::uint64_t unusual_bits(const char* bytes) {
  constexpr std::uint64_t ones = 0x0101010101010101;
  std::uint64_t word = 0;
  std::memcpy(&word, bytes, sizeof word);
  const std::uint64_t following = std::endian::native == std::endian::little ? word >> 8U : word << 8U;
  const std::uint64_t pairs = (word ^ (ones * '/')) | ((following | ones) ^ (ones * '/'));  // '.' | 1 is '/'.
  // Each term sets a byte's highest bit: for 0x80 and above, for 0x7F, below 0x20, and for a zero in `pairs`.
  return (word | (word + ones) | (word - ones * 0x20) | (pairs - ones)) & (ones * 0x80);
}

// A fast path that accepts most valid paths, eight bytes at a time. The words overlap by a byte, so that every pair of
// adjacent bytes is checked.
bool is_ordinary_path(std::string_view path) {
  constexpr std::size_t word_bytes = sizeof(std::uint64_t);
  if (path.size() < word_bytes || path.back() == '/') {
    return false;
  }
  const std::size_t last = path.size() - word_bytes;
  std::uint64_t unusual = unusual_bits(path.data() + last);
  for (std::size_t at = 0; at < last; at += word_bytes - 1) {
    unusual |= unusual_bits(path.data() + at);
  }
  return unusual == 0;
}

[[gnu::noinline]] bool has_valid_components(std::string_view path) {
  std::size_t component = 1;  // Where the current component starts.
  std::size_t index = 1;
  while (index < path.size()) {
    switch (classes[byte_at(path, index)]) {
      case ByteClass::plain:
        ++index;
        break;
      case ByteClass::slash:
        if (!is_valid_component(path.substr(component, index - component))) {
          return false;
        }
        component = ++index;
        break;
      case ByteClass::multibyte: {
        const std::size_t length = allowed_multibyte(path, index);
        if (length == 0) {
          return false;
        }
        index += length;
        break;
      }
      case ByteClass::refused:
        return false;
    }
  }
  return is_valid_component(path.substr(component));
}

}  // namespace

[[gnu::flatten]] bool is_valid_path(std::string_view path) {
  return path.starts_with('/') && (is_ordinary_path(path) || path.size() == 1 || has_valid_components(path));
}

bool is_protected(std::string_view path) {
  return path == "/" || path == "/zookeeper" || path == "/zookeeper/quota" || path == "/zookeeper/config";
}

std::string_view parent_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  ensure(slash != std::string_view::npos, "only a path with a '/' has a parent");
  return slash == 0 ? std::string_view{"/"} : path.substr(0, slash);
}

std::string_view name_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  ensure(slash != std::string_view::npos, "only a path with a '/' has a name");
  return path.substr(slash + 1);
}

}  // namespace quorate::tree
