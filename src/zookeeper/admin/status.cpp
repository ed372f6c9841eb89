#include "zookeeper/admin/status.hpp"

#include <array>
#include <fmt/format.h>

namespace quorate::admin {

std::string_view describe(Role role) {
  constexpr std::array<std::string_view, 5> role_names{"standalone", "leader", "follower", "observer", "read-only"};
  return role_names.at(static_cast<std::size_t>(role));
}

std::string describe(const DegradationStatus& degradation) {
  const std::string name(degradation.name);
  return degradation.reason.empty() ? name : name + " (" + std::string(degradation.reason) + ")";
}

bool GatherBudget::spend(std::size_t bytes) {
  if (spent_ || rows_ == 0 || bytes > bytes_) {
    spent_ = true;
    return false;
  }
  --rows_;
  bytes_ -= bytes;
  return true;
}

std::string version_text(std::string_view version, std::string_view build, std::string_view built_on) {
  return fmt::format("3.9.0-quorate-{}-{}, built on {}", version, build, built_on);
}

}  // namespace quorate::admin
