#include "zookeeper/client/recipes/cache/subscription.hpp"

#include <utility>

namespace quorate::client::recipes {

Subscription::Subscription(Session& session, std::string path, Listener listener)
    : path_(std::move(path)), listener_(std::move(listener)), life_(session), attempt_(session) {
  life_.on_state([this](const zk::StateChange& change) {
    if (change.state != zk::State::connected) {
      stale_since_ = stale_since_.value_or(life_.session().last_heard());
      attempt_.reset();
      attempt_.back_off([this] { synchronize(); });
    }
  });
  synchronize();
}

// Syncs before reading, because a lagging server could return an outdated value or none at all (T-11).
void Subscription::synchronize() {
  attempt_.reset();
  attempt_.sync(path_, [this](const zk::Result<Synced>& synced) {
    if (synced) {
      read();
    } else {
      on_error(synced.error());
    }
  });
}

void Subscription::read() {
  attempt_.reset();
  attempt_.watch_data(
      path_, [this](const zk::Event&) { read(); },
      [this](zk::Result<zk::Data> data) {
        if (data) {
          const std::int64_t zxid = data->stat.mzxid;
          report(zxid, std::move(data));
        } else if (data.error().code == zk::Code::no_node) {
          await_creation();
        } else {
          on_error(data.error());
        }
      });
}

void Subscription::await_creation() {
  attempt_.watch_exists(
      path_, [this](const zk::Event&) { read(); },
      [this](const zk::Result<std::optional<zk::Stat>>& stat) {
        if (!stat) {
          on_error(stat.error());
        } else if (*stat) {
          read();
        } else {
          report(0, zk::error(zk::Code::no_node, path_ + ": there is no such znode"));
        }
      });
}

void Subscription::report(std::int64_t zxid, zk::Result<zk::Data> value) {
  stale_since_.reset();
  attempt_.succeeded();
  if (std::exchange(reported_zxid_, zxid) != zxid) {
    listener_(std::move(value));
  }
}

void Subscription::on_error(const zk::Error& error) {
  stale_since_ = stale_since_.value_or(life_.session().now());
  if (!attempt_.repeats(error, [this] { synchronize(); })) {
    life_.reset();
    listener_(std::unexpected(error));
  }
}

}  // namespace quorate::client::recipes
