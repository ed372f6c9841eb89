#pragma once

// The scripts and units that `quorate init` writes. Their texts are the files of scripts/.

#include <string>
#include <string_view>

namespace quorate::cli::init {

// install.sh, which runs on a host.
[[nodiscard]] std::string_view install_script();
// cluster.sh, which runs on the operator's machine.
[[nodiscard]] std::string_view cluster_script();
// `host` is the name in the server's certificate.
[[nodiscard]] std::string backup_script(const std::string& host);
[[nodiscard]] std::string_view backup_service();
[[nodiscard]] std::string_view backup_timer();
// The lines of a sourced script that set QUORATE_TLS_CA and QUORATE_TLS_KEY, wherever the script is moved. `path` is
// its present absolute path, and `key` is relative to its folder.
[[nodiscard]] std::string tls_environment(const std::string& path, const std::string& key);

}  // namespace quorate::cli::init
