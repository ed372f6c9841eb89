#include "zookeeper/client/recipes/common/children_view.hpp"

#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/recipes/common/retrier.hpp"

namespace quorate::client::recipes {

ChildrenView::ChildrenView(Session& session, std::string path, Task on_change)
    : path_(std::move(path)), on_change_(std::move(on_change)), life_(session), reads_(session) {
  life_.on_state([this](const zk::StateChange& change) { on_state(change); });
  refresh();
}

void ChildrenView::refresh() {
  if (std::exchange(is_in_round_, true)) {
    return;
  }
  unread_.merge(changed_);
  changed_.clear();
  if (!needs_sync_) {
    list();
    return;
  }
  // Once the sync is answered, the server is up to date and has sent the events missed while disconnected (T-11).
  reads_.sync(path_, [this](const zk::Result<Synced>& synced) {
    if (!synced) {
      on_error(synced.error());
      return;
    }
    needs_sync_ = false;
    unread_.merge(changed_);
    changed_.clear();
    list();
  });
}

void ChildrenView::list() {
  if (!std::exchange(needs_list_, false)) {
    read_children();
    return;
  }
  const auto on_event = [this](const zk::Event&) {
    needs_list_ = true;
    refresh();
  };
  Retrier(reads_, life_.session().id()).watch_children(path_, on_event, [this](const zk::Result<zk::Children>& listed) {
    if (listed && listed->names.size() > children_max) {
      on_error({.code = zk::Code::limit_reached,
                .message = path_ + ": it has more than " + std::to_string(children_max) + " children"});
    } else if (listed) {
      on_listed({listed->names.begin(), listed->names.end()});
    } else {
      on_error(listed.error());
    }
  });
}

void ChildrenView::on_listed(const std::set<std::string>& names) {
  for (const auto& [name, data] : shown_) {
    if (!names.contains(name)) {
      found_[name] = std::nullopt;
    }
  }
  std::erase_if(watched_, [&](const std::string& name) { return !names.contains(name); });
  for (const std::string& name : names) {
    if (watched_.insert(name).second) {
      unread_.insert(name);
    }
  }
  read_children();
}

void ChildrenView::read_children() {
  while (!unread_.empty() && in_flight_ < reads_in_flight_max) {
    read(unread_.extract(unread_.begin()).value());
  }
  if (in_flight_ == 0) {
    finish_round();
  }
}

void ChildrenView::read(const std::string& name) {
  ++in_flight_;
  const auto on_event = [this, name](const zk::Event&) {
    changed_.insert(name);
    refresh();
  };
  reads_.watch_data(child_path(path_, name), on_event, [this, name](zk::Result<zk::Data> data) {
    if (data || data.error().code == zk::Code::no_auth) {
      found_[name] = data ? std::move(data->bytes) : std::string();
      watched_.insert(name);
    } else if (data.error().code == zk::Code::no_node) {
      found_[name] = std::nullopt;
      watched_.erase(name);
    } else {
      on_error(data.error());
      return;
    }
    --in_flight_;
    read_children();
  });
}

void ChildrenView::finish_round() {
  bool is_different = !readiness_.is_ready();
  for (auto& [name, data] : std::exchange(found_, {})) {
    const auto old = shown_.find(name);
    if (!data) {
      is_different = shown_.erase(name) > 0 || is_different;
    } else if (old == shown_.end() || old->second != *data) {
      shown_[name] = std::move(*data);
      is_different = true;
    }
  }
  is_in_round_ = false;
  reads_.succeeded();
  if (!needs_sync_) {
    stale_since_.reset();
  }
  if (is_different) {
    on_change_();
  }
  readiness_.set_ready(true);
  if (needs_sync_ || needs_list_ || !changed_.empty()) {
    refresh();
  }
}

void ChildrenView::on_state(const zk::StateChange& change) {
  if (change.state != zk::State::connected) {
    stale_since_ = stale_since_.value_or(life_.session().last_heard());
    needs_sync_ = true;
  }
  if (change.state == zk::State::connected || life_.session().has_ended()) {
    refresh();
  }
}

// Starts again from scratch, because after an error it is unknown which watches are set.
void ChildrenView::on_error(const zk::Error& error) {
  reads_.reset();
  stale_since_ = stale_since_.value_or(life_.session().now());
  needs_sync_ = needs_list_ = true;
  changed_.clear();
  unread_.clear();
  found_.clear();
  watched_.clear();
  in_flight_ = 0;
  const auto again = [this] {
    is_in_round_ = false;
    refresh();
  };
  if (!reads_.repeats(error, again)) {
    life_.reset();
    readiness_.fail(error);
    on_change_();
  }
}

}  // namespace quorate::client::recipes
