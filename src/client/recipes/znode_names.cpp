#include "client/recipes/znode_names.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

#include "tree/path.hpp"

namespace quorate::client::recipes {
namespace {

std::string_view stem_of(const LineEntry& entry) {
  return std::string_view(entry.name).substr(0, entry.name.size() - sequence_digits);
}

}  // namespace

std::string child_path(std::string_view parent, std::string_view name) {
  std::string path(parent == "/" ? "" : parent);
  return path.append("/").append(name);
}

zk::Result<void> check_recipe_path(std::string_view path) {
  if (!tree::is_valid_path(path)) {
    return zk::error(zk::Code::bad_arguments, "'" + std::string(path) + "' is not a valid path");
  }
  return {};
}

zk::Error sequence_used_up(std::string_view parent) {
  return {.code = zk::Code::limit_reached,
          .message = std::string(parent) + ": its sequence numbers are used up; they start anew once it is empty"};
}

std::string hex_digits(std::uint64_t value) {
  std::string digits(16, '0');
  for (auto digit = digits.rbegin(); digit != digits.rend(); ++digit, value >>= 4U) {
    *digit = "0123456789abcdef"[value & 15U];
  }
  return digits;
}

std::string draw_hex(Prng& prng) {
  const std::string high = hex_digits(prng.next_u64());
  return high + hex_digits(prng.next_u64());
}

std::string draw_uuid(Prng& prng) {
  std::string uuid = draw_hex(prng);
  for (const std::size_t at : {8U, 13U, 18U, 23U}) {
    uuid.insert(at, 1, '-');
  }
  return uuid;
}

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

}  // namespace quorate::client::recipes
