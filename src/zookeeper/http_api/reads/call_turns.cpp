#include "zookeeper/http_api/reads/call_turns.hpp"

#include <cstddef>
#include <utility>

namespace quorate::http_api {

void CallTurns::add(const ApiCall& call, Work work) {
  constexpr std::size_t waiting_max = 16;
  if (waiting_.size() >= waiting_max) {
    call.fail(503, "Busy", "Too many requests are waiting. Try again.");
    return;
  }
  waiting_.push_back({.work = std::move(work), .too_late = after_ms(host_.now(), call_ms_max)});
  if (!is_taken_) {
    give_turn();
  }
}

void CallTurns::give_turn() {
  is_taken_ = !waiting_.empty();
  if (!is_taken_) {
    return;
  }
  const Waiting next = std::move(waiting_.front());
  waiting_.pop_front();
  const Turn turn(this, [weak = weak_from_this()](void*) {
    if (const auto self = weak.lock()) {
      self->host_.post([self] { self->give_turn(); });
    }
  });
  next.work(turn, host_.now() >= next.too_late);
}

}  // namespace quorate::http_api
