#include "zookeeper/client/recipes/common/readiness.hpp"

#include <utility>

namespace quorate::client::recipes {

Readiness::Ticket Readiness::await(zk::Callback<void> done) {
  const Ticket ticket{++tickets_};
  waiting_.emplace(ticket, std::move(done));
  release();
  return ticket;
}

void Readiness::set_ready(bool is_ready) {
  is_ready_ = is_ready && !failure_;
  release();
}

void Readiness::fail(const zk::Error& error) {
  if (!failure_) {
    failure_ = error;
  }
  set_ready(false);
}

void Readiness::release() {
  if (!is_ready_ && !failure_) {
    return;
  }
  const zk::Result<void> result = failure_ ? zk::Result<void>(std::unexpected(*failure_)) : zk::Result<void>();
  for (auto& [ticket, done] : std::exchange(waiting_, {})) {
    done(result);
  }
}

}  // namespace quorate::client::recipes
