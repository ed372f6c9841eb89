#include "zookeeper/replica/common/credentials.hpp"

#include <algorithm>

namespace quorate::replica {

Credentials::Credentials(tree::CredentialsView view) {
  for (const auto& [scheme, id] : view) {
    add(scheme, id);
  }
}

bool Credentials::add(std::string_view scheme, std::string_view id) {
  const tree::Identity wanted{.scheme = scheme, .id = id};
  if (std::ranges::find(views_, wanted) != views_.end()) {
    return false;
  }
  owned_.push_back(Owned{.scheme = std::string(scheme), .id = std::string(id)});
  view_again();  // The strings may have moved.
  return true;
}

void Credentials::view_again() {
  views_.clear();
  for (const Owned& owned : owned_) {
    views_.push_back(tree::Identity{.scheme = owned.scheme, .id = owned.id});
  }
}

bool Credentials::has_scheme(std::string_view scheme) const {
  return std::ranges::any_of(views_, [scheme](const tree::Identity& identity) { return identity.scheme == scheme; });
}

}  // namespace quorate::replica
