#include "zookeeper/client/recipes/locks/election_observer.hpp"

#include <algorithm>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/recipes/common/retrier.hpp"
#include "zookeeper/client/recipes/common/znode_names.hpp"
#include "zookeeper/client/recipes/locks/contenders.hpp"

namespace quorate::client::recipes {

ElectionObserver::ElectionObserver(Session& session, std::string path, Listener listener)
    : path_(std::move(path)), listener_(std::move(listener)), scope_(session) {
  start();
}

// Syncs so that the first report is current (T-11). Later reads need no sync, because events trigger them and a session
// never sees older state.
void ElectionObserver::start() {
  Retrier(scope_).sync([this](const zk::Result<Synced>& synced) {
    if (synced) {
      look();
    } else {
      report(std::unexpected(synced.error()));
    }
  });
}

void ElectionObserver::look() {
  scope_.reset();
  auto on_list = [this](zk::Result<zk::Children> listed) {
    if (!listed) {
      report(std::unexpected(listed.error()));
      return;
    }
    const std::vector<LineEntry> line = parse_line(std::move(listed->names));
    const auto first = std::ranges::find(line, false, &LineEntry::is_companion);
    if (first == line.end()) {
      report(std::nullopt);
    } else {
      follow(child_path(path_, first->name));
    }
  };
  Retrier(scope_).watch_children(path_, [this](const zk::Event&) { look(); }, std::move(on_list));
}

void ElectionObserver::follow(const std::string& leader) {
  scope_.reset();
  auto on_data = [this, leader](zk::Result<zk::Data> data) {
    if (data) {
      zk::Contender contender = contender_at(leader, std::move(*data));
      contender.holds = true;
      report(std::move(contender));
    } else if (data.error().code == zk::Code::no_node) {
      look();
    } else {
      report(std::unexpected(data.error()));
    }
  };
  Retrier(scope_).watch_data(leader, [this](const zk::Event&) { look(); }, std::move(on_data));
}

void ElectionObserver::report(const zk::Result<std::optional<zk::Contender>>& leader) {
  if (!leader) {
    scope_.reset();
  } else if (std::exchange(has_reported_, true) && *leader == reported_) {
    return;
  } else {
    reported_ = *leader;
  }
  const Listener listener = listener_;
  listener(leader);
}

}  // namespace quorate::client::recipes
