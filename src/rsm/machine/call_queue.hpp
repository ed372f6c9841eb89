#pragma once

// CallQueue holds the calls that no node has taken yet. It outlives the restarts of a member, and any thread may use
// it. A call that ends here has had no effect.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <expected>
#include <functional>
#include <mutex>
#include <optional>
#include <quorate/rsm/state_machine.hpp>
#include <string>
#include <vector>

#include "base/ids.hpp"

namespace quorate::rsm {

struct Call {
  enum class Kind : std::uint8_t { write, set_members, read };
  Kind kind = Kind::write;
  std::string bytes{};  // The command, or the server lines.
  MonoTime deadline{};
  Callback<std::string> on_reply{};  // A read has the other one.
  Callback<const StateMachine*> on_read{};

  void fail(Error why) {
    on_read ? on_read(std::unexpected(std::move(why))) : on_reply(std::unexpected(std::move(why)));
  }
};

class CallQueue {
 public:
  static constexpr std::size_t calls_max = 65536;
  static constexpr std::size_t queued_bytes_max = 4 * bytes_max;

  // Returns whether the queue was empty, so that its reader has to be woken. Errors: refused, if it is full or closed.
  Result<bool> push(Call&& call);
  // Offers the calls in order, and removes them while `take` returns true. It must not use the queue.
  void take_while(const std::function<bool(Call&)>& take);
  // Refuses the calls whose deadline has passed, with this reason.
  void expire(MonoTime now, const char* reason);
  // Refuses all calls with this reason, now and from now on.
  void close(const std::string& reason);
  [[nodiscard]] bool empty() const;

 private:
  mutable std::mutex mutex_;
  std::deque<Call> calls_;
  std::size_t bytes_ = 0;
  std::optional<std::string> closed_;
};

}  // namespace quorate::rsm
