#pragma once

// Finds where two values or two ACLs differ, for displays that have no space to show both in full (H-520).

#include <cstddef>
#include <quorate/types.hpp>
#include <string_view>
#include <vector>

namespace quorate::history {

// A slice of a value that does not split a UTF-8 character.
struct ValuePiece {
  std::size_t offset = 0;
  std::string_view bytes{};
};

// A place where two values differ, with some of what surrounds it. The two pieces are never equal.
struct ValueDifference {
  std::size_t offset = 0;  // The offset in the old value of the first differing byte.
  ValuePiece before{};
  ValuePiece after{};
};

struct ValueDifferences {
  std::vector<ValueDifference> places{};  // Empty only if the values are equal.
  bool has_more = false;                  // The values also differ outside these places.
};

// Returns the first `places_max` differences. Each piece has at most `bytes_max` differing bytes, plus context. Runs in
// time linear in the size of the values.
[[nodiscard]] ValueDifferences find_differences(std::string_view before, std::string_view after, std::size_t places_max,
                                                std::size_t bytes_max);

// At most `bytes_max` bytes from the beginning, without cutting a UTF-8 character in two.
[[nodiscard]] std::string_view head_of(std::string_view value, std::size_t bytes_max);

// The entries of `acl` that `other` lacks, or has less often.
[[nodiscard]] zk::Acl entries_missing_in(const zk::Acl& acl, const zk::Acl& other);

}  // namespace quorate::history
