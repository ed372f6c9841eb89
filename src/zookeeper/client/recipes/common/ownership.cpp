#include "zookeeper/client/recipes/common/ownership.hpp"

#include <utility>

#include "zookeeper/client/recipes/common/retrier.hpp"

namespace quorate::client::recipes {

void Ownership::confirm(const std::vector<std::string>& paths, std::int64_t session_id,
                        zk::Callback<std::int64_t> done) {
  scope_.reset();
  done_ = std::move(done);
  session_id_ = session_id;
  czxid_ = 0;
  unconfirmed_ = paths.size();
  scope_.on_state([this](const zk::StateChange& change) {
    if (change.state == zk::State::expired) {
      lose({.code = zk::Code::session_expired, .message = "the session has expired"});
    } else if (change.state == zk::State::closed) {
      lose({.code = zk::Code::closed, .message = "the client was closed"});
    } else if (change.state == zk::State::auth_failed) {
      lose({.code = zk::Code::auth_failed, .message = "a server refused the credentials"});
    }
  });
  for (const std::string& path : paths) {
    watch(path, true);
  }
}

void Ownership::stop() {
  scope_.reset();
  done_ = {};
}

void Ownership::watch(const std::string& path, bool is_first) {
  const auto deleted = [path] { return zk::Error{.code = zk::Code::no_node, .message = path + " was deleted"}; };
  auto on_event = [this, path, deleted](const zk::Event& event) {
    if (event.type == zk::EventType::deleted) {
      lose(deleted());
    } else {
      watch(path, false);
    }
  };
  auto on_stat = [this, is_first, deleted](const zk::Result<std::optional<zk::Stat>>& found) {
    if (!found) {
      lose(found.error());
    } else if (!*found || (*found)->ephemeral_owner != session_id_ || (czxid_ != 0 && (*found)->czxid != czxid_)) {
      lose(deleted());
    } else {
      czxid_ = (*found)->czxid;
      if (is_first && --unconfirmed_ == 0) {
        std::exchange(done_, {})(czxid_);
      }
    }
  };
  Retrier(scope_, session_id_).watch_exists(path, std::move(on_event), std::move(on_stat));
}

void Ownership::lose(const zk::Error& error) {
  scope_.reset();
  if (done_) {
    std::exchange(done_, {})(std::unexpected(error));
    return;
  }
  const OnLost on_lost = on_lost_;
  on_lost(error.code == zk::Code::no_node ? zk::Loss::Reason::znode_deleted : zk::Loss::Reason::session_ended,
          error.message);
}

}  // namespace quorate::client::recipes
