#pragma once

// The names of the recipes' znodes (docs/internals/spec/recipes.md, chapter 2).

#include <cstdint>
#include <optional>
#include <quorate/error.hpp>
#include <string>
#include <string_view>

#include "support/base/prng.hpp"
#include "zookeeper/wire/zookeeper/client/lock_line.hpp"

namespace quorate::client::recipes {

using wire::curator_writer_mark;
using wire::LineEntry;
using wire::lock_mark;
using wire::parse_line;
using wire::reader_mark;
using wire::sequence_digits;
using wire::sequence_number;

// The range of a parent's sequence counter that a recipe uses (T-08). Once the counter reaches `renew_at`, the recipe
// resets it by re-creating the parent when that is empty. Once it reaches `refuse_at`, the recipe fails with
// limit_reached. The defaults are for counters of 32 bits.
struct SequenceLimits {
  static constexpr std::int64_t narrow_renew_at = std::int64_t{1} << 30;

  std::int64_t renew_at = narrow_renew_at;
  std::int64_t refuse_at = (std::int64_t{1} << 31) - (std::int64_t{1} << 20);

  // Whether `number` is so high that the recipe has to ask if the cluster has wide counters.
  [[nodiscard]] bool depend_on_width(std::int64_t number) const {
    return number >= narrow_renew_at && renew_at <= narrow_renew_at;
  }
};

// With wide counters, a lock still keeps to ten digits. The other libraries that may share it overlook a contender with
// a longer number, or sort it first.
inline constexpr SequenceLimits wide_lock_limits{.renew_at = 9'000'000'000, .refuse_at = 9'999'000'000};

// Returns a lock's limits on a cluster whose counters go on beyond 31 bits. Unless the operator has made all counters
// wide, the lock is still reset early, which suits clients that parse only 32 bits and an export to ZooKeeper.
constexpr SequenceLimits widened_lock_limits(bool has_wide_counters) {
  return has_wide_counters ? wide_lock_limits : SequenceLimits{.refuse_at = wide_lock_limits.refuse_at};
}

// The name of a queue's item is `entry-`, a priority of three digits, `-` and a sequence number of at least ten digits.
inline constexpr std::size_t item_prefix_bytes = 10;
// Returns that number, or nothing for any other name.
[[nodiscard]] std::optional<std::int64_t> item_number(std::string_view name);

// Errors: bad_arguments.
[[nodiscard]] zk::Result<void> check_recipe_path(std::string_view path);
[[nodiscard]] zk::Error sequence_used_up(std::string_view parent);

[[nodiscard]] std::string draw_hex(Prng& prng);  // Returns 32 random hex digits.
[[nodiscard]] std::string draw_uuid(Prng& prng);

}  // namespace quorate::client::recipes
