#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::auth {

// Turns a Kerberos principal into a SASL identity as ZooKeeper does: the first auth_to_local rule that applies gives a
// short name, and host and realm are appended unless they are to be removed. A principal that no rule applies to keeps
// its full name, so a user of a foreign realm never becomes the local user of the same name.
class PrincipalNames {
 public:
  struct Removed {
    bool host = false;
    bool realm = false;
  };

  // `rules` is a blank-separated list of DEFAULT and RULE:[n:format](regex)s/from/to/g, where the last two parts are
  // optional. The expressions are Java's (see JavaRegex). Errors: invalid, with the rule's number and the cause.
  [[nodiscard]] static Result<PrincipalNames> create(std::string_view rules, Removed removed);

  // Fails with ErrorCode::invalid if matching a rule's regular expression fails. Later rules are then not tried.
  [[nodiscard]] Result<std::string> identity_of(std::string_view principal, std::string_view default_realm) const;

 private:
  struct Rule;
  std::vector<std::shared_ptr<const Rule>> rules_;
  Removed removed_;
};

}  // namespace quorate::auth
