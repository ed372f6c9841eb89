#pragma once

// For tests of formats: hexadecimal text, and random bytes and numbers.

#include <charconv>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "support/base/bytes.hpp"
#include "support/base/prng.hpp"

namespace quorate::formats::testing {

inline std::string unhex(std::string_view hex) {
  std::string bytes;
  for (std::size_t i = 0; i + 1 < hex.size(); i += 2) {
    unsigned value = 0;
    std::from_chars(hex.data() + i, hex.data() + i + 2, value, 16);
    bytes.push_back(static_cast<char>(value));
  }
  return bytes;
}

inline std::string hex(ByteView bytes) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const char byte : bytes) {
    const auto value = static_cast<unsigned char>(byte);
    text.push_back(digits[value >> 4]);
    text.push_back(digits[value & 0xF]);
  }
  return text;
}

inline std::string random_bytes(Prng& prng, std::size_t length) {
  std::string bytes(length, '\0');
  for (char& byte : bytes) {
    byte = static_cast<char>(prng.below(256));
  }
  return bytes;
}

// Returns a number of random bit width, so that all magnitudes and boundary values occur.
inline std::uint64_t random_number(Prng& prng) {
  const std::uint64_t bits = prng.below(65);
  return bits == 0 ? 0 : prng.next_u64() >> (64 - bits);
}
inline std::int64_t random_signed(Prng& prng) {
  const auto value = static_cast<std::int64_t>(random_number(prng) >> 1);
  return prng.chance(1, 2) ? value : -value - 1;
}

}  // namespace quorate::formats::testing
