#pragma once

// The names of the recipes' znodes (docs/internals/spec/recipes.md, chapter 2).

#include <cstdint>
#include <optional>
#include <quorate/error.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/prng.hpp"

namespace quorate::client::recipes {

inline constexpr std::size_t sequence_digits = 10;

// A parent's counter has 32 bits (T-08). From `renew_at` on, a recipe replaces the parent when it finds it empty, which
// starts the counter anew. From `refuse_at` on, it fails with limit_reached.
struct SequenceLimits {
  std::int64_t renew_at = std::int64_t{1} << 30;
  std::int64_t refuse_at = (std::int64_t{1} << 31) - (std::int64_t{1} << 20);
};

// An empty `name` keeps the slash, as a sequential znode without a prefix needs.
[[nodiscard]] std::string child_path(std::string_view parent, std::string_view name);
// Errors: bad_arguments.
[[nodiscard]] zk::Result<void> check_recipe_path(std::string_view path);
[[nodiscard]] zk::Error sequence_used_up(std::string_view parent);

[[nodiscard]] std::string hex_digits(std::uint64_t value);  // Sixteen.
[[nodiscard]] std::string draw_hex(Prng& prng);             // Thirty-two digits.
[[nodiscard]] std::string draw_uuid(Prng& prng);

// The ten digits that end a name; nullopt if it ends otherwise.
[[nodiscard]] std::optional<std::int64_t> sequence_number(std::string_view name);

// One child of a lock's path that counts.
struct LineEntry {
  std::string name{};
  std::int64_t number = 0;
  bool is_reader = false;
  bool is_companion = false;  // The bare or the third znode of a contender whose named znode is in the line too.
};

// The children whose names end in ten digits, in the order of those numbers.
[[nodiscard]] std::vector<LineEntry> parse_line(std::vector<std::string> names);

inline constexpr std::string_view lock_mark = "__lock__";
inline constexpr std::string_view reader_mark = "__rlock__";
inline constexpr std::string_view curator_writer_mark = "__WRIT__";

}  // namespace quorate::client::recipes
