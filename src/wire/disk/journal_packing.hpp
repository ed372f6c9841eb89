#pragma once

// The packed form of a journal block's body (docs/internals/formats/journal.md): a small index, and then the body
// compressed. The index has a Bloom filter of the changed paths, so a search for a quiet path reads little else.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "base/bytes.hpp"
#include "base/result.hpp"

namespace quorate::wire {

// Returns nothing if the body does not decode. The body has at most journal_packed_bytes_max bytes.
[[nodiscard]] std::optional<std::string> pack_journal_body(ByteView body);
inline constexpr std::size_t journal_packed_bytes_max = 16U << 20;
// The only error is corrupt.
Result<std::string> unpack_journal_body(ByteView packed);

// Returns the length of the index, from the first journal_index_head_bytes of a packed body. It is not verified yet.
inline constexpr std::size_t journal_index_head_bytes = 16;
[[nodiscard]] std::size_t journal_index_bytes(ByteView head);
// If the index verifies and shows that the block has no change of `path`, or of its subtree if `is_recursive`, this
// returns a body that has the block's exclusions and no entries. It views `index`.
[[nodiscard]] std::optional<ByteView> body_without(ByteView index, std::string_view path, bool is_recursive);

}  // namespace quorate::wire
