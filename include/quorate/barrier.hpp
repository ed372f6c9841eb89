#pragma once

// Barriers. Methods may be called from any thread, and a timeout of 0 means Options::call_timeout. Besides the errors
// named, each can fail with deadline_exceeded, session_expired, closed, no_auth and bad_arguments.

#include <cstdint>
#include <functional>
#include <memory>
#include <quorate/client.hpp>
#include <string>

namespace quorate::zk {

// Closed while the persistent znode at its path exists, as with Curator and kazoo.
class Barrier {
 public:
  Barrier(Client& client, std::string path);
  Barrier(Barrier&& other) noexcept;
  Barrier& operator=(Barrier&& other) noexcept;
  ~Barrier();

  // Both succeed if the barrier is in that state already. Neither repeats a write that may have been executed, since
  // that could undo somebody else's later change: the error then has Outcome::unknown.
  Result<void> close(Duration timeout = Duration(0));
  Result<void> open(Duration timeout = Duration(0));
  // Returns when the barrier is open, or has been opened and closed again since the wait began.
  Result<void> wait(Duration timeout = forever);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// One of `members` processes that start a computation together and end it together, shared with Curator's
// DistributedDoubleBarrier. A member whose session ends counts as having left.
class DoubleBarrier {
 public:
  // `on_lost` runs on the callback thread if the member's znode or session goes between enter() and leave().
  DoubleBarrier(Client& client, std::string path, std::uint32_t members,
                std::function<void(const Error&)> on_lost = {});
  DoubleBarrier(DoubleBarrier&& other) noexcept;
  DoubleBarrier& operator=(DoubleBarrier&& other) noexcept;
  ~DoubleBarrier();  // Withdraws the member without waiting.

  // Waits until `members` have entered. If an earlier round is still under way, it waits for the next. After an error
  // the member is withdrawn. Errors: invalid_state (entered already), lost.
  Result<void> enter(Duration timeout = forever);
  // Waits until all members of the round have called leave() or are gone. After an error the member is withdrawn.
  // Errors: invalid_state (not entered), lost.
  Result<void> leave(Duration timeout = forever);

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::zk
