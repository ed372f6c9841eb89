#pragma once

// The encoding of the cluster's membership (docs/internals/formats/entry.md). Log entries of kind 2 and snapshot
// headers carry the same bytes. The encoding has its own version and extensions, so new membership features change
// neither the log format nor the snapshot format.

#include <cstddef>
#include <string>
#include <string_view>

#include "replicated_log/raft/common/configuration.hpp"
#include "replicated_log/raft/common/configuration_limits.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

inline constexpr std::size_t configuration_members_max = 255;
inline constexpr std::size_t member_address_bytes_max = raft::address_bytes_max;
inline constexpr std::size_t removed_members_max = raft::tombstones_max;
inline constexpr std::size_t configuration_bytes_max = 512U << 10;

// Describes an invariant of raft::Configuration that `configuration` violates, or returns an empty string if it is
// valid. The decoders of all format versions return only valid configurations.
[[nodiscard]] std::string_view broken_rule(const raft::Configuration& configuration);

// Returns whether any server id is 0 or above 254.
[[nodiscard]] bool has_extended_ids(const raft::Configuration& configuration);

// Appends the encoded configuration, which must be valid and within the limits above.
void encode_configuration(std::string& out, const raft::Configuration& configuration);

// Errors: unsupported for a version, flag, role or extension that this binary does not know; corrupt for bytes
// that do not decode, lists that are not ascending, or an outgoing voter that is no member.
Result<raft::Configuration> decode_configuration(ByteView bytes);

// Returns the encoder and decoder in the form that raft::Core takes.
[[nodiscard]] raft::ConfigurationCodec configuration_codec();

}  // namespace quorate::formats
