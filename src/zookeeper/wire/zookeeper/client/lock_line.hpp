#pragma once

// Parses the names of a lock's child znodes (docs/internals/spec/recipes.md, 2.1), for the recipes and the console.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::wire {

inline constexpr std::size_t sequence_digits = 10;

// Returns the ten-digit number at the end of a name, or nothing if there is none.
[[nodiscard]] std::optional<std::int64_t> sequence_number(std::string_view name);

// A child znode in a lock's queue.
struct LineEntry {
  std::string name{};
  std::int64_t number = 0;
  bool is_reader = false;
  bool is_companion = false;  // An extra znode of a contender whose main, named znode is also in the queue.
};

// The children whose names end in ten digits, in the order of those numbers.
[[nodiscard]] std::vector<LineEntry> parse_line(std::vector<std::string> names);

inline constexpr std::string_view lock_mark = "__lock__";
inline constexpr std::string_view reader_mark = "__rlock__";
inline constexpr std::string_view curator_writer_mark = "__WRIT__";

}  // namespace quorate::wire
