#pragma once

// The tags that identify descriptors in a loop's poller. The top byte is the kind, and the meaning of the lower bytes
// depends on it.

#include <cstdint>
#include <utility>

#include "support/net/poller.hpp"

namespace quorate::host {

enum class TagKind : std::uint8_t {
  inbox,
  signals,
  listener,
  connection,
  lingering,
  peer_listener,
  peer_link,
  peer_names
};

constexpr std::uint32_t tag_life_bits = 24;

constexpr net::Tag make_tag(TagKind kind, std::uint32_t slot = 0, std::uint32_t life = 0) {
  return net::Tag{(static_cast<std::uint64_t>(kind) << 56U) |
                  (static_cast<std::uint64_t>(life & ((1U << tag_life_bits) - 1)) << 32U) | slot};
}
constexpr TagKind kind_of(net::Tag tag) {
  return static_cast<TagKind>(std::to_underlying(tag) >> 56U);
}
constexpr std::uint32_t slot_of(net::Tag tag) {
  return static_cast<std::uint32_t>(std::to_underlying(tag));
}
}  // namespace quorate::host
