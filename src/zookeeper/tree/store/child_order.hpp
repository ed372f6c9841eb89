#pragma once

// The order in which children are listed. The protocol does not specify it (3.4), but client test suites expect
// ZooKeeper's order, which is that of a Java HashSet with an initial capacity of 8. Quorate reproduces that order for
// short lists.

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace quorate::tree {

// Longer lists come in the order of creation.
inline constexpr std::size_t ordered_children_max = 16;
inline constexpr std::size_t ordered_buckets_max = 32;  // The bucket count of a HashSet with that many names.

// Returns the name's bucket in a HashSet that has grown to `count` names. Within a bucket, names are in creation order.
// A name that is not valid UTF-8 gets an arbitrary bucket.
[[nodiscard]] std::uint32_t bucket_of(std::string_view name, std::size_t count);

}  // namespace quorate::tree
