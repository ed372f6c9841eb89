#include "zookeeper/client/recipes/cache/change_feed.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/wire/zookeeper/client/changes.hpp"

namespace quorate::client::recipes {

ChangeFeed::ChangeFeed(Session& session, std::string path, zk::FeedOptions options)
    : path_(std::move(path)), options_(std::move(options)), delivered_(options_.from), life_(session) {}

void ChangeFeed::next(zk::Callback<zk::ChangeBatch> done) {
  waiting_ = std::move(done);
  if (!deliver()) {
    ask();
  }
}

std::optional<zk::Position> ChangeFeed::position() const {
  return fetched_.empty() && !is_incomplete_ ? options_.from : delivered_;
}

// The watch only reduces latency, so the feed continues by polling if the watch cannot be set.
void ChangeFeed::watch() {
  is_watching_ = true;
  const auto on_event = [this](const zk::Event& event) {
    is_watching_ = is_watching_ && event.type != zk::EventType::removed;
    has_news_ = true;
    ask();
  };
  life_.add_watch(path_, options_.recursive ? zk::WatchMode::recursive : zk::WatchMode::persistent, on_event,
                  [this](const zk::Result<void>& added) { is_watching_ = added.has_value(); });
}

void ChangeFeed::ask() {
  if (!waiting_ || std::exchange(is_asking_, true)) {
    return;
  }
  life_.cancel(timer_);
  has_news_ = false;
  if (!is_watching_) {
    watch();
  }
  if (!options_.from) {
    life_.sync(path_, {});  // A lagging server would map the start time to a position that is too early.
  }
  const zk::ChangeQuery query{.recursive = options_.recursive,
                              .with_data = options_.with_data,
                              .from = options_.from,
                              .time_ms = options_.time_ms};
  life_.changes(path_, query, [this](zk::Result<zk::ChangePage> page) { on_page(std::move(page)); });
}

void ChangeFeed::on_page(zk::Result<zk::ChangePage> page) {
  const auto again = [this] {
    is_asking_ = false;
    ask();
  };
  if (!page && life_.repeats(page.error(), again)) {
    return;
  }
  is_asking_ = false;
  life_.succeeded();
  if (!page) {
    if (page.error().code == zk::Code::unimplemented) {
      try_elsewhere(page.error());
    } else {
      fail(page.error());
    }
  } else if (!options_.cluster_id.empty() && page->cluster_id != options_.cluster_id) {
    fail({.code = zk::Code::history_gap,
          .message = path_ + ": the position belongs to another cluster; this one may have been restored"});
  } else if (page->state == zk::ChangePage::State::not_kept) {
    const std::string why =
        wire::is_concealed_gap(*page) ? "withheld: " + std::string(wire::concealed_text) : "not kept";
    gap_ = {.code = zk::Code::history_gap,
            .message = path_ + ": the changes before zxid " + hex_id(page->next.zxid) + " are " + why};
    try_elsewhere(*gap_);
  } else {
    take_page(std::move(*page));
  }
}

void ChangeFeed::take_page(zk::ChangePage page) {
  constexpr zk::Duration poll_interval{1000};
  servers_tried_ = 0;
  gap_.reset();
  delivered_ = position().value_or(page.start);
  options_.cluster_id = std::move(page.cluster_id);
  options_.from = page.next;
  is_incomplete_ = is_incomplete_ || page.is_incomplete;
  std::ranges::move(page.changes, std::back_inserter(fetched_));
  if (deliver()) {
    return;
  }
  if (page.state == zk::ChangePage::State::more || has_news_) {
    ask();
  } else {
    timer_ = life_.after(poll_interval, [this] { ask(); });
  }
}

void ChangeFeed::try_elsewhere(const zk::Error& error) {
  if (!options_.try_other_servers || ++servers_tried_ >= life_.session().statistics().hosts.size()) {
    fail(gap_.value_or(error));
    return;
  }
  if (waiting_) {
    life_.session().move_on();
    ask();  // The request stays queued until the session has moved to the next server.
  }
}

bool ChangeFeed::deliver() {
  if (!waiting_ || !options_.from) {
    return false;
  }
  const zk::Position border{.zxid = options_.from->zxid};
  const auto end = std::ranges::lower_bound(fetched_, border, {}, &zk::Change::position);
  if (end == fetched_.begin()) {
    return false;
  }
  zk::ChangeBatch batch{.changes = {std::make_move_iterator(fetched_.begin()), std::make_move_iterator(end)},
                        .next = border,
                        .cluster_id = options_.cluster_id,
                        .is_incomplete = is_incomplete_};
  fetched_.erase(fetched_.begin(), end);
  is_incomplete_ = is_incomplete_ && *options_.from != border;
  delivered_ = border;
  std::exchange(waiting_, nullptr)(std::move(batch));
  return true;
}

void ChangeFeed::fail(const zk::Error& error) {
  servers_tried_ = 0;
  gap_.reset();
  if (waiting_) {
    std::exchange(waiting_, nullptr)(std::unexpected(error));
  }
}

}  // namespace quorate::client::recipes
