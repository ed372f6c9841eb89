#pragma once

// The file in which a server persists its bootstrap state, as a single checksummed record
// (docs/internals/formats/data-directory.md).

#include <cstddef>
#include <string>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

// Large enough for three cluster descriptions, each with the maximum number of members and the longest addresses.
inline constexpr std::size_t founding_record_bytes_max = 1U << 20;

// These encode and decode the durable Paxos state, which the import record stores too. `accepted` receives the stored
// ballot of the accepted value, even if no value was accepted.
void pack_decree(Packer& packer, const paxos::Durable& decree);
[[nodiscard]] paxos::Durable unpack_decree(Unpacker& unpacker, paxos::Ballot& accepted);

void encode_founding_record(std::string& out, const paxos::FoundingState& state);
// Errors: corrupt; unsupported for what a newer version wrote.
Result<paxos::FoundingState> decode_founding_record(ByteView bytes);

}  // namespace quorate::formats
