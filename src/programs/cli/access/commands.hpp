#pragma once

// The subcommands of quorate access (docs/access.md). Each returns the exit code.

#include <string>

#include "programs/cli/connect/cluster_target.hpp"
#include "zookeeper/tree/common/access_rule.hpp"

namespace quorate::cli::grants {

struct AccessOptions {
  ConnectionOptions connection{};
  std::string identity{};
  std::string path{};         // Relative to the chroot.
  std::string certificate{};  // A file that stands in for `identity`.
  bool as_json = false;
  bool is_dry_run = false;
};

int run_change(const AccessOptions& options, tree::AccessRule::Kind kind, bool removes);
int run_list(const AccessOptions& options);
int run_history(const AccessOptions& options);
int run_check(const AccessOptions& options);

}  // namespace quorate::cli::grants
