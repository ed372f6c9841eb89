// GET changes: the change feed over HTTP.

#include <memory>
#include <optional>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/http_api/reads/feed_waiters.hpp"
#include "zookeeper/http_api/reads/history_json.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"

namespace quorate::http_api {
namespace {

// One long-poll request. It queries the history repeatedly until it finds a change or its wait time is over (H-604).
class ChangesCall : public std::enable_shared_from_this<ChangesCall> {
 public:
  // `place` is the call's slot among the waiting requests. It is null for a call that does not wait.
  ChangesCall(ReadGate& gate, FeedWaiters& waiters, ApiCall call, wire::ChangesRequest request,
              FeedWaiters::Token place)
      : gate_(gate),
        waiters_(waiters),
        call_(std::move(call)),
        request_(std::move(request)),
        limit_(gate.host().now(), call_),
        place_(std::move(place)) {}

  void ask() {
    if (!place_) {
      ask_now();
      return;
    }
    waiters_.in_turn([self = shared_from_this()](FeedWaiters::Token turn) {
      self->turn_ = std::move(turn);
      self->ask_now();
    });
  }

 private:
  using PageState = zk::ChangePage::State;

  void ask_now() {
    ask_for_changes(gate_, call_, request_, [self = shared_from_this()](zk::ChangePage page, bool was_stale) {
      // Encode on the HTTP thread, because it would block the main loop for milliseconds.
      self->gate_.host().post([self, found = std::move(page), was_stale] { self->on_page(found, was_stale); });
    });
  }

  void on_page(const zk::ChangePage& page, bool is_stale) {
    waiters_.end_turn(std::move(turn_));
    if (call_.parameter("cluster").value_or(page.cluster_id) != page.cluster_id) {
      call_.fail(410, "HistoryGap", "The position belongs to another cluster. This one may have been restored.");
      return;
    }
    is_incomplete_ = is_incomplete_ || page.is_incomplete;
    now_ms_ = page.time ? std::optional(page.time->now_ms) : now_ms_;
    const MonoTime now = gate_.host().now();
    limit_.note_state(now, is_stale);
    const MonoTime until = limit_.end();
    if (!page.changes.empty() || page.state == PageState::not_kept || now >= until) {
      answer(page, is_stale);
    } else if (page.state == PageState::more) {
      ask_from(page.next);
    } else {
      waiters_.sleep({.path = request_.path,
                      .is_recursive = request_.query.recursive,
                      .cluster_id = page.cluster_id,
                      .from = page.next,
                      .until = until,
                      .is_stale = is_stale,
                      .has_hung_up = [call = call_] { return call.has_hung_up(); },
                      .wake = [self = shared_from_this()](zk::Position from) { self->ask_from(from); }});
    }
  }

  void ask_from(zk::Position from) {
    request_.query.from = from;
    ask();
  }

  void answer(const zk::ChangePage& page, bool is_stale) {
    place_.reset();  // Free the slot now, because the client's next request may arrive before this object is destroyed.
    JsonWriter json(JsonStyle::compact);
    json.field("cluster", page.cluster_id);
    json.field("state", page.state == PageState::more     ? "more"
                        : page.state == PageState::at_end ? "at_end"
                                                          : "not_kept");
    json.field("next_zxid", hex_id(page.next.zxid)).field("next_ordinal", page.next.ordinal);
    json.field("incomplete", is_incomplete_).field("stale", is_stale);
    json.field("oldest_zxid", hex_id(page.oldest_zxid)).field("oldest_time_ms", page.oldest_time_ms);
    if (now_ms_) {
      json.field("now_ms", *now_ms_);
    }
    json.key("changes").begin_array();
    for (const zk::Change& change : page.changes) {
      json.begin_object();
      write_change(json, change, SIZE_MAX);
      json.end();
    }
    call_.reply(json);
  }

  ReadGate& gate_;
  FeedWaiters& waiters_;
  const ApiCall call_;
  wire::ChangesRequest request_;
  WaitLimit limit_;
  FeedWaiters::Token place_;
  FeedWaiters::Token turn_;
  std::optional<std::int64_t> now_ms_;  // The cluster's time when a search by time began.
  bool is_incomplete_ = false;
};

void start_changes_call(ReadGate& gate, FeedWaiters& waiters, const ApiCall& call) {
  std::optional<FeedWaiters::Token> place = waiters.place_for(call);
  if (!place) {
    return;
  }
  const zk::Position from{.zxid = call.integer("zxid", -1),
                          .ordinal = static_cast<std::int32_t>(call.integer("ordinal"))};
  wire::ChangesRequest request{.path = call.text("path"),
                               .query = {.recursive = call.flag("recursive"),
                                         .backwards = call.flag("backwards"),
                                         .with_data = call.flag("data"),
                                         .from = from.zxid < 0 ? std::nullopt : std::optional(from),
                                         .time_ms = call.integer("time_ms", zk::end_of_history),
                                         .max_bytes = static_cast<std::int32_t>(call.integer("max_bytes"))}};
  std::make_shared<ChangesCall>(gate, waiters, call, std::move(request), std::move(*place))->ask();
}

}  // namespace

void add_feed_route(Handlers& routes, ReadGate& gate, FeedWaiters& waiters) {
  routes.emplace("changes", [&gate, &waiters](const ApiCall& call) { start_changes_call(gate, waiters, call); });
}

}  // namespace quorate::http_api
