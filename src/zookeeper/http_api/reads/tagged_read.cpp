#include "zookeeper/http_api/reads/tagged_read.hpp"

#include <algorithm>
#include <atomic>
#include <utility>

#include "support/base/checksum.hpp"
#include "support/base/text.hpp"
#include "zookeeper/http_api/reads/tree_follower.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"

namespace quorate::http_api {
namespace {

// One request, which reads again whenever its extent may have changed. Its steps alternate between the HTTP thread and
// the main loop.
class WaitingRead : public std::enable_shared_from_this<WaitingRead> {
 public:
  WaitingRead(ReadGate& gate, FeedWaiters& waiters, ApiCall call, ReadExtent extent,
              std::function<std::shared_ptr<TaggedRead>()> make, FeedWaiters::Token place)
      : gate_(gate),
        waiters_(waiters),
        call_(std::move(call)),
        extent_(std::move(extent)),
        make_(std::move(make)),
        limit_(gate.host().now(), call_),
        place_(std::move(place)) {}

  void read() {
    const bool may_wait = place_ && gate_.host().now() < limit_.end();
    const auto known = may_wait ? parse_number<std::uint64_t>(call_.text("tag"), 16) : std::nullopt;
    gate_.in_slices(call_, [self = shared_from_this(), read = make_(), known, needs_alarm = known.has_value()](
                               MainLoop& loop, SliceTimer& timer, const ReadPoint& /*point*/) mutable {
      if (std::exchange(needs_alarm, false)) {  // The alarm is set first, so that it covers the time of the read.
        self->set_alarm(loop.follower());
      }
      if (read->advance(loop, timer, known)) {
        return true;
      }
      // A read that a write has overtaken gets a new tag, although it may show nothing new. So it is repeated, but only
      // once, so that writers cannot starve it.
      const bool was_outdated = std::exchange(self->was_outdated_, read->is_outdated());
      const bool is_unchanged = known && (read->tag() == known || (read->is_outdated() && !was_outdated));
      self->gate_.host().post([self, read, is_unchanged, is_stale = loop.is_stale()] {
        self->waiters_.end_turn(std::move(self->turn_));
        if (is_unchanged) {
          self->sleep(is_stale);
        } else {
          self->place_.reset();  // The client's next request may arrive before this object is destroyed.
          read->answer();
        }
      });
      return false;
    });
  }

 private:
  void set_alarm(TreeFollower& follower) {
    has_rung_ = std::make_shared<std::atomic<bool>>(false);
    alarm_ = std::make_shared<TreeFollower::Alarm>([&waiters = waiters_, has_rung = has_rung_] {
      *has_rung = true;
      waiters.hear_alarms();
    });
    follower.set_alarm(extent_, alarm_);
    must_poll_ = !follower.hears_changes();
  }

  // A read that was woken in vain pauses, so that changes which the caller cannot see do not keep it busy.
  void sleep(bool is_stale) {
    constexpr std::int64_t pause_ms = 50;
    constexpr std::int64_t poll_ms = 250;
    const MonoTime now = gate_.host().now();
    limit_.note_state(now, is_stale);
    FeedWaiters::Sleeper sleeper{.until = must_poll_ ? std::min(limit_.end(), after_ms(now, poll_ms)) : limit_.end(),
                                 .is_stale = is_stale,
                                 .has_rung = has_rung_,
                                 .has_hung_up = [call = call_] { return call.has_hung_up(); },
                                 .wake = [self = shared_from_this()](zk::Position /*from*/) { self->wake(); }};
    if (std::exchange(has_slept_, true)) {
      gate_.host().after(pause_ms, [&waiters = waiters_, sleeper] { waiters.sleep(sleeper); });
    } else {
      waiters_.sleep(std::move(sleeper));
    }
  }

  // A server that is cut off hears of no changes, so "unchanged" is answered only after another read barrier.
  void wake() {
    const auto read_in_turn = [self = shared_from_this()](const ApiCall& /*call*/) {
      self->waiters_.in_turn([self](FeedWaiters::Token turn) {
        self->turn_ = std::move(turn);
        self->read();
      });
    };
    if (*has_rung_) {
      read_in_turn(call_);
    } else {
      gate_.at_read_level(call_, read_in_turn);
    }
  }

  ReadGate& gate_;
  FeedWaiters& waiters_;
  const ApiCall call_;
  const ReadExtent extent_;
  const std::function<std::shared_ptr<TaggedRead>()> make_;
  WaitLimit limit_;
  FeedWaiters::Token place_;  // Null for a call that does not wait.
  FeedWaiters::Token turn_;
  std::shared_ptr<TreeFollower::Alarm> alarm_;
  std::shared_ptr<std::atomic<bool>> has_rung_;
  bool must_poll_ = false;
  bool has_slept_ = false;
  bool was_outdated_ = false;
};

}  // namespace

std::uint64_t tag_of(std::string_view name, std::initializer_list<std::int64_t> facts) {
  std::uint64_t tag = checksum(name);
  for (const std::int64_t fact : facts) {
    tag = checksum("fact", tag) + static_cast<std::uint64_t>(fact);
  }
  return checksum("end", tag);
}

std::uint64_t tag_of_refusal(tree::Status status) {
  return tag_of("/refused", {std::to_underlying(status)});
}

void refuse_with_tag(const ApiCall& call, tree::Status status, const ReadPoint& point) {
  JsonWriter json;
  point.write(json.field("tag", hex_digits(tag_of_refusal(status))));
  fail_with(call, status, call.text("path"), std::move(json));
}

void answer_tagged_read(ReadGate& gate, FeedWaiters& waiters, const ApiCall& call, ReadExtent extent,
                        std::function<std::shared_ptr<TaggedRead>()> make) {
  if (std::optional<FeedWaiters::Token> place = waiters.place_for(call)) {
    std::make_shared<WaitingRead>(gate, waiters, call, std::move(extent), std::move(make), std::move(*place))->read();
  }
}

}  // namespace quorate::http_api
