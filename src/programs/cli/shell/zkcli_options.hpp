#pragma once

// Support for the options that existing scripts pass to zkCli.sh.

#include <quorate/options.hpp>
#include <string>
#include <string_view>

#include "programs/cli/connect/cluster_target.hpp"

namespace quorate::cli::shell {

// The name of our flag for one of zkCli's, such as "--server" for "-server". Any other word is returned as it is.
[[nodiscard]] std::string_view own_flag_for(std::string_view word);

// Returns the session's options, merged with the Java client properties in `file` if one is named. Flags and the
// environment override the file. Errors: those of ClusterTarget::find(), and bad_arguments if the file is invalid or
// asks for a security feature that this client lacks.
[[nodiscard]] zk::Result<zk::Options> with_client_configuration(const ConnectionOptions& connection,
                                                                const std::string& file);

}  // namespace quorate::cli::shell
