#pragma once

// Waiter lets a thread wait for the callback of its call, and stop waiting at a deadline.
//
// One mutex guards everything that the two threads share. ThreadSanitizer in a user's program sees a mutex even if this
// library was built without it, but would not see the atomics inside a future or a shared_ptr.

#include <chrono>
#include <condition_variable>
#include <exception>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <quorate/rsm/state_machine.hpp>
#include <string>

#include "programs/rsm/machine/call_queue.hpp"

namespace quorate::rsm {

class Waiter : public std::enable_shared_from_this<Waiter> {
 public:
  using Reader = std::function<void(const StateMachine&)>;

  Waiter() = default;
  ~Waiter();

  // Makes `call` deliver its result to this waiter. For a read, `reader` is the function to run on the state machine;
  // otherwise pass null. `reader` is never called after wait() has returned.
  void attach(Call& call, const Reader* reader);
  // Only the first result is kept.
  void finish(Result<std::string> result);
  // Returns nothing if there is no result in time, and throws what the reader threw.
  std::optional<Result<std::string>> wait(std::chrono::milliseconds timeout);

 private:
  void read(Result<const StateMachine*> state, const Reader* reader);

  std::mutex mutex_;
  std::condition_variable finished_;
  bool is_over_ = false;  // There is a result, or the caller has stopped waiting.
  std::optional<Result<std::string>> result_;
  std::exception_ptr thrown_;
};

}  // namespace quorate::rsm
