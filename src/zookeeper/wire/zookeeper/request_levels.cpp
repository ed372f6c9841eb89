#include <variant>

#include "replicated_log/formats/feature_level.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"
#include "zookeeper/wire/zookeeper/transaction.hpp"

namespace quorate::wire {

std::uint32_t level_needed_by(const Request& request) {
  if (const auto* set_acl = std::get_if<tree::SetAcl>(&request)) {
    return raw(set_acl->czxid) >= 0 ? formats::guarded_acl_level : 0;
  }
  const auto* multi = std::get_if<MultiRequest>(&request);
  if (multi == nullptr) {
    return std::holds_alternative<tree::RaiseCounter>(request)   ? formats::counters_level
           : std::holds_alternative<tree::AccessChange>(request) ? formats::access_level
                                                                 : 0;
  }
  if (!multi->plan.empty()) {
    return transactions_level;
  }
  std::uint32_t level = 0;
  for (const tree::Operation& operation : multi->operations) {
    if (const auto* create = std::get_if<tree::Create>(&operation); create != nullptr && create->imported != nullptr) {
      return formats::imported_stats_level;
    }
    if (std::holds_alternative<tree::RaiseCounter>(operation)) {
      level = formats::counters_level;
    }
  }
  return level;
}

}  // namespace quorate::wire
