#pragma once

// The files of scripts/, which cmake/init_scripts.cmake embeds. Each constant is named after its file.

#include <string_view>

namespace quorate::cli::init::embedded {

extern const std::string_view backup_sh;
extern const std::string_view cluster_sh;
extern const std::string_view install_sh;
extern const std::string_view quorate_backup_service;
extern const std::string_view quorate_backup_timer;
extern const std::string_view tls_environment_sh;

}  // namespace quorate::cli::init::embedded
