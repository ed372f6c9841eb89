#pragma once

#include <string>
#include <vector>

namespace quorate::replica {

// The identities that a server's files name, as tree::public_name() writes them. They cannot be revoked.
struct Owners {
  std::vector<std::string> super_users = {};
  std::vector<std::string> servers = {};  // The subjects of this server's own certificates.
  std::string sasl_permit = {};           // The credential that letAnySaslUserDoX adds to every SASL login, or empty.
};

}  // namespace quorate::replica
