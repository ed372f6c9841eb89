#pragma once

// Limits that several modules share, and compile-time checks of their relations. A limit that only one module uses is
// defined in that module.

#include <cstddef>

namespace quorate::limits {

// The default limit of a client frame's payload (jute.maxbuffer, protocol 1.1), and the highest configurable one.
inline constexpr std::size_t frame_bytes_default = 0xFFFFF;
inline constexpr std::size_t frame_bytes_ceiling = 64U << 20;

// A log entry has to hold the largest request together with its ids and credentials.
inline constexpr std::size_t credentials_bytes_max = 64U << 10;
inline constexpr std::size_t entry_bytes_max = frame_bytes_ceiling + credentials_bytes_max + 1024;

// A batch is the entries that one iteration of the event loop proposes. It is one record on disk, and one peer message.
inline constexpr std::size_t batch_bytes_soft = 4U << 20;  // A batch is closed when it reaches this.
inline constexpr std::size_t batch_entries_max = 16384;
inline constexpr std::size_t batch_bytes_max = batch_bytes_soft + entry_bytes_max;

// The size of any batch must fit into the decoder's 32-bit lengths.
static_assert(batch_bytes_max < (std::size_t{1} << 31));

inline constexpr std::size_t password_bytes = 16;
inline constexpr std::size_t servers_max = 254;  // In one cluster, observers included.

}  // namespace quorate::limits
