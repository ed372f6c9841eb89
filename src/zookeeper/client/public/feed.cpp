#include <quorate/feed.hpp>
#include <utility>

#include "zookeeper/client/public/hosting.hpp"
#include "zookeeper/client/recipes/cache/change_feed.hpp"

namespace quorate::zk {

struct ChangeFeed::Impl : client::Hosted<client::recipes::ChangeFeed> {
  using Hosted::Hosted;
};

ChangeFeed::ChangeFeed(const Client& client, std::string path, const FeedOptions& options)
    : impl_(std::make_unique<Impl>(client, [&](client::Session& session, const client::Deliverer&) {
        return std::make_unique<client::recipes::ChangeFeed>(session, std::move(path), options);
      })) {}
ChangeFeed::ChangeFeed(ChangeFeed&&) noexcept = default;
ChangeFeed& ChangeFeed::operator=(ChangeFeed&&) noexcept = default;
ChangeFeed::~ChangeFeed() = default;

Result<ChangeBatch> ChangeFeed::next(Duration timeout) {
  client::Finish<ChangeBatch> kept;
  return impl_->wait<ChangeBatch>(
      timeout,
      [&](auto& feed, const auto& finish) {
        kept = finish;
        feed.next(finish);
      },
      [&](auto& feed) {
        feed.withdraw();
        kept(error(Code::deadline_exceeded, "no change has arrived in time"));
      });
}

std::optional<Position> ChangeFeed::position() const {
  std::optional<Position> position;
  (void)impl_->run([&](const auto& feed) { position = feed.position(); });
  return position;
}

}  // namespace quorate::zk
