#include "server/config/history_config.hpp"

#include <fmt/format.h>
#include <optional>
#include <utility>

#include "history/units.hpp"
#include "server/config/config.hpp"
#include "server/config/config_values.hpp"
#include "tree/common/path.hpp"

namespace quorate::server {

HistoryConfig read_history_config(const GivenValues& values, std::vector<Finding>& findings) {
  constexpr std::int64_t bytes_min = 1 << 20;
  constexpr std::size_t excluded_bytes_max = 4096;  // Every block repeats the list.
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
  const std::string list = values.text("history.exclude");
  std::vector<std::string> excluded = split_list(list);
  for (const std::string& path : excluded) {
    if (!tree::is_valid_path(path) || list.size() > excluded_bytes_max) {
      refuse("history.exclude", "a list of znode paths with commas, such as /secrets,/counters, of at most 4096 bytes");
      break;
    }
  }
  return {.is_enabled = values.is_true("history.enabled"),
          .age_ms_max = age_ms.value_or(0),
          .bytes_max = static_cast<std::uint64_t>(bytes.value_or(0)),
          .excluded = std::move(excluded)};
}

}  // namespace quorate::server
