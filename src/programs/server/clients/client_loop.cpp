#include "programs/server/clients/client_loop.hpp"

#include <algorithm>
#include <pthread.h>
#include <utility>

#include "programs/server/process/loop_tags.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "support/base/ensure.hpp"
#include "support/net/clock.hpp"

namespace quorate::server {

namespace {

constexpr std::int64_t busy_tick_ms = replica::Front::touch_report_ms;
constexpr std::int64_t idle_tick_ms = 500;
constexpr std::size_t portions_a_turn = 256;
constexpr std::int64_t turn_ms_max = 10;

}  // namespace

ClientLoop::ClientLoop(const replica::FrontConfig& config, const Surroundings& around)
    : around_(around),
      own_(around.replica_poller == nullptr ? std::make_unique<Own>() : nullptr),
      inbox_(own_ ? own_->inbox : around.replica_inbox),
      front_(config, around.tree, Prng(host::true_random())),
      port_(around.limits, own_ ? own_->poller : *around.replica_poller, front_),
      sasl_(around.sasl, around.limits, front_, [this](Task task) {
        inbox_.post([this, task = std::move(task)]() mutable {
          const TreeLock::Reading reading(around_.lock);  // A new identity changes the watch table.
          task();
        });
      }) {
  ensure(
      !own_ ||
          own_->poller.add(inbox_.waker().number(), net::Interest::input_level, make_tag(TagKind::inbox)).has_value(),
      "the inbox can be added to a new poller");
  if (around_.disconnect_cause != nullptr) {
    port_.explain_with(*around_.disconnect_cause);
  }
}

ClientLoop::~ClientLoop() {
  stop();
}

// ---- On the replica's loop.

void ClientLoop::start() {
  if (own_) {
    own_->thread = std::thread([this] { run(); });
    ::pthread_setname_np(own_->thread.native_handle(), "clients");
  }
}

void ClientLoop::let_in(NewClient&& client) {
  if (!own_) {
    port_.take(std::move(client), net::monotonic_now());
    return;
  }
  ++arriving_;
  inbox_.post([this, client = std::move(client)]() mutable {
    port_.take(std::move(client), now_);
    --arriving_;
  });
}

void ClientLoop::post(Task task) {
  if (!own_) {
    task();
    work_left_ = true;
    return;
  }
  inbox_.post([this, posted = std::move(task)]() mutable {
    const TreeLock::Reading reading(around_.lock);
    posted();
  });
}

void ClientLoop::wake() {
  if (own_) {
    inbox_.waker().wake();
  }
}

std::unique_lock<std::mutex> ClientLoop::pause() {
  std::unique_lock<std::mutex> paused(turn_);
  is_to_pause_ = false;
  is_to_pause_.notify_one();
  return paused;
}

bool ClientLoop::deliver() {
  pending_.move_to(posted_);
  return !mail_.is_full();
}

void ClientLoop::finish() {
  if (!own_) {
    send_last_replies();
    return;
  }
  life_ = Life::finishing;
  wake();
  own_->thread.join();
}

void ClientLoop::stop() {
  if (own_ && own_->thread.joinable()) {
    life_ = Life::over;
    wake();
    own_->thread.join();
  }
}

// ---- On its own thread, if it has one.

void ClientLoop::run() {
  while (life_ == Life::serving) {
    turn();
  }
  if (life_ == Life::finishing) {
    const std::lock_guard turn(turn_);
    send_last_replies();
  }
}

void ClientLoop::turn() {
  now_ = net::monotonic_now();
  // Wake up soon if session keep-alives were held back, so that they follow the previous batch quickly.
  const bool is_stirred = !own_->ready.empty() || owes_touches_;
  own_->poller.wait(now_, deadline(now_, after_ms(now_, is_stirred ? busy_tick_ms : idle_tick_ms)), own_->ready);
  now_ = net::monotonic_now();
  is_to_pause_.wait(true);
  const std::lock_guard turn(turn_);
  for (const net::Ready& ready : own_->ready) {
    if (kind_of(ready.tag) == TagKind::inbox) {
      run_tasks(inbox_, own_->tasks);
    } else {
      on_ready(ready, now_);
    }
  }
  read(now_);
  // Serve in portions, so that the replica waits at most one portion for the write lock (design chapter 4). The total
  // is limited too, because replies are sent only afterwards, and four-letter words wait for the whole iteration.
  const MonoTime end = after_ms(net::monotonic_now(), turn_ms_max);  // The time spent reading does not count.
  std::size_t portions = 0;
  do {
    serve();
  } while (work_left_ && !is_to_pause_ && ++portions < portions_a_turn && net::monotonic_now() < end);
  end_turn();
}

MonoTime ClientLoop::deadline(MonoTime now, MonoTime latest) const {
  if (has_work()) {
    return now;
  }
  return front_.next_turn(next_barrier_ > now ? std::min(latest, next_barrier_) : latest);
}

void ClientLoop::read(MonoTime now) {
  now_ = now;
  port_.read(now);
}

void ClientLoop::serve() {
  if (around_.needs_leader) {
    front_.set_leader_contact(around_.signals.leader_contact);
  }
  const TreeLock::Reading reading(around_.lock);
  if (!std::ranges::all_of(posted_.barriers, &replica::FrontNews::EndedBarrier::has_passed)) {
    next_barrier_ = after_ms(now_, busy_tick_ms);
  }
  front_.take_news(posted_);
  is_awaited_ = is_awaited_ || mail_.is_full();
  work_left_ = front_.serve(mail_, now_);
  has_mail_ = !mail_.empty();
  // Store only on a change, so that the cache line stays shared between the loops.
  if (const bool is_read_only = front_.is_read_only(); around_.signals.is_read_only != is_read_only) {
    around_.signals.is_read_only = is_read_only;
  }
}

bool ClientLoop::take_output(bool with_socket_work) {
  owes_touches_ = has_told_touches_;
  const Term led_term = around_.signals.led_term;
  const bool may_ask = now_ >= next_barrier_ || (led_term != barrier_term_ && led_term != Term{});
  front_.take_output(output_, {.barrier = may_ask, .touches = !owes_touches_, .socket_work = with_socket_work});
  if (output_.barrier) {
    barrier_term_ = led_term;
    next_barrier_ = {};
  }
  const bool has_room = is_awaited_ && !has_mail_;
  if (!output_.concerns_replica() && !has_room) {
    return false;
  }
  is_awaited_ = is_awaited_ && has_mail_;
  if (!own_) {
    around_.to_replica(output_, has_room);
    return true;
  }
  if (!output_.touches.empty()) {
    has_told_touches_ = true;  // Only ever store true here, because the replica's loop may clear the flag at any time.
  }
  around_.replica_inbox.post([this, output = output_.detach(), has_room]() mutable {
    if (!output.touches.empty()) {
      has_told_touches_ = false;
    }
    around_.to_replica(output, has_room);
  });
  return true;
}

void ClientLoop::end_turn() {
  take_output(true);
  sasl_.forward(output_.sasl_tokens);
  port_.obey(output_.actions);
  clients_ = port_.connections();
  if (now_ >= next_second_) {
    next_second_ = after_ms(now_, 1000);
    port_.tick(now_);
    front_.tick(now_);
  }
  work_left_ = work_left_ || front_.has_ready() || front_.has_waiting_events();
}

// Sends the queued replies at shutdown. New writes are no longer passed to the replica.
void ClientLoop::send_last_replies() {
  do {
    serve();
    front_.take_output(output_, {.socket_work = !has_mail_});
    port_.obey(output_.actions);
  } while (has_mail_ || front_.has_waiting_events());
}

}  // namespace quorate::server
