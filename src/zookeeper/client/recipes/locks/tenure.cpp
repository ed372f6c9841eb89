#include "zookeeper/client/recipes/locks/tenure.hpp"

#include <utility>

#include "zookeeper/client/recipes/common/retrier.hpp"

namespace quorate::client::recipes {

Tenure::Tenure(Session& session, HoldEvents events)
    : on_lost_(std::move(events.on_lost)),
      ownership_(session, [this](zk::Loss::Reason reason, const std::string& message) { lose(reason, message); }),
      deadline_(session, {.on_moved = std::move(events.on_deadline),
                          .on_warning = std::move(events.on_warning),
                          .on_passed =
                              [this] {
                                lose(zk::Loss::Reason::deadline,
                                     "the leader has not confirmed the session for half of its timeout");
                              }}),
      scope_(session) {}

void Tenure::begin(const std::vector<std::string>& paths, std::int64_t session_id, zk::Callback<Hold> done) {
  end();
  done_ = std::move(done);
  hold_ = Hold{.path = paths.front(), .session_id = session_id};
  sync();
  ownership_.confirm(paths, session_id, [this](const zk::Result<std::int64_t>& czxid) {
    if (!czxid) {
      fail(czxid.error());
      return;
    }
    hold_.fence = *czxid;
    grant_if_ready();
  });
}

void Tenure::end() {
  scope_.reset();
  ownership_.stop();
  deadline_.stop();
  done_ = {};
  synced_.reset();
  is_held_ = false;
}

std::optional<Hold> Tenure::held() const {
  if (!is_held_ || scope_.session().now() >= deadline_.times().stop_at) {
    return std::nullopt;
  }
  Hold hold = hold_;
  hold.deadline = deadline_.times();
  return hold;
}

void Tenure::sync() {
  synced_.reset();
  Retrier(scope_, hold_.session_id).sync([this](const zk::Result<Synced>& synced) {
    if (!synced) {
      fail(synced.error());
      return;
    }
    synced_ = synced->sent_at;
    grant_if_ready();
  });
}

void Tenure::grant_if_ready() {
  if (!synced_ || hold_.fence == 0) {
    return;
  }
  // If the sync is too old, repeat it. Otherwise the deadline could pass before the next sync is answered.
  if (scope_.session().now() >= after(*synced_, scope_.session().timeout() / 3)) {
    sync();
    return;
  }
  deadline_.start(hold_.session_id, *synced_);
  hold_.deadline = deadline_.times();
  is_held_ = true;
  std::exchange(done_, {})(hold_);
}

void Tenure::fail(const zk::Error& error) {
  zk::Callback<Hold> done = std::exchange(done_, {});
  end();
  done(std::unexpected(error));
}

void Tenure::lose(zk::Loss::Reason reason, const std::string& message) {
  if (done_) {
    const bool is_deleted = reason == zk::Loss::Reason::znode_deleted;
    fail({.code = is_deleted ? zk::Code::no_node : zk::Code::session_expired, .message = message});
    return;
  }
  end();
  if (const auto on_lost = on_lost_) {
    on_lost({.reason = reason, .message = message, .deadline = deadline_.times()});
  }
}

}  // namespace quorate::client::recipes
