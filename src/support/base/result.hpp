#pragma once

// Result<T> holds either a value, or an Error that says what went wrong, where, and what to do about it.

#include <expected>
#include <string>
#include <utility>

namespace quorate {

enum class ErrorCode {
  invalid,      // The input is invalid, such as a configuration, an argument or a frame.
  not_found,    // An expected file or name is missing.
  corrupt,      // Stored data fails validation.
  io,           // The operating system refused a read, write or sync.
  no_space,     // The disk is full.
  busy,         // A resource is in use, such as a port or a directory lock.
  unsupported,  // A newer format or a feature that this binary lacks.
  refused,      // Refused before it had any effect; may be tried again.
  diverged,     // This server's committed state differs from that of the others.
};

struct Error {
  ErrorCode code = ErrorCode::invalid;
  std::string message;  // Tells the operator what failed, where, and what to do.
};

template <class T>
class [[nodiscard]] Result : public std::expected<T, Error> {
 public:
  using std::expected<T, Error>::expected;
};

inline std::unexpected<Error> failure(ErrorCode code, std::string message) {
  return std::unexpected<Error>(Error{code, std::move(message)});
}

}  // namespace quorate
