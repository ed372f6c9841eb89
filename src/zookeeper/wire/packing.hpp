#pragma once

// Encoding helpers for the ZooKeeper layer: the primitives of replicated_log/formats/packing.hpp, plus ACL schemes and
// switches.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "replicated_log/formats/packing.hpp"
#include "zookeeper/tree/common/types.hpp"

namespace quorate::wire {

using formats::append_at_most;
using formats::append_filled;
using formats::get_big;
using formats::get_little;
using formats::newer_than_known;
using formats::Packer;
using formats::put_big;
using formats::put_bytes;
using formats::put_little;
using formats::put_varint;
using formats::undecodable;
using formats::Unpacker;
using formats::varint_bytes;
using formats::varint_bytes_max;
using formats::zigzag;

// Writes an ACL scheme as its one-byte code in well_known_schemes, or as 0 followed by its name. The decoder accepts
// the name even for a scheme that has a code, so adding a code keeps older files readable. An unknown code comes from a
// newer version, and fails as unsupported.
void pack_scheme(Packer& packer, std::string_view scheme);
// A scheme's index is its code, and 0 means that the name follows. Only append to this table.
inline constexpr std::array<std::string_view, 8> well_known_schemes = {"",     "ip",   "digest", "super",
                                                                       "sasl", "x509", "world",  "auth"};
[[nodiscard]] inline std::uint8_t scheme_code(std::string_view scheme) {
  for (std::size_t code = 1; code < well_known_schemes.size(); ++code) {
    if (well_known_schemes[code] == scheme) {
      return static_cast<std::uint8_t>(code);
    }
  }
  return 0;
}
[[nodiscard]] inline std::string_view unpack_scheme(Unpacker& unpacker) {
  const std::uint8_t code = unpacker.read_byte();
  if (code == 0) {
    return unpacker.read_sized();
  }
  if (code >= well_known_schemes.size()) {
    unpacker.fail_unknown("a scheme's code");
    return empty_bytes;
  }
  return well_known_schemes[code];
}

// The switches are the bits of one varint. An unknown bit fails as unsupported, because ignoring it would silently
// change results.
void pack_switches(Packer& packer, const tree::Switches& switches);
[[nodiscard]] tree::Switches unpack_switches(Unpacker& unpacker);

}  // namespace quorate::wire
