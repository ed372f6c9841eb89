#pragma once

// The texts that `quorate init` writes, apart from keys and certificates. No I/O.

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace quorate::cli::init {

inline constexpr std::string_view operator_folder = "operator";

struct ClusterPlan {
  std::vector<std::string> hosts;  // Must have passed check_hosts(). The first is server 1.
  std::string secret;
  std::string password;  // The password of the user "super".
};

struct PlannedFile {
  std::string name;
  std::string text;
  bool is_secret = false;
};

[[nodiscard]] bool is_ip_address(const std::string& host);
// A name that passes these checks is safe in a file name, a script, zoo.cfg and a certificate. Errors: invalid.
[[nodiscard]] Result<void> check_hosts(const std::vector<std::string>& hosts);
[[nodiscard]] Result<void> check_client_name(const std::string& name);

// The files for plan.hosts[position].
[[nodiscard]] std::vector<PlannedFile> host_files(const ClusterPlan& plan, std::size_t position);
// A shell script that points the commands at the cluster. `folder` is the absolute path of the operator's folder.
[[nodiscard]] std::string operator_environment(const ClusterPlan& plan, const std::string& folder);

}  // namespace quorate::cli::init
