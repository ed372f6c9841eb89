#pragma once

// A packed journal body (docs/internals/formats/journal.md) is a small index followed by the compressed body. The index
// has a Bloom filter of the changed paths, so a search for a rarely changed path can skip most bodies.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "support/base/bytes.hpp"
#include "support/base/result.hpp"

namespace quorate::wire {

// Returns nothing if the body does not decode. The body has at most journal_packed_bytes_max bytes. The level and its
// default are zstd's.
[[nodiscard]] std::optional<std::string> pack_journal_body(ByteView body, int compression_level = 3);
inline constexpr std::size_t journal_packed_bytes_max = 16U << 20;
// The only error is corrupt.
Result<std::string> unpack_journal_body(ByteView packed);

// Returns the unverified length of the index, given the first journal_index_head_bytes of a packed body.
inline constexpr std::size_t journal_index_head_bytes = 16;
[[nodiscard]] std::size_t journal_index_bytes(ByteView head);
// Lets a search skip a block. If the index is intact and rules out a change of `path` (or its subtree, if
// `is_recursive`), this returns a substitute body with only the block's exclusions, as a view into `index`. Otherwise
// it returns nothing.
[[nodiscard]] std::optional<ByteView> body_without(ByteView index, std::string_view path, bool is_recursive);

}  // namespace quorate::wire
