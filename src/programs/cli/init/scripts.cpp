#include "programs/cli/init/scripts.hpp"

#include <cstddef>
#include <initializer_list>
#include <utility>

#include "programs/cli/init/embedded_files.hpp"
#include "support/base/display/shell_word.hpp"
#include "support/base/ensure.hpp"
#include "support/base/text.hpp"

namespace quorate::cli::init {
namespace {

// Replaces the placeholders, which are given in the order of the text. A value is never searched for placeholders.
std::string with_values(std::string_view text,
                        std::initializer_list<std::pair<std::string_view, std::string_view>> values) {
  std::string result;
  for (const auto& [placeholder, value] : values) {
    const std::size_t at = text.find(placeholder);
    ensure(at != std::string_view::npos, "a script of quorate init has each of its placeholders");
    result.append(text.substr(0, at)).append(value);
    text.remove_prefix(at + placeholder.size());
  }
  return result.append(text);
}

}  // namespace

std::string_view install_script() {
  return embedded::install_sh;
}

std::string_view cluster_script() {
  return embedded::cluster_sh;
}

std::string backup_script(const std::string& host) {
  return with_values(embedded::backup_sh, {{"@ADMIN_ADDRESS@", host_and_port(host, 8080)}, {"@HOST@", host}});
}

std::string_view backup_service() {
  return embedded::quorate_backup_service;
}

std::string_view backup_timer() {
  return embedded::quorate_backup_timer;
}

std::string tls_environment(const std::string& path, const std::string& key) {
  return with_values(embedded::tls_environment_sh,
                     {{"@QUOTED_PATH@", in_single_quotes(path)}, {"@KEY@", key}, {"@KEY@", key}});
}

}  // namespace quorate::cli::init
