#include "host/posix/true_random.hpp"

#include <sys/random.h>

#include "base/ensure.hpp"

namespace quorate::host {

std::uint64_t true_random() {
  std::uint64_t value = 0;
  ensure(::getrandom(&value, sizeof(value), 0) == static_cast<ssize_t>(sizeof(value)),
         "the operating system supplies random bytes");
  return value;
}

}  // namespace quorate::host
