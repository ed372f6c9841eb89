#include "programs/server/config/shared_settings.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace quorate::server {
namespace {

// These may differ between members, because they depend on a server's identity, location or hardware.
constexpr auto individual_settings = std::to_array<std::string_view>(
    {"myid", "peerType", "electionPriority", "clientLoops", "keeperAvailabilityZone", "admin.consoleHosts",
     "importZooKeeperData", "dynamicConfigFile", "treeMemoryLimitInMb", "audit.file"});

}  // namespace

std::vector<std::pair<std::string, std::string>> shared_settings(const std::vector<Effective>& effective) {
  constexpr std::size_t value_bytes_max = 200;
  std::vector<std::pair<std::string, std::string>> shared;
  for (const Setting& setting : settings()) {
    if (setting.effect != Effect::active || setting.unit == "host" ||
        std::ranges::count(individual_settings, setting.name) > 0) {
      continue;
    }
    const auto found = std::ranges::find(effective, &setting, &Effective::setting);
    const std::string value =
        found == effective.end() || (setting.unit == "port" && found->value == "none") ? "" : found->value;
    const bool is_private = setting.kind == Kind::secret || setting.unit == "path" || setting.unit == "port";
    shared.emplace_back(setting.name, is_private && !value.empty() ? "set" : value.substr(0, value_bytes_max));
  }
  return shared;
}

}  // namespace quorate::server
