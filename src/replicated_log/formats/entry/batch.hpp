#pragma once

// A batch is a run of entries with the same term and time. It is the unit of storage and replication (design chapters 3
// and 8). A batch carries its own checksum, so the same bytes can go to disk and to the peers.

#include <span>
#include <string>
#include <vector>

#include "replicated_log/raft/common/types.hpp"
#include "support/base/bytes.hpp"
#include "support/base/limits.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

inline constexpr std::size_t batch_header_bytes = 44;
inline constexpr std::size_t batch_entry_overhead_max = 6;  // A varint for the length, and the kind.
// The largest batch was one byte short of the soft limit when the largest possible entry was added.
inline constexpr std::size_t batch_encoded_bytes_max =
    batch_header_bytes + limits::batch_bytes_max + batch_entry_overhead_max;

// Appends one batch. The entries are contiguous, share term and time, and are no more than batch_length() allows.
void encode_batch(std::string& out, std::span<const raft::Entry> entries);

// Decodes the batch at the start of `bytes`, appends its entries to `into`, and returns its encoded size. The commands
// are slices of `bytes`. On error, `into` is unchanged. Errors: corrupt (truncated, bad checksum, invalid counts or
// lengths), unsupported (a newer version or an unknown kind of entry).
Result<std::size_t> decode_batch(const Blob& bytes, std::vector<raft::Entry>& into);

// Returns the unverified size of the batch at the start of `bytes`, or batch_header_bytes if no batch begins there.
[[nodiscard]] std::size_t peek_batch_bytes(ByteView bytes);

// Returns how many leading entries form one batch, which is at least 1 unless `entries` is empty. A batch is contiguous
// and has one term and time. It ends after limits::batch_entries_max entries, or with the entry that reaches
// limits::batch_bytes_soft.
[[nodiscard]] std::size_t batch_length(std::span<const raft::Entry> entries);

}  // namespace quorate::formats
