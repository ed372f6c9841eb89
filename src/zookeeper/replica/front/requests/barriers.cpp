#include "zookeeper/replica/front/requests/barriers.hpp"

#include <algorithm>
#include <utility>

namespace quorate::replica {

std::optional<ReadBarrier> Barriers::begin() {
  if (joining_.empty()) {
    return std::nullopt;
  }
  const ReadBarrier begun{.id = ++newest_, .by_lease = !std::exchange(need_round_, false)};
  begun_.push_back(Barrier{
      .id = begun.id, .by_lease = begun.by_lease, .waiting = std::exchange(joining_, std::exchange(spare_, {}))});
  return begun;
}

void Barriers::pass(std::uint64_t id, std::vector<ConnectionRef>& into) {
  const auto passed = std::ranges::lower_bound(begun_, id, {}, &Barrier::id);
  if (passed == begun_.end() || passed->id != id) {
    return;  // Barrier `id` was already released when a later barrier passed.
  }
  std::erase_if(begun_, [this, id, by_lease = passed->by_lease, &into](Barrier& barrier) {
    if (barrier.id > id || (by_lease && !barrier.by_lease)) {
      return false;
    }
    into.insert(into.end(), barrier.waiting.begin(), barrier.waiting.end());
    barrier.waiting.clear();
    spare_.swap(barrier.waiting);
    return true;
  });
}

void Barriers::refuse(std::uint64_t id, std::vector<ConnectionRef>& into) {
  const auto barrier = std::ranges::lower_bound(begun_, id, {}, &Barrier::id);
  if (barrier != begun_.end() && barrier->id == id) {
    into.insert(into.end(), barrier->waiting.begin(), barrier->waiting.end());
    begun_.erase(barrier);
  }
}

}  // namespace quorate::replica
