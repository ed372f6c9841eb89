#pragma once

// Refuses a dataDir or dataLogDir that is probably not where the operator means the data to be, or that loses it by
// itself.

#include <optional>
#include <string>
#include <string_view>

#include "support/base/result.hpp"

namespace quorate::server {

// The files that describe this machine's mounts. A file that cannot be read counts as empty.
struct MountTables {
  std::string listed = "/etc/fstab";
  std::string mounted = "/proc/self/mounts";
  std::string details = "/proc/self/mountinfo";
};

// Returns an error if `directory`, the value of `setting`, is in a service's private /tmp. A directory without data is
// also refused if it is below a listed mount point that is not mounted, or if its name has a slip such as a comment.
[[nodiscard]] std::optional<Error> refuse_unsafe_place(std::string_view setting, const std::string& directory,
                                                       const MountTables& tables = {});

// Whether `directory` is in /tmp or /var/tmp, which systemd's PrivateTmp replaces.
[[nodiscard]] bool is_in_temporary_folder(const std::string& directory);

}  // namespace quorate::server
