#include "zookeeper/client/recipes/locks/lock.hpp"

#include <utility>

namespace quorate::client::recipes {

void Lockable::acquire(Blocking blocking, zk::Callback<std::optional<Hold>> done) {
  if (done_ || is_granted_) {
    done(zk::error(zk::Code::invalid_state, path_ + ": this object is waiting for the lock, or has not released it"));
    return;
  }
  if (const zk::Result<void> checked = check_arguments(); !checked) {
    done(std::unexpected(checked.error()));
    return;
  }
  blocking_ = blocking;
  done_ = std::move(done);
  contend();
}

void Lockable::give_up(const zk::Error& error) {
  if (done_) {
    refuse(std::unexpected(error));
  }
}

void Lockable::release(zk::Callback<void> done) {
  is_granted_ = false;
  tenure_.end();
  withdraw(std::move(done));
  if (done_) {
    std::exchange(done_, {})(zk::error(zk::Code::cancelled, path_ + ": the wait for the lock was cancelled"));
  }
}

void Lockable::take(const std::vector<std::string>& paths, std::int64_t session_id) {
  tenure_.begin(paths, session_id, [this](zk::Result<Hold> hold) {
    if (hold) {
      is_granted_ = true;
      std::exchange(done_, {})(std::move(*hold));
    } else if (hold.error().code == zk::Code::no_node || can_start_again(session_, hold.error())) {
      contend();
    } else {
      refuse(std::unexpected(hold.error()));
    }
  });
}

void Lockable::refuse(zk::Result<std::optional<Hold>> result) {
  tenure_.end();
  withdraw({});
  std::exchange(done_, {})(std::move(result));
}

void Lock::contend() {
  ticket_.join(blocking(), [this](const zk::Result<bool>& is_first) {
    if (!is_first) {
      refuse(std::unexpected(is_first.error()));
    } else if (!*is_first) {
      refuse(std::nullopt);
    } else {
      take(ticket_.paths(), ticket_.session_id());
    }
  });
}

}  // namespace quorate::client::recipes
