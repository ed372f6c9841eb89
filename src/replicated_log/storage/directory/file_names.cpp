#include "replicated_log/storage/directory/file_names.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "replicated_log/storage/directory/attachments.hpp"
#include "support/base/text.hpp"

namespace quorate::storage {

namespace {

constexpr std::size_t name_digits = 20;
constexpr std::string_view name_suffix = ".log";

}  // namespace

bool is_own_file_name(std::string_view name) {
  if (name == "incoming.tmp") {
    return true;
  }
  if (name.ends_with(".tmp")) {
    name.remove_suffix(4);
  }
  if (name.starts_with(spare_prefix)) {
    return name.find_first_not_of("0123456789-", spare_prefix.size()) == std::string_view::npos;
  }
  if (name.ends_with(".attached")) {
    return formats::parse_attachment_name(name).has_value();
  }
  if (name.find_first_not_of("0123456789") != name_digits) {
    return name == reserve_name;
  }
  name.remove_prefix(name_digits);
  return name == ".log" || name == ".snapshot" || name == ".install";
}

bool is_kept_ready(std::string_view name) {
  return name == reserve_name || name.starts_with(spare_prefix);
}

std::string segment_name(std::uint64_t sequence) {
  return fmt::format("{:020}{}", sequence, name_suffix);
}

std::optional<std::uint64_t> parse_segment_name(std::string_view name) {
  if (name.size() != name_digits + name_suffix.size() || !name.ends_with(name_suffix)) {
    return std::nullopt;
  }
  const auto sequence = parse_number<std::uint64_t>(name.substr(0, name_digits));
  // A segment's number must fit into the high 32 bits of a log_position().
  return sequence > 0U && sequence <= UINT32_MAX ? sequence : std::nullopt;
}

std::uint64_t newest_segment_in(std::span<const std::string> names) {
  std::uint64_t newest = 0;
  for (const std::string& name : names) {
    newest = std::max(newest, parse_segment_name(name).value_or(0));
  }
  return newest;
}

}  // namespace quorate::storage
