#include "programs/cli/up/access.hpp"

#include <cerrno>
#include <fcntl.h>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <sstream>
#include <string_view>

#include "programs/cli/input/input_file.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::cli::up {

namespace {

constexpr std::string_view servers_key = "servers=";
constexpr std::string_view auth_key = "auth=";

std::string path_in(const std::string& directory) {
  return directory + "/operator";
}

}  // namespace

std::string new_auth() {
  return fmt::format("super:{:016x}{:016x}", host::true_random(), host::true_random());
}

bool has_access(const std::string& directory) {
  std::error_code error;
  return std::filesystem::exists(path_in(directory), error);
}

std::optional<Access> read_access(const std::string& directory) {
  constexpr std::size_t file_bytes_max = 1U << 20;
  std::istringstream file(read_text_file(path_in(directory), file_bytes_max).value_or(""));
  std::string servers;
  std::string auth;
  if (!std::getline(file, servers) || !std::getline(file, auth) || !servers.starts_with(servers_key) ||
      !auth.starts_with(auth_key)) {
    return std::nullopt;
  }
  return Access{.servers = servers.substr(servers_key.size()), .auth = auth.substr(auth_key.size())};
}

Result<void> write_access(const std::string& directory, const Access& access) {
  if (read_access(directory) == access) {
    return {};  // Skip the write, so that a restart also works on a full disk.
  }
  const std::string path = path_in(directory);
  // Create the file with mode 0600 first, so that no other user can open it before the password is written.
  if (!net::Descriptor(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600)).is_open()) {
    return std::unexpected(net::system_error(path.c_str(), errno));
  }
  std::ofstream file(path, std::ios::trunc);
  file << servers_key << access.servers << '\n' << auth_key << access.auth << '\n';
  file.close();
  return file ? Result<void>() : failure(ErrorCode::io, fmt::format("{} cannot be written", path));
}

}  // namespace quorate::cli::up
