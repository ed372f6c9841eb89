#include "zookeeper/replica/front/auth/withheld_events.hpp"

#include <string>

#include "zookeeper/tree/access/access_gains.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::replica {

void WithheldEvents::follow_rules() {
  for (const ConnectionRef each : logged_in_) {
    if (Connection* connection = table_.find(each)) {
      release(*connection, /*has_new_login=*/true);
    }
  }
  logged_in_.clear();
  if (const Zxid newest = tree_.access_gains().newest(); newest != checked_) {
    for (const auto& connection : table_.slots()) {
      release(*connection, /*has_new_login=*/false);
    }
    checked_ = newest;
  }
}

void WithheldEvents::note_login(Connection& connection) {
  const bool is_noted = !logged_in_.empty() && logged_in_.back() == connection.self;
  if (tree_.access().has_guards() && watches_.watch_count(connection.watcher()) > 0 && !is_noted) {
    logged_in_.push_back(connection.self);
  }
}

void WithheldEvents::release(Connection& connection, bool has_new_login) {
  using enum tree::WatchKind;
  if (!connection.is_serving()) {
    return;
  }
  const tree::AccessGains& gains = tree_.access_gains();
  bool is_outdated = false;
  for (const auto& [path, kind, type] : watches_.withheld_from(connection.watcher())) {
    if (kind != data && kind != child) {
      // A presumed event does not count here, because a client may log in after setWatches on every connection.
      const bool is_let_in = has_new_login && type != tree::WithheldEvent::presumed &&
                             (tree_.permits(connection.credentials(), path, tree::Right::read) ||
                              tree_.access().has_grant_below(connection.credentials(), path));
      is_outdated = is_outdated || is_let_in || gains.forgotten() > checked_ ||
                    gains.covers(connection.credentials(), path, kind == persistent_recursive, checked_);
    } else if (tree_.permits(connection.credentials(), path, right_for(kind))) {
      watches_.remove(connection.watcher(), path, kind == data ? tree::WatcherType::data : tree::WatcherType::children);
      std::string event;
      wire::encode_event(event, Zxid{-1}, type, path);
      replies_.send_event(connection, connection.last_zxid, event);
    }
  }
  if (is_outdated) {
    closer_.close(connection, CloseReason::access_regained);
  }
}

}  // namespace quorate::replica
