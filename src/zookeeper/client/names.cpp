// The names of the public enumerations.

#include <quorate/error.hpp>
#include <quorate/types.hpp>

#include "zookeeper/wire/zookeeper/errors.hpp"

namespace quorate::zk {

std::string_view name_of(Code code) {
  switch (code) {
    case Code::circuit_open:
      return "CircuitOpen";
    case Code::queue_full:
      return "QueueFull";
    case Code::reply_too_large:
      return "ReplyTooLarge";
    case Code::would_deadlock:
      return "WouldDeadlock";
    case Code::forked:
      return "Forked";
    case Code::cancelled:
      return "Cancelled";
    case Code::lost:
      return "Lost";
    case Code::bad_data:
      return "BadData";
    case Code::limit_reached:
      return "LimitReached";
    case Code::history_gap:
      return "HistoryGap";
    default:
      const std::string_view name = wire::error_name(static_cast<tree::Status>(code));
      return name == "unknown" ? "Unknown" : name;
  }
}

std::string to_string(const Error& error) {
  return error.message + " (" + std::string(name_of(error.code)) +
         (error.outcome == Outcome::unknown ? "; it may or may not have been executed)" : ")");
}

std::string_view name_of(EventType type) {
  switch (type) {
    case EventType::created:
      return "created";
    case EventType::deleted:
      return "deleted";
    case EventType::data_changed:
      return "data_changed";
    case EventType::children_changed:
      return "children_changed";
    case EventType::removed:
      return "removed";
    case EventType::session_expired:
      return "session_expired";
    case EventType::resync:
      return "resync";
  }
  return "unknown";
}

std::string_view name_of(State state) {
  switch (state) {
    case State::connecting:
      return "connecting";
    case State::connected:
      return "connected";
    case State::read_only:
      return "read_only";
    case State::disconnected:
      return "disconnected";
    case State::expired:
      return "expired";
    case State::auth_failed:
      return "auth_failed";
    case State::closed:
      return "closed";
  }
  return "unknown";
}

std::string_view name_of(CircuitState state) {
  switch (state) {
    case CircuitState::closed:
      return "closed";
    case CircuitState::open:
      return "open";
    case CircuitState::half_open:
      return "half_open";
  }
  return "unknown";
}

}  // namespace quorate::zk
