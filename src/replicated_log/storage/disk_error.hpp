#pragma once

// Classifies the errors of Disk and File by whether they indicate damaged data. All code that reacts to a disk
// error uses these functions.

#include "support/base/result.hpp"

namespace quorate::storage {

// Maps an errno to an ErrorCode. Only errors that report bad blocks become `io`. Errors without a matching code, such
// as a lack of permission, descriptors or memory, become `busy`.
[[nodiscard]] ErrorCode code_of_errno(int number);

// Whether the error is environmental, such as a full disk or a lack of permission. Such an error says nothing about the
// stored data, and the call can be retried.
[[nodiscard]] bool is_environmental(const Error& error);

// Whether the device failed to read the data. The file counts as damaged for now, but is kept, because the error may be
// temporary.
[[nodiscard]] bool is_unreadable(const Error& error);

// Whether an error from reading a file means that its bytes are wrong or unreadable.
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
