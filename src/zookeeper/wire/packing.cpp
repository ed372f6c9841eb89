#include "zookeeper/wire/packing.hpp"

namespace quorate::wire {

void pack_scheme(Packer& packer, std::string_view scheme) {
  const std::uint8_t code = scheme_code(scheme);
  packer.write_byte(code);
  if (code == 0) {
    packer.write_sized(scheme);
  }
}

void pack_switches(Packer& packer, const tree::Switches& switches) {
  packer.write_varint((switches.skip_acl ? 1U : 0U) | (switches.enforce_quota ? 2U : 0U) |
                      (switches.extended_types ? 4U : 0U) | (switches.reconfig_enabled ? 8U : 0U) |
                      (switches.leases ? 16U : 0U) | (switches.has_ff_sessions ? 32U : 0U) |
                      (switches.has_wide_counters ? 64U : 0U));
}

tree::Switches unpack_switches(Unpacker& unpacker) {
  constexpr std::uint64_t known_bits = 127;
  const std::uint64_t bits = unpacker.read_varint();
  if ((bits & ~known_bits) != 0) {
    unpacker.fail_unknown("a switch");
    return {};
  }
  return {.skip_acl = (bits & 1) != 0,
          .enforce_quota = (bits & 2) != 0,
          .extended_types = (bits & 4) != 0,
          .reconfig_enabled = (bits & 8) != 0,
          .leases = (bits & 16) != 0,
          .has_ff_sessions = (bits & 32) != 0,
          .has_wide_counters = (bits & 64) != 0};
}

}  // namespace quorate::wire
