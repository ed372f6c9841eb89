#include "zookeeper/replica/common/entry_credentials.hpp"

#include "replicated_log/formats/feature_level.hpp"
#include "zookeeper/tree/acl/scheme_ids.hpp"
#include "zookeeper/tree/common/access_rule.hpp"

namespace quorate::replica {

tree::CredentialsView with_scheme_permits(const Submission& write, std::span<const std::string> schemes,
                                          std::uint32_t feature_level, std::vector<tree::Identity>& storage) {
  if (schemes.empty() || write.kind != wire::CommandKind::client_request) {
    return write.credentials;
  }
  storage.assign(write.credentials.begin(), write.credentials.end());
  if (feature_level < formats::access_level) {
    std::erase_if(storage, tree::is_certificate_mark);  // Only a revocation looks at it, so save the bytes.
  }
  if (feature_level < formats::acl_schemes_level) {
    // Older releases let the SASL user "super" match every sasl ACL entry, so they would apply a write that newer
    // members refuse. Drop that identity while such a release may be in the cluster.
    std::erase(storage, tree::Identity{.scheme = "sasl", .id = "super"});
    return storage;
  }
  for (const std::string& scheme : schemes) {
    // Add the permit if the scheme's name occurs anywhere in the request. A false match only wastes a few bytes.
    if (write.opcode != wire::Opcode::set_data && write.request.contains(scheme)) {
      storage.push_back(tree::scheme_permit(scheme));
    }
  }
  return storage;
}

}  // namespace quorate::replica
