#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/subtree/context.hpp"

namespace quorate::subtree {

// Returns a map key that identifies the ACL uniquely.
[[nodiscard]] std::string key_of(const zk::Acl& acl);

// Finds out whether the server accepts certain ACLs, and what they allow this session to do (U-304). Each test
// ("trial") is a multi that creates a znode with the ACL and then uses one permission on it. The multi ends with an
// operation that always fails, so nothing changes. If an earlier operation fails, the ACL or the permission was
// refused.
class AclTrials : Machine<void> {
 public:
  // `place` is the path of the test znode. That znode must not exist, but its parent must exist.
  AclTrials(Context& context, std::string place) : Machine(context), place_(std::move(place)) {}

  // Passes `done` the code that a create with these options would get. Only connection problems are reported as errors.
  void try_create(const zk::CreateOptions& how, zk::Callback<zk::Code> done);

  // Queues tests of whether `acl` gives this session the `permissions`, which may include write, create and admin.
  // Testing admin requires Context::has_counters(). `acl` must outlive this object. `path` is used only in messages.
  void ask(const zk::Acl& acl, std::int32_t permissions, std::string_view path);
  // Runs the trials that ask() has queued. Fails with invalid_acl or an error of the client.
  void run(zk::Callback<void> done);
  // Returns the permissions that `acl` gives this session. Permissions that were not tested count as given.
  [[nodiscard]] std::int32_t granted_by(const zk::Acl& acl) const;

  // Chooses the temporary ACL entry (the "grant") for znodes whose own ACL would lock this session out. Takes the first
  // working entry from Host::before_grants(), or else an entry for the session's own logins. Fails with no_auth if the
  // session has no login, or with an error from the client library.
  void choose_grant(bool may_log_in, zk::Callback<zk::AclEntry> done);

 private:
  struct Trial {
    const zk::Acl* acl = nullptr;
    std::int32_t permission = 0;  // The permission to test, or 0 to test only that the server accepts the ACL.
    std::string_view path{};
  };
  struct Known {
    std::int32_t asked = 0;
    std::int32_t denied = 0;
  };

  void send(const zk::CreateOptions& how, std::int32_t permission, zk::Callback<zk::Code> done);
  void try_grants(zk::Acl candidates, zk::Callback<zk::AclEntry> done);

  const std::string place_;
  std::map<std::string, Known> known_;
  std::vector<Trial> waiting_;
};

}  // namespace quorate::subtree
