#include "server/admin/console/call_queue.hpp"

#include <utility>

#include "net/clock.hpp"
#include "server/admin/console/local_session.hpp"

namespace quorate::server {

void CallQueue::add(const ApiCall& call, std::function<void(MonoTime too_late)> work) {
  constexpr std::size_t waiting_max = 16;
  if (waiting_ >= waiting_max) {
    call.fail(503, "Busy", "Too many requests are waiting. Try again.");
    return;
  }
  if (!worker_) {
    worker_ = std::make_unique<Worker>(thread_name_, Worker::Priority::normal);
  }
  ++waiting_;
  worker_->post([this, too_late = after_ms(net::monotonic_now(), LocalSession::timeout_ms), run = std::move(work)] {
    --waiting_;
    run(too_late);
  });
}

}  // namespace quorate::server
