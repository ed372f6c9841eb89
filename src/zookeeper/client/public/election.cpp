#include <mutex>
#include <quorate/election.hpp>
#include <utility>

#include "zookeeper/client/recipes/locks/election_observer.hpp"
#include "zookeeper/client/runtime.hpp"

namespace quorate::zk {

Result<std::optional<Contender>> current_leader(Client& client, std::string_view path, Duration timeout) {
  Result<std::vector<Contender>> candidates = list_contenders(client, path, timeout);
  if (!candidates) {
    return std::unexpected(candidates.error());
  }
  return candidates->empty() ? std::nullopt : std::optional(std::move(candidates->front()));
}

struct ElectionObserver::Impl : client::Hosted<client::recipes::ElectionObserver> {
  using Hosted::Hosted;
};

ElectionObserver::ElectionObserver(Client& client, std::string path, Listener listener) {
  using Leader = Result<std::optional<Contender>>;
  // While the callback thread is behind, a report that is still waiting is replaced by the newer one.
  struct Pending {
    std::mutex mutex;
    std::optional<Leader> leader;
  };
  impl_ = std::make_unique<Impl>(client, [&](client::Session& session, const client::Deliverer& deliver) {
    const auto user = deliver.lend(std::make_shared<Listener>(std::move(listener)));
    auto report = [user, deliver, last = std::make_shared<Pending>()](const Leader& leader) mutable {
      if (const std::scoped_lock guard(last->mutex); last->leader && deliver.is_backlogged()) {
        last->leader = leader;
        return;
      }
      last = std::make_shared<Pending>();
      last->leader = leader;
      deliver([user, pending = last] {
        std::unique_lock guard(pending->mutex);
        const Leader newest = *std::exchange(pending->leader, std::nullopt);
        guard.unlock();
        if (*user) {
          (*user)(newest);
        }
      });
    };
    // The machine copies its listener for each call, so the state is shared.
    auto shared = std::make_shared<decltype(report)>(std::move(report));
    return std::make_unique<client::recipes::ElectionObserver>(session, std::move(path),
                                                               [shared](const Leader& leader) { (*shared)(leader); });
  });
}

ElectionObserver::ElectionObserver(ElectionObserver&& other) noexcept = default;
ElectionObserver& ElectionObserver::operator=(ElectionObserver&& other) noexcept = default;
ElectionObserver::~ElectionObserver() = default;

}  // namespace quorate::zk
