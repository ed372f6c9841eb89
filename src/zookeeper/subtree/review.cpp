#include "zookeeper/subtree/review.hpp"

#include "support/base/checksum.hpp"
#include "zookeeper/history/net_changes.hpp"

namespace quorate::subtree {

std::uint64_t plan_id(const Plan& plan) {
  std::uint64_t id = 0;
  for (const PlannedZnode& znode : plan.writes) {
    if (znode.present != nullptr && !znode.sets_data && !znode.sets_acl) {
      continue;
    }
    std::string text(znode.path);
    if (znode.present != nullptr) {
      text.append("\n").append(std::to_string(znode.present->mzxid));
      text.append(" ").append(std::to_string(znode.present->aversion));
    }
    for (const zk::AclEntry& entry : znode.target->acl) {
      // An inherited ACL may hold password hashes that the caller must not be able to test guesses against.
      const std::size_t shown = entry.scheme == "digest" ? entry.id.find(':') : std::string::npos;
      text.append("\n").append(entry.scheme).append(":").append(entry.id, 0, shown);
      text.append(":").append(std::to_string(entry.permissions));
    }
    id = checksum(text, id);
  }
  return id;
}

std::uint64_t acl_plan_share(std::string_view path, const zk::Stat& stat) {
  return checksum(std::string(path).append("\n").append(std::to_string(stat.aversion)),
                  static_cast<std::uint64_t>(stat.czxid));
}

zk::Result<void> check_plan_id(Context& context, std::optional<std::uint64_t> reviewed, std::uint64_t present) {
  if (reviewed.value_or(present) != present) {
    return context.refuse(Cause::plan_changed, zk::Code::bad_version,
                          "the znodes have changed since the review, so nothing was written");
  }
  return {};
}

zk::Result<void> check_review(Context& context, const Review& review, const Plan& plan) {
  for (const PlannedZnode& copy : plan.writes) {
    if (review.unchanged_since && copy.target->mzxid > *review.unchanged_since) {
      return context.refuse(Cause::plan_changed, zk::Code::bad_version,
                            history::rebased(copy.path, plan.writes.front().path, review.source) +
                                " was created or changed after the review");
    }
  }
  return review.plan ? check_plan_id(context, review.plan, plan_id(plan)) : zk::Result<void>();
}

}  // namespace quorate::subtree
