#pragma once

// What a failed call on a Disk says about the stored bytes. All code that acts on such an error asks here.

#include "base/result.hpp"

namespace quorate::storage {

// The code for an errno. Only the errors by which a device or a file system reports bad blocks become `io`. Those
// without a code of their own become `busy`, such as a lack of permission, descriptors or memory.
[[nodiscard]] ErrorCode code_of_errno(int number);

// The call was refused for a reason outside the file, so nothing may be concluded from it. It can be tried again.
[[nodiscard]] bool is_environmental(const Error& error);

// The device did not return the bytes. They count as damaged for now, and are kept, because the error may pass.
[[nodiscard]] bool is_unreadable(const Error& error);

// For the result of reading a file: its bytes are wrong or unreadable.
[[nodiscard]] bool is_damage(const Error& error);

// Repeats a failed call once, so that a single error has no lasting effect. Never use it for a sync.
template <class Call>
auto try_twice(const Call& call) {
  auto result = call();
  if (!result) {
    result = call();
  }
  return result;
}

}  // namespace quorate::storage
