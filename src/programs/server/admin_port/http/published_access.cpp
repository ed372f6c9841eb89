#include "programs/server/admin_port/http/published_access.hpp"

#include "zookeeper/tree/access/access_table.hpp"

namespace quorate::server {

PublishedAccess::PublishedAccess() : logins_(std::make_shared<tree::AccessTable>()) {}

PublishedAccess::Logins PublishedAccess::logins() const {
  const std::lock_guard lock(mutex_);
  return logins_;
}

bool PublishedAccess::has_guards() const {
  const std::lock_guard lock(mutex_);
  return has_guards_;
}

void PublishedAccess::publish(const tree::AccessTable& rules) {
  if (has_guards_ != rules.has_guards()) {
    const std::lock_guard lock(mutex_);
    has_guards_ = rules.has_guards();
  }
  if (logins_->logins_digest() == rules.logins_digest()) {
    return;
  }
  const auto copy = std::make_shared<tree::AccessTable>();
  rules.for_each([&copy](const tree::AccessRule& rule) { (void)copy->change({.rule = rule}); },
                 tree::AccessRule::Kind::operates);
  if (listener_) {
    listener_(copy);
  }
  const std::lock_guard lock(mutex_);
  logins_ = copy;
}

}  // namespace quorate::server
