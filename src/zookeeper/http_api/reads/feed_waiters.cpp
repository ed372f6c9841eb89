#include "zookeeper/http_api/reads/feed_waiters.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <ranges>
#include <string_view>
#include <utility>

#include "zookeeper/history/paths.hpp"
#include "zookeeper/wire/zookeeper/client/changes.hpp"

namespace quorate::http_api {
namespace {

constexpr std::int64_t feed_tick_ms = 50;
constexpr std::size_t feed_turns_max = 16;
// A query's turn lapses after this time, so that queries that wait for the disk do not delay those served from memory.
constexpr std::int64_t feed_turn_ms_max = 250;

// `changed` must be sorted by history::PathOrder.
bool concerns_sleeper(const std::vector<std::string_view>& changed, const FeedWaiters::Sleeper& sleeper) {
  const auto first = std::ranges::lower_bound(changed, std::string_view(sleeper.path), history::PathOrder());
  return first != changed.end() &&
         (sleeper.is_recursive ? history::is_within(*first, sleeper.path) : *first == sleeper.path);
}

}  // namespace

void WaitLimit::note_state(MonoTime now, bool is_stale) {
  stale_since_ = is_stale ? std::optional(stale_since_.value_or(now)) : std::nullopt;
}

// A server that is cut off has nothing to wait for. It still waits briefly, to let an election finish and to slow down
// a client that asks again at once.
MonoTime WaitLimit::end() const {
  constexpr std::int64_t stale_wait_ms = 1000;
  return stale_since_ ? std::min(until_, after_ms(*stale_since_, stale_wait_ms)) : until_;
}

std::optional<FeedWaiters::Token> FeedWaiters::place_for(const ApiCall& call) {
  const bool waits = call.integer("wait_ms") > 0;
  Token place = waits ? take_place() : nullptr;
  if (waits && !place) {
    call.fail(
        503, "Busy",
        fmt::format("{} requests are waiting for changes or locks already. Ask another server, or leave out wait_ms.{}",
                    host_.settings().waiting_max,
                    host_.settings().is_short_of_descriptors ? " A server with a higher ulimit -n holds more." : ""));
    return std::nullopt;
  }
  return place;
}

FeedWaiters::Token FeedWaiters::take_place() {
  const auto is_full = [this] { return std::cmp_greater(places_.use_count(), host_.settings().waiting_max); };
  if (is_full()) {
    std::erase_if(sleepers_, [](const Sleeper& sleeper) { return sleeper.has_hung_up(); });
  }
  return is_full() ? nullptr : places_;
}

void FeedWaiters::in_turn(std::function<void(Token)> ask) {
  queue_.push_back(std::move(ask));
  give_turns();
  keep_ticking();
}

void FeedWaiters::end_turn(Token turn) {
  turn.reset();
  give_turns();
}

void FeedWaiters::give_turns() {
  const MonoTime now = host_.now();
  std::erase_if(turns_, [now](const Turn& turn) { return turn.token.expired() || turn.lapses <= now; });
  while (!queue_.empty() && turns_.size() < feed_turns_max) {
    const std::function<void(Token)> ask = std::move(queue_.front());
    queue_.pop_front();
    const Token token = std::make_shared<char>();
    turns_.push_back({.token = token, .lapses = after_ms(now, feed_turn_ms_max)});
    ask(token);
  }
}

void FeedWaiters::sleep(Sleeper sleeper) {
  if (sleeper.has_rung && *sleeper.has_rung) {
    hear_alarms();
  }
  sleepers_.push_back(std::move(sleeper));
  keep_ticking();
}

void FeedWaiters::hear_alarms() {
  if (!has_unheard_alarms_.exchange(true)) {
    host_.post([this] {
      has_unheard_alarms_ = false;
      wake_if([](const Sleeper& sleeper) { return sleeper.has_rung && *sleeper.has_rung; });
    });
  }
}

void FeedWaiters::keep_ticking() {
  if ((sleepers_.empty() && queue_.empty()) || std::exchange(is_ticking_, true)) {
    return;
  }
  host_.after(feed_tick_ms, [this] {
    is_ticking_ = false;
    // After a revocation every request asks again, and those of the revoked identity are refused.
    const std::shared_ptr<const tree::AccessTable> before = std::exchange(logins_, host_.logins());
    wake_if([&, now = host_.now(), has_leader = host_.has_leader()](const Sleeper& sleeper) {
      return sleeper.until <= now || logins_ != before || (!has_leader && !sleeper.is_stale);
    });
    give_turns();
    if (shared_query_.expired()) {
      ask_for_all();
    }
    keep_ticking();
  });
}

// Runs the shared query as the super user. That is safe, because its result only decides which requests to wake.
void FeedWaiters::ask_for_all() {
  auto of_feed = sleepers_ | std::views::filter([](const Sleeper& sleeper) { return !sleeper.has_rung; });
  if (of_feed.empty()) {
    return;
  }
  std::string_view top = of_feed.front().path;
  zk::ChangeQuery query{.from = of_feed.front().from};
  for (Sleeper& sleeper : of_feed) {
    query.recursive = query.recursive || sleeper.is_recursive || sleeper.path != top;
    query.from = std::min(*query.from, sleeper.from);
    top = history::common_top(top, sleeper.path);
    sleeper.is_covered = true;
  }
  replica::HistoryRequest asked{.body = wire::encode_changes_request(top, query)};
  asked.logins.push_back({.scheme = "super", .id = ""});
  const Token token = std::make_shared<char>();
  shared_query_ = token;
  gate_.enter(ReadLevel::session, [this, token, asked = std::move(asked)](const ReadGate::Entry& entry) mutable {
    const auto receive = [this, token](MainLoop::Page page) {
      host_.post(
          [this, token, found = page ? std::optional(std::move(*page)) : std::nullopt] { on_shared_page(found); });
    };
    if (entry) {
      (*entry)->ask_history(std::move(asked), receive);
    } else {
      receive(std::unexpected(tree::Status::operation_timeout));
    }
  });
}

// After a failure or a gap in the history, all covered requests are woken to run their own queries.
void FeedWaiters::on_shared_page(const std::optional<zk::ChangePage>& page) {
  if (!page || page->state == zk::ChangePage::State::not_kept) {
    wake_if([](const Sleeper& sleeper) { return sleeper.is_covered; });
    return;
  }
  std::vector<std::string_view> changed;
  changed.reserve(page->changes.size());
  for (const zk::Change& change : page->changes) {
    changed.emplace_back(change.path);
  }
  std::ranges::sort(changed, history::PathOrder());
  wake_if([&](const Sleeper& sleeper) {
    return sleeper.is_covered && (sleeper.cluster_id != page->cluster_id || concerns_sleeper(changed, sleeper));
  });
  for (Sleeper& sleeper : sleepers_) {
    sleeper.from = sleeper.is_covered ? std::max(sleeper.from, page->next) : sleeper.from;
  }
  if (page->state == zk::ChangePage::State::more) {
    ask_for_all();
  }
}

void FeedWaiters::wake_if(const std::function<bool(const Sleeper&)>& is_due) {
  const auto due = std::ranges::partition(sleepers_, std::not_fn(is_due));
  const std::vector<Sleeper> woken(std::make_move_iterator(due.begin()), std::make_move_iterator(due.end()));
  sleepers_.erase(due.begin(), due.end());
  for (const Sleeper& sleeper : woken) {
    sleeper.wake(sleeper.from);
  }
}

}  // namespace quorate::http_api
