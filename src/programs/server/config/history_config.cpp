#include "programs/server/config/history_config.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <initializer_list>
#include <optional>
#include <string_view>

#include "programs/server/config/config.hpp"
#include "programs/server/config/config_values.hpp"
#include "zookeeper/history/units.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::server {

namespace {

// Describes a likely mistake in an excluded path, or returns "". A znode may have nearly any name, but these characters
// almost certainly mean that the operator intended something else.
std::string_view fault_of_exclusion(std::string_view path) {
  const auto has_any = [path](std::initializer_list<std::string_view> parts) {
    return std::ranges::any_of(parts, [path](std::string_view part) { return path.contains(part); });
  };
  if (has_any({"\"", "'", "`", "\u2018", "\u2019", "\u201c", "\u201d"})) {
    return "has quotes; write the path without them";
  }
  if (has_any({"#", " //", " !", " --", " (", "\t("})) {
    return "has a comment, which would be part of the path; move it to a line of its own";
  }
  if (has_any({"$", "{{", "%(", "<"}) || std::ranges::count(path, '%') > 1) {
    return "has a variable, which is not expanded; write the path itself";
  }
  if (has_any({"*", "?", "[", "]", "{", "}", "^", "\\", "...", ".+"})) {
    return "is a pattern; write the path of each subtree, which covers all below it";
  }
  if (has_any({";", "|", ":/", " /", "\t", "\n", "+/", "&", "\u00a0", "\u200b", "\uff0c"}) || path.ends_with(':')) {
    return "has another separator than a comma; write a list such as /secrets,/counters";
  }
  if (!path.starts_with('/')) {
    return "does not begin with a slash; write the whole path, with the chroot if clients use one";
  }
  if (path.size() > 1 && path.ends_with('/')) {
    return "ends with a slash; remove it";
  }
  return tree::is_valid_path(path) ? "" : "is not a valid znode path";
}

std::vector<std::string> read_exclusions(const GivenValues& values, std::vector<Finding>& findings) {
  constexpr std::size_t list_bytes_max = 4096;  // Every block of the history journal repeats the list.
  const std::string list = values.text("history.exclude");
  const auto report = [&](Finding::Severity severity, const std::string& text) {
    findings.push_back({severity, values.origin_of("history.exclude"), "history.exclude" + text});
  };
  std::vector<std::string> excluded = split_list(list);
  if (list.size() > list_bytes_max) {
    report(Finding::Severity::error, " must have at most 4096 bytes; name the parents of the paths instead");
    return {};
  }
  if (excluded.empty() && values.find(*find_setting("history.exclude")) != nullptr) {
    report(list.empty() ? Finding::Severity::warning : Finding::Severity::error,
           " names no path, so all changes are recorded; add the paths, or remove the line");
  }
  for (const std::string& path : excluded) {
    if (const std::string_view fault = fault_of_exclusion(path); !fault.empty()) {
      report(Finding::Severity::error,
             fmt::format(": \"{}\" would exclude nothing, because it {}{}", path, fault,
                         tree::is_valid_path(path) ? ". If a znode really has this name, exclude its parent" : ""));
    } else if (path.contains(' ')) {
      report(Finding::Severity::warning, fmt::format(": \"{}\" is read as one path with a space in it", path));
    }
  }
  return excluded;
}

}  // namespace

HistoryConfig read_history_config(const GivenValues& values, std::vector<Finding>& findings) {
  constexpr std::int64_t bytes_min = 1 << 20;
  const auto refuse = [&](std::string_view name, std::string_view rule) {
    findings.push_back({Finding::Severity::error, values.origin_of(name), fmt::format("{} must be {}", name, rule)});
  };
  const std::optional<std::int64_t> age_ms = history::parse_age_ms(values.text("history.maxAge"));
  if (age_ms.value_or(0) == 0) {
    refuse("history.maxAge", "a positive number with the unit s, m, h or d, such as 24h");
  }
  const std::optional<std::int64_t> bytes = history::parse_size_bytes(values.text("history.maxSize"));
  if (bytes.value_or(0) < bytes_min) {
    refuse("history.maxSize", "at least 1MiB, with the unit MiB, GiB or TiB");
  }
  const std::string audience = values.text("history.showRemovedTo");
  if (audience != "named" && audience != "local" && audience != "anyone") {
    refuse("history.showRemovedTo", "named, local or anyone");
  }
  return {.is_enabled = values.is_true("history.enabled"),
          .age_ms_max = age_ms.value_or(0),
          .bytes_max = static_cast<std::uint64_t>(bytes.value_or(0)),
          .excluded = read_exclusions(values, findings),
          .shows_removed_to = audience == "anyone"  ? history::Audience::anyone
                              : audience == "local" ? history::Audience::local
                                                    : history::Audience::named};
}

}  // namespace quorate::server
