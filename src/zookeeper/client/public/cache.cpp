#include <quorate/cache.hpp>
#include <utility>

#include "zookeeper/client/public/hosting.hpp"
#include "zookeeper/client/recipes/cache/tree_cache.hpp"

namespace quorate::zk {

struct TreeCache::Impl : client::Hosted<client::recipes::TreeCache> {
  using Hosted::Hosted;
  using Answer = client::recipes::TreeCache::Answer;

  [[nodiscard]] Result<Cached> read(std::string_view path, bool with_children, Duration timeout) const {
    Result<Answer> answer = client::when_ready<Answer>(
        *this, timeout, [path = std::string(path), with_children](auto& cache, const auto& finish) {
          cache.read(path, with_children, finish);
        });
    if (!answer) {
      return std::unexpected(std::move(answer.error()));
    }
    return Cached{.data = std::move(answer->data),
                  .children = std::move(answer->children),
                  .stale_since = client::by_wall_clock(answer->stale_since)};
  }
};

TreeCache::TreeCache(const Client& client, std::string root, const CacheOptions& options)
    : impl_(std::make_unique<Impl>(client, [&](client::Session& session, const client::Deliverer&) {
        return std::make_unique<client::recipes::TreeCache>(session, std::move(root), options);
      })) {}
TreeCache::TreeCache(TreeCache&&) noexcept = default;
TreeCache& TreeCache::operator=(TreeCache&&) noexcept = default;
TreeCache::~TreeCache() = default;

Result<void> TreeCache::wait_ready(Duration timeout) const {
  return client::when_ready<void>(*impl_, timeout, [](auto&, const auto& finish) { finish({}); });
}

Result<Cached> TreeCache::get(std::string_view path, Duration timeout) const {
  return impl_->read(path, /*with_children=*/false, timeout);
}

Result<Cached> TreeCache::list(std::string_view path, Duration timeout) const {
  return impl_->read(path, /*with_children=*/true, timeout);
}

CacheStatistics TreeCache::statistics() const {
  CacheStatistics counts;
  (void)impl_->run([&](const auto& cache) { counts = cache.statistics(); });  // A forked child sees zeros.
  return counts;
}

}  // namespace quorate::zk
