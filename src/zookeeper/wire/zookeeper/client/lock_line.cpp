#include "zookeeper/wire/zookeeper/client/lock_line.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace quorate::wire {
namespace {

std::string_view stem_of(const LineEntry& entry) {
  return std::string_view(entry.name).substr(0, entry.name.size() - sequence_digits);
}

}  // namespace

std::optional<std::int64_t> sequence_number(std::string_view name) {
  if (name.size() < sequence_digits) {
    return std::nullopt;
  }
  std::int64_t number = 0;
  for (const char digit : name.substr(name.size() - sequence_digits)) {
    if (digit < '0' || digit > '9') {
      return std::nullopt;
    }
    number = number * 10 + (digit - '0');
  }
  return number;
}

std::vector<LineEntry> parse_line(std::vector<std::string> names) {
  std::vector<LineEntry> line;
  line.reserve(names.size());
  for (std::string& name : names) {
    if (const std::optional<std::int64_t> number = sequence_number(name)) {
      LineEntry& entry = line.emplace_back(LineEntry{.name = std::move(name), .number = *number});
      entry.is_reader = stem_of(entry).ends_with(reader_mark) || stem_of(entry).ends_with("__READ__");
    }
  }
  std::ranges::sort(line, {}, [](const LineEntry& entry) { return std::tie(entry.number, entry.name); });
  for (std::size_t at = 1; at < line.size(); ++at) {
    LineEntry& before = line[at - 1];
    LineEntry& entry = line[at];
    if (!entry.name.starts_with("q_") || entry.number != before.number + 1) {
      continue;
    }
    if (stem_of(entry).ends_with(curator_writer_mark)) {
      entry.is_companion = before.name.starts_with("q_");
    } else if (stem_of(before).empty()) {
      before.is_companion = true;
      before.is_reader = entry.is_reader;
    }
  }
  return line;
}

}  // namespace quorate::wire
