#include "zookeeper/tree/access/exposure.hpp"

#include <algorithm>
#include <set>
#include <vector>

#include "zookeeper/tree/common/path.hpp"

namespace quorate::tree {
namespace {

// Returns the path that `path`, which lies within `from`, has when `from` is called `to`.
std::string transferred(std::string_view path, std::string_view from, std::string_view to) {
  const std::string_view rest = path == from ? "" : path.substr(from == "/" ? 0 : from.size());
  return std::string(to == "/" && !rest.empty() ? "" : to).append(rest);
}

// Returns the highest guarded paths at or below `top`. `guards` has the paths of all rules that no other one covers.
std::vector<std::string_view> guarded_tops(const AccessTable& rules, const std::set<std::string_view>& guards,
                                           std::string_view top) {
  if (!rules.guard_of(top).empty()) {
    return {top};
  }
  const std::string stem = top == "/" ? "/" : std::string(top).append("/");
  std::vector<std::string_view> tops;
  for (auto each = guards.lower_bound(stem); each != guards.end() && each->starts_with(stem); ++each) {
    tops.push_back(*each);
  }
  return tops;
}

}  // namespace

// Grants are inherited, so below a guarded path a user's rights can only grow. It is therefore enough to compare the
// rights at the topmost guarded paths of the source, and at the paths of the destination's grants.
std::string first_exposed(const AccessTable& rules, CredentialsView caller, const Transfer& transfer,
                          const std::function<bool(std::string_view path)>& exists) {
  const std::string_view from = transfer.from;
  const std::string_view to = transfer.to;
  if (!is_valid_path(from) || !is_valid_path(to)) {
    return {};
  }
  std::set<std::string_view> guards;
  // An unguarded destination is like a grant for anyone.
  std::vector<AccessRule> grants{{.kind = AccessRule::Kind::writes, .identity = anyone, .target = to}};
  rules.for_each([&](const AccessRule& rule) {
    if (rule.kind >= AccessRule::Kind::closed && lies_within(rule.target, from)) {
      guards.insert(rules.guard_of(rule.target));
    }
    if (rule.is_grant() && (lies_within(to, rule.target) || lies_within(rule.target, to)) &&
        std::ranges::count(caller, rule.identity) == 0) {
      grants.push_back(rule);
    }
  });
  for (const AccessRule& grant : grants) {
    const CredentialsView holder(&grant.identity, 1);
    const std::string top = lies_within(grant.target, to) ? transferred(grant.target, to, from) : std::string(from);
    for (const std::string_view source : guarded_tops(rules, guards, top)) {
      const std::string copy = transferred(source, from, to);
      const auto gains = [&](Right right) {
        return rules.permits(holder, copy, right) && !rules.permits(holder, source, right);
      };
      if ((gains(Right::read) || gains(Right::write)) && rules.permits(caller, source, Right::read) &&
          rules.permits(caller, copy, Right::read) && exists(source)) {
        return std::string(source);
      }
    }
  }
  return {};
}

}  // namespace quorate::tree
