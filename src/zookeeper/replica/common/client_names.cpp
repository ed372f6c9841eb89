#include "zookeeper/replica/common/client_names.hpp"

#include <algorithm>

namespace quorate::replica {

ClientNames client_names(tree::CredentialsView credentials) {
  ClientNames names;
  for (const auto& [scheme, id] : credentials) {
    if (scheme == "ip") {
      names.ip = id;
    } else if (scheme == "digest" || scheme == "sasl" || scheme == "x509") {
      std::string name(id.substr(0, scheme == "digest" ? id.find(':') : id.size()));
      std::ranges::replace(name, '\n', ' ');  // A newline would make one identity look like two.
      names.identities.append(names.identities.empty() ? "" : "\n").append(scheme).append(":").append(name);
    }
  }
  names.identities.resize(std::min(names.identities.size(), ClientNames::identities_bytes_max));
  return names;
}

}  // namespace quorate::replica
