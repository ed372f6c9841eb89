#pragma once

// The file `operator` in the data directory of `quorate up`. It gives other commands the cluster's addresses and the
// super user's login. Only its owner can read it.

#include <optional>
#include <string>

#include "support/base/result.hpp"

namespace quorate::cli::up {

struct Access {
  std::string servers;  // The client addresses: host:port,...
  std::string auth;     // The super user's digest login: super:password.
  bool operator==(const Access&) const = default;
};

// Returns a super user login with a random password.
std::string new_auth();

// Whether the file exists in `directory` (the --data-dir), even if this user cannot read it.
bool has_access(const std::string& directory);
// Returns nothing if the file is missing, unreadable or malformed.
std::optional<Access> read_access(const std::string& directory);
Result<void> write_access(const std::string& directory, const Access& access);

}  // namespace quorate::cli::up
