#pragma once

// How calls of the client library fail. Nothing in the library throws, apart from std::bad_alloc.

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace quorate::zk {

// ZooKeeper's error codes with their numbers, and below -1000 those that only this library reports. A server may send
// a number that is not listed here; it is passed on as it is.
enum class Code : std::int32_t {
  ok = 0,  // Never the code of an Error.
  system_error = -1,
  runtime_inconsistency = -2,
  connection_loss = -4,    // The connection broke. See Error::outcome.
  marshalling_error = -5,  // A request or a reply could not be decoded.
  unimplemented = -6,      // The server lacks the operation, or has it switched off.
  operation_timeout = -7,  // The server refused the request because of overload or a full disk.
  bad_arguments = -8,
  invalid_state = -9,  // The object is not in a state that allows the call.
  new_config_no_quorum = -13,
  reconfig_in_progress = -14,
  no_node = -101,
  no_auth = -102,
  bad_version = -103,
  no_children_for_ephemerals = -108,
  node_exists = -110,
  not_empty = -111,
  session_expired = -112,
  invalid_acl = -114,
  auth_failed = -115,
  closed = -116,  // The client was closed.
  session_moved = -118,
  not_read_only = -119,  // A write was sent to a server in read-only mode.
  ephemeral_on_local_session = -120,
  no_watcher = -121,
  deadline_exceeded = -122,  // The call's timeout passed. See Error::outcome.
  reconfig_disabled = -123,
  auth_required = -124,
  quota_exceeded = -125,
  throttled = -127,

  circuit_open = -1001,     // The circuit breaker is open, so nothing was sent.
  queue_full = -1002,       // Options::max_pending_calls or max_pending_bytes is reached.
  reply_too_large = -1003,  // The reply exceeds Options::max_reply_bytes. The connection stays open.
  would_deadlock = -1004,   // A callback started a wait that might never end.
  forked = -1005,           // The client belongs to the parent of this process.
  cancelled = -1006,        // The caller gave up, or destroyed the object that was waiting.
  lost = -1007,             // A recipe no longer holds what it held.
  bad_data = -1008,         // A znode does not hold what a recipe expects.
  limit_reached = -1009,    // A recipe ran into one of its stated limits.
  history_gap = -1010,      // No server that was asked has the changes.
};

// What a failed call did to the data.
enum class Outcome : std::uint8_t {
  not_executed,  // It changed nothing and never will. Failed reads always say this.
  unknown,       // A write was sent and not answered: it may have taken effect, or may still do so.
};

struct Error {
  Code code = Code::system_error;
  std::string message{};  // For people, such as "/a/b: there is no such znode". It may contain any bytes of a path.
  Outcome outcome = Outcome::not_executed;
  std::optional<std::size_t> failed_operation{};  // Of a multi: the index of the operation that failed.

  // Whether the cause is the connection or the load, so that the same call may succeed later in the same session.
  // Repeat a write only if its outcome is not_executed, or if doing it twice is harmless.
  [[nodiscard]] bool is_transient() const {
    return code == Code::connection_loss || code == Code::deadline_exceeded || code == Code::operation_timeout ||
           code == Code::throttled || code == Code::circuit_open || code == Code::queue_full ||
           code == Code::not_read_only || code == Code::session_moved;
  }
};

template <class T>
using Result = std::expected<T, Error>;

// Receives the result of an asynchronous call.
template <class T>
using Callback = std::move_only_function<void(Result<T>)>;

// A failed Result of any type.
[[nodiscard]] inline std::unexpected<Error> error(Code code, std::string message,
                                                  Outcome outcome = Outcome::not_executed) {
  return std::unexpected<Error>(Error{.code = code, .message = std::move(message), .outcome = outcome});
}

// ZooKeeper's name for a code, such as "NoNode"; "Unknown" for a number that is not listed.
[[nodiscard]] std::string_view name_of(Code code);

// The message, the code's name and, if it is unknown, the outcome: "/a: there is no such znode (NoNode)".
[[nodiscard]] std::string to_string(const Error& error);

}  // namespace quorate::zk
