#pragma once

#include <cstddef>
#include <string>

#include "zookeeper/tree/common/types.hpp"

namespace quorate::replica {

// A client's address and identities, in a form that may be shown to an operator. It never contains a password hash.
struct ClientNames {
  static constexpr std::size_t identities_bytes_max = 200;

  std::string ip = {};
  std::string identities = {};  // One "scheme:name" per line, truncated at the limit. Empty for an anonymous client.
};

[[nodiscard]] ClientNames client_names(tree::CredentialsView credentials);

}  // namespace quorate::replica
