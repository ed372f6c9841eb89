#include "programs/server/process/service_manager.hpp"

#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <system_error>

#include "programs/server/process/logging.hpp"
#include "support/net/descriptor.hpp"

namespace quorate::server {

void notify_service_manager(std::string_view state) {
  const char* const variable = std::getenv("NOTIFY_SOCKET");
  const std::string_view path = variable == nullptr ? "" : variable;
  if (path.empty()) {
    return;
  }
  sockaddr_un address{};
  if ((path.front() != '/' && path.front() != '@') || path.size() >= sizeof(address.sun_path)) {
    log_warning("cannot notify the service manager: NOTIFY_SOCKET is not the address of a Unix socket");
    return;
  }
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, path.size());
  if (path.front() == '@') {
    address.sun_path[0] = '\0';  // The abstract namespace.
  }
  const auto length = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + path.size());
  const net::Descriptor sender(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const timeval timeout{.tv_sec = 5, .tv_usec = 0};
  if (!sender.is_open() || ::setsockopt(sender.number(), SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout)) != 0 ||
      ::sendto(sender.number(), state.data(), state.size(), MSG_NOSIGNAL, reinterpret_cast<const sockaddr*>(&address),
               length) < 0) {
    log_warning(fmt::format("cannot notify the service manager: {}", std::generic_category().message(errno)));
  }
}

}  // namespace quorate::server
