#include "zookeeper/tree/access/access_gains.hpp"

#include <algorithm>

namespace quorate::tree {

void AccessGains::note(Zxid zxid, const AccessChange& change, const AccessTable& rules) {
  const AccessRule& rule = change.rule;
  const bool is_about_closing = rule.kind == AccessRule::Kind::closed;
  // A revoked identity has no session left, so reinstating it concerns no watch.
  if (rule.kind == AccessRule::Kind::revoked || change.removes != is_about_closing) {
    return;
  }
  const Identity& who = is_about_closing ? anyone : rule.identity;
  const std::string_view path = rule.target.empty() ? "/" : rule.target;
  if (rules.permits({&who, 1}, path, Right::read) && rules.hidden_below({&who, 1}, path).empty()) {
    return;
  }
  if (gains_.size() == count_max) {
    forgotten_ = gains_.front().zxid;
    gains_.pop_front();
  }
  gains_.push_back({zxid, std::string(who.scheme), std::string(who.id), std::string(path)});
}

bool AccessGains::covers(CredentialsView credentials, std::string_view path, bool is_recursive, Zxid since) const {
  for (auto gain = gains_.rbegin(); gain != gains_.rend() && gain->zxid > since; ++gain) {
    const Identity who{.scheme = gain->scheme, .id = gain->id};
    if ((lies_within(path, gain->path) || (is_recursive && !path.empty() && lies_within(gain->path, path))) &&
        (who == anyone || std::ranges::count(credentials, who) > 0)) {
      return true;
    }
  }
  return false;
}

}  // namespace quorate::tree
