#include "replica/common/entry_credentials.hpp"

#include "formats/feature_level.hpp"
#include "tree/acl/scheme_ids.hpp"

namespace quorate::replica {

tree::CredentialsView with_scheme_permits(const Submission& write, std::span<const std::string> schemes,
                                          std::uint32_t feature_level, std::vector<tree::Identity>& storage) {
  if (schemes.empty() || write.kind != wire::CommandKind::client_request) {
    return write.credentials;
  }
  storage.assign(write.credentials.begin(), write.credentials.end());
  if (feature_level < formats::acl_schemes_level) {
    // An older release lets the user "super" match every sasl ACL entry, and would apply a write that the other members
    // refuse.
    std::erase(storage, tree::Identity{.scheme = "sasl", .id = "super"});
    return storage;
  }
  for (const std::string& scheme : schemes) {
    // A substring search is enough. A false match only adds a needless permit, which costs a few bytes.
    if (write.opcode != wire::Opcode::set_data && write.request.contains(scheme)) {
      storage.push_back(tree::scheme_permit(scheme));
    }
  }
  return storage;
}

}  // namespace quorate::replica
