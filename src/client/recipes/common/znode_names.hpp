#pragma once

// The names of the recipes' znodes (docs/internals/spec/recipes.md, chapter 2).

#include <cstdint>
#include <quorate/error.hpp>
#include <string>
#include <string_view>

#include "base/prng.hpp"
#include "wire/zookeeper/client/lock_line.hpp"

namespace quorate::client::recipes {

using wire::curator_writer_mark;
using wire::LineEntry;
using wire::lock_mark;
using wire::parse_line;
using wire::reader_mark;
using wire::sequence_digits;
using wire::sequence_number;

// A parent's sequence counter has 32 bits (T-08). Once it reaches `renew_at`, a recipe resets it by re-creating the
// parent when that is empty. Once it reaches `refuse_at`, the recipe fails with limit_reached.
struct SequenceLimits {
  std::int64_t renew_at = std::int64_t{1} << 30;
  std::int64_t refuse_at = (std::int64_t{1} << 31) - (std::int64_t{1} << 20);
};

// Errors: bad_arguments.
[[nodiscard]] zk::Result<void> check_recipe_path(std::string_view path);
[[nodiscard]] zk::Error sequence_used_up(std::string_view parent);

[[nodiscard]] std::string draw_hex(Prng& prng);  // Returns 32 random hex digits.
[[nodiscard]] std::string draw_uuid(Prng& prng);

}  // namespace quorate::client::recipes
