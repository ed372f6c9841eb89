#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <string>
#include <system_error>
#include <utility>

#include "programs/server/config/auth_config.hpp"
#include "programs/server/config/client_tls_config.hpp"
#include "programs/server/config/config.hpp"
#include "programs/server/config/migration_config.hpp"
#include "programs/server/config/peer_security_config.hpp"

namespace quorate::server {

namespace {

// No real configuration is this large. The limit keeps a wrong path, such as a device or a log, from filling memory.
constexpr std::size_t file_bytes_max = 4U << 20;

}  // namespace

Result<std::string> read_config_file(const std::string& path) {
  const auto close = [](std::FILE* file) { (void)std::fclose(file); };
  const std::unique_ptr<std::FILE, decltype(close)> file(std::fopen(path.c_str(), "rbe"), close);
  if (!file) {
    return failure(ErrorCode::not_found, "cannot be read: " + std::generic_category().message(errno));
  }
  std::string text;
  std::array<char, 16384> block{};
  while (text.size() <= file_bytes_max && std::feof(file.get()) == 0 && std::ferror(file.get()) == 0) {
    text.append(block.data(), std::fread(block.data(), 1, block.size(), file.get()));
  }
  if (std::ferror(file.get()) != 0) {
    return failure(ErrorCode::io, "cannot be read: " + std::generic_category().message(errno));
  }
  if (text.size() > file_bytes_max) {
    return failure(ErrorCode::invalid, "is too large for a configuration file");
  }
  return text;
}

ConfigReading load_config(const std::string& path, std::vector<FlagValue> flags) {
  ConfigInput input{
      .file_name = path, .file_text = std::nullopt, .flags = std::move(flags), .read_file = read_config_file};
  if (!path.empty()) {
    Result<std::string> text = read_config_file(path);
    if (!text) {
      ConfigReading reading;
      reading.error(path, text.error().message);
      return reading;
    }
    input.file_text = std::move(*text);
  }
  ConfigReading reading = read_config(input);
  check_auth(reading);
  check_peer_security(reading);
  check_migration_source(reading);
  if (reading.is_usable() && reading.config.client_tls) {
    check_tls_stores(reading.config.client_tls->tls, reading.findings);
  }
  if (reading.is_usable() && reading.config.admin.tls) {
    check_tls_stores(*reading.config.admin.tls, reading.findings);
  }
  if (reading.is_usable() && reading.config.admin.metrics_tls) {
    check_tls_stores(*reading.config.admin.metrics_tls, reading.findings);
  }
  return reading;
}

}  // namespace quorate::server
