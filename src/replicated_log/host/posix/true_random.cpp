#include "replicated_log/host/posix/true_random.hpp"

#include <cerrno>
#include <sys/random.h>
#include <system_error>

namespace quorate::host {

std::uint64_t true_random() {
  std::uint64_t value = 0;
  while (::getrandom(&value, sizeof(value), 0) != static_cast<ssize_t>(sizeof(value))) {
    if (errno != EINTR) {  // A signal can interrupt the wait for entropy after a boot.
      throw std::system_error(errno, std::generic_category(), "cannot get random bytes");
    }
  }
  return value;
}

}  // namespace quorate::host
