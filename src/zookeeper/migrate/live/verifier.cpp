#include "zookeeper/migrate/live/verifier.hpp"

#include <string>
#include <utility>

#include "zookeeper/migrate/live/source_copy.hpp"
#include "zookeeper/replica/writes/migration_proposer.hpp"
#include "zookeeper/wire/migration/transaction.hpp"

namespace quorate::migrate {

Verifier::Verifier(const FollowSettings& settings, replica::Replica& replica, Follower& follower,
                   const LinkOpener& open)
    : replica_(replica), follower_(follower), epoch_(follower.current_epoch()) {
  follower_.hold_at(follower_.proposed());
  link_ = open(link_request(settings, replica.migration(), 1));
}

Result<bool> Verifier::turn() {
  has_work_ = false;
  if (has_result_) {
    return replica_.migration_steps().has_applied_own();
  }
  if (follower_.current_epoch() != epoch_) {
    return failure(ErrorCode::busy, "the link to ZooKeeper ended during the comparison");
  }
  const Result<void> done = link_ ? await_snapshot() : compare();
  return done ? Result<bool>(false) : std::unexpected(done.error());
}

Result<void> Verifier::await_snapshot() {
  LinkNews news = link_->take();
  if (!news.synced) {
    return news.end ? failure(news.end->code, "no second snapshot came: " + news.end->message) : Result<void>();
  }
  link_.reset();
  if (news.synced->epoch != epoch_) {
    return failure(ErrorCode::busy, "ZooKeeper's leader changed during the comparison");
  }
  copy_ = std::move(news.synced->copy);
  follower_.hold_at(copy_->zxid());
  has_work_ = true;
  return {};
}

Result<void> Verifier::compare() {
  constexpr std::size_t items_a_turn = 2000;
  // The zxid that starts an epoch is not a transaction. It stands for the same state as the last transaction before it,
  // so the two zxids need not be equal in that case.
  const auto is_epoch_start = [this](std::int64_t zxid) { return zxid == wire::start_of_epoch(*epoch_); };
  const std::int64_t zxid = copy_->zxid();
  const std::int64_t own = follower_.proposed();
  if (own > zxid && !is_epoch_start(own)) {
    return failure(ErrorCode::busy, "ZooKeeper's second snapshot was older than the copy");
  }
  has_work_ =
      (own >= zxid || is_epoch_start(zxid)) && follower_.has_proposed_up_to(zxid) && replica_.migration().zxid == own;
  if (!has_work_) {
    return {};
  }
  const std::optional<std::string> difference = copy_->compare(replica_.tree(), items_a_turn);
  if (difference || copy_->is_walked()) {
    const std::string text = difference.value_or("");
    replica_.migration_steps().propose({.kind = wire::MigrationStep::Kind::verified, .zxid = own, .payload = text});
    has_result_ = true;
  }
  return {};
}

}  // namespace quorate::migrate
