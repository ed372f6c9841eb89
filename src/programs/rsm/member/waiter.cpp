#include "programs/rsm/member/waiter.hpp"

#include <type_traits>
#include <utility>

namespace quorate::rsm {

// Taking the lock makes everything that the other thread has done visible to the destroying thread.
Waiter::~Waiter() {
  const std::scoped_lock lock(mutex_);
}

void Waiter::attach(Call& call, const Reader* reader) {
  // If memory runs out, a callback may be destroyed without being called. This deleter still wakes the
  // waiter.
  const auto on_drop = [self = shared_from_this()](Waiter* /*same*/) {
    self->finish(error(Code::unknown, "out of memory"));
  };
  std::unique_ptr<Waiter, std::remove_const_t<decltype(on_drop)>> self(this, on_drop);
  call.owner = this;
  if (reader == nullptr) {
    call.on_reply = [self = std::move(self)](Result<std::string> reply) { self->finish(std::move(reply)); };
  } else {
    call.on_read = [self = std::move(self), reader](Result<const StateMachine*> state) {
      self->read(std::move(state), reader);
    };
  }
}

void Waiter::finish(Result<std::string> result) {
  const std::scoped_lock lock(mutex_);
  if (!std::exchange(is_over_, true)) {
    result_ = std::move(result);
    finished_.notify_one();
  }
}

// The reader refers to its caller's stack, so the lock keeps wait() from returning while it runs.
void Waiter::read(Result<const StateMachine*> state, const Reader* reader) {
  const std::scoped_lock lock(mutex_);
  if (std::exchange(is_over_, true)) {
    return;
  }
  try {
    if (state) {
      (*reader)(**state);
    }
  } catch (...) {
    thrown_ = std::current_exception();
  }
  result_ = state ? Result<std::string>() : std::unexpected(std::move(state.error()));
  finished_.notify_one();
}

std::optional<Result<std::string>> Waiter::wait(std::chrono::milliseconds timeout) {
  std::unique_lock lock(mutex_);
  finished_.wait_for(lock, timeout, [this] { return is_over_; });
  is_over_ = true;
  if (thrown_) {
    std::rethrow_exception(std::exchange(thrown_, nullptr));
  }
  return std::exchange(result_, std::nullopt);
}

}  // namespace quorate::rsm
