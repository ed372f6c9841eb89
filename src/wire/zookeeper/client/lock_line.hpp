#pragma once

// What the names of a lock's children mean (docs/internals/spec/recipes.md, 2.1), for the recipes and for the console.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::wire {

inline constexpr std::size_t sequence_digits = 10;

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

}  // namespace quorate::wire
