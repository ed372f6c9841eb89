#pragma once

// How calls of quorate::rsm fail. The library throws nothing of its own, apart from std::bad_alloc.

#include <cstdint>
#include <expected>
#include <functional>
#include <string>
#include <utility>

namespace quorate::rsm {

enum class Code : std::uint8_t {
  refused,  // The call had no effect and never will. It may be repeated, here or at another member.
  unknown,  // A write or a change of members was not answered. It may have taken effect, or may still do so.
  invalid,  // The arguments make no sense, so the same call would fail again. It had no effect.
  // The port or the directory is taken, unwritable, or belongs to another application, member or version. Or the
  // process lacks descriptors, threads or memory for a start.
  unusable,
  damaged,  // The stored data is damaged, and no other member could repair it. Nothing was deleted.
  failed,   // The member has stopped, because its disk failed, its state diverged, memory ran out, or your code threw.
};

struct Error {
  Code code = Code::invalid;
  std::string message{};  // For people: what went wrong, and what to do about it.
};

template <class T>
using Result = std::expected<T, Error>;

// Receives the result of an asynchronous call.
template <class T>
using Callback = std::move_only_function<void(Result<T>)>;

// A failed Result of any type.
[[nodiscard]] inline std::unexpected<Error> error(Code code, std::string message) {
  return std::unexpected<Error>(Error{.code = code, .message = std::move(message)});
}

}  // namespace quorate::rsm
