#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "subtree/context.hpp"

namespace quorate::subtree {

// Returns a map key that identifies the ACL uniquely.
[[nodiscard]] std::string key_of(const zk::Acl& acl);

// Finds out whether the server accepts certain ACLs, and what they allow this session to do (U-304). A trial is a multi
// that creates a znode with the ACL and then uses one permission. Its last operation always fails, so it changes
// nothing. An earlier failure shows what is denied.
class AclTrials : Machine<void> {
 public:
  // `place` is the path that the trials create. It must not exist, and its parent must.
  AclTrials(Context& context, std::string place) : Machine(context), place_(std::move(place)) {}

  // Passes `done` the code that a create with these options would get. Only connection problems are reported as errors.
  void try_create(const zk::CreateOptions& how, zk::Callback<zk::Code> done);

  // Queues trials of `acl`, which must outlive this object. `permissions` may include write, create and admin, and
  // admin needs Context::has_counters(). `path` is used in messages.
  void ask(const zk::Acl& acl, std::int32_t permissions, std::string_view path);
  // Runs the trials that ask() has queued. Fails with invalid_acl or an error of the client.
  void run(zk::Callback<void> done);
  // Returns all permissions except those that a trial of this ACL found denied.
  [[nodiscard]] std::int32_t granted_by(const zk::Acl& acl) const;

  // Chooses the grant, which is the temporary ACL entry for znodes whose own ACL would lock this session out. It is the
  // first of the host's candidates that works, or else an entry for the session's own logins. Fails with no_auth if the
  // session has no login, or with an error of the client.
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
