#include "programs/cli/consistency.hpp"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>
#include <optional>
#include <sstream>

namespace quorate::cli {

namespace {

// The newest zxid at which both have a digest.
std::optional<std::int64_t> newest_common(const Digests& a, const Digests& b) {
  const auto found = std::find_if(a.rbegin(), a.rend(), [&b](const auto& each) { return b.contains(each.first); });
  return found == a.rend() ? std::nullopt : std::optional(found->first);
}

// The oldest zxid at which the digests differ.
std::optional<std::int64_t> first_difference(const Digests& a, const Digests& b) {
  const auto found = std::ranges::find_if(a, [&b](const auto& each) {
    const auto other = b.find(each.first);
    return other != b.end() && other->second != each.second;
  });
  return found == a.end() ? std::nullopt : std::optional(found->first);
}

}  // namespace

Digests parse_digests(const std::string& answer) {
  Digests digests;
  std::istringstream lines(answer);
  for (std::string line; std::getline(lines, line) && !lines.eof();) {  // Ignore a truncated last line.
    const std::size_t colon = line.find(": ");
    std::uint64_t zxid = 0;
    std::int64_t digest = 0;
    const char* const end = line.data() + line.size();
    if (colon != std::string::npos && std::from_chars(line.data(), line.data() + colon, zxid, 16).ec == std::errc{} &&
        std::from_chars(line.data() + colon + 2, end, digest).ec == std::errc{}) {
      digests.emplace(static_cast<std::int64_t>(zxid), digest);
    }
  }
  return digests;
}

Comparison compare(const std::map<std::uint64_t, std::optional<Digests>>& servers) {
  Comparison comparison;
  comparison.is_too_early = !servers.empty() && std::ranges::all_of(servers, [](const auto& each) {
    return each.second.has_value();
  }) && std::ranges::count_if(servers, [](const auto& each) { return each.second && !each.second->empty(); }) <= 1;
  for (const auto& [server, digests] : servers) {
    comparison.text += fmt::format("server {}: ", server);
    if (!digests || digests->empty()) {
      comparison.text +=
          digests ? "no digest yet: a server keeps one every 128 changes\n"
                  : "no digest: the server is down, is not serving, or lacks `hash` in 4lw.commands.whitelist\n";
      continue;
    }
    std::string words;
    for (const auto& [other, others] : servers) {
      if (other == server || !others) {
        continue;
      }
      const std::optional<std::int64_t> common = newest_common(*digests, *others);
      if (!common) {
        continue;
      }
      comparison.is_shown = true;
      const std::optional<std::int64_t> difference = first_difference(*digests, *others);
      comparison.differs = comparison.differs || difference;
      words += words.empty() ? "" : ", ";
      words += difference ? fmt::format("DIFFERS from server {} at zxid 0x{:x}", other, *difference)
                          : fmt::format("matches server {} up to zxid 0x{:x}", other, *common);
    }
    comparison.text += (words.empty() ? "no digest at a zxid that another server also reports" : words) + "\n";
  }
  return comparison;
}

}  // namespace quorate::cli
