#include "zookeeper/replica/common/entry_credentials.hpp"

#include "zookeeper/tree/acl/scheme_ids.hpp"

namespace quorate::replica {

tree::CredentialsView with_scheme_permits(const Submission& write, std::span<const std::string> schemes,
                                          std::vector<tree::Identity>& storage) {
  if (schemes.empty() || write.kind != wire::CommandKind::client_request) {
    return write.credentials;
  }
  storage.assign(write.credentials.begin(), write.credentials.end());
  for (const std::string& scheme : schemes) {
    // Add the permit if the scheme's name occurs anywhere in the request. A false match only wastes a few bytes.
    if (write.opcode != wire::Opcode::set_data && write.request.contains(scheme)) {
      storage.push_back(tree::scheme_permit(scheme));
    }
  }
  return storage;
}

}  // namespace quorate::replica
