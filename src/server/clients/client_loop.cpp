#include "server/clients/client_loop.hpp"

#include <algorithm>
#include <iterator>
#include <pthread.h>
#include <utility>

#include "base/ensure.hpp"
#include "net/clock.hpp"
#include "server/process/loop_tags.hpp"
#include "server/process/true_random.hpp"

namespace quorate::server {

namespace {

constexpr std::int64_t busy_tick_ms = replica::Front::touch_report_ms;
constexpr std::int64_t idle_tick_ms = 500;
constexpr std::size_t portions_a_turn = 256;
constexpr std::int64_t turn_ms_max = 10;

template <class T>
void move_to(std::vector<T>& into, std::vector<T>& from) {
  std::ranges::move(from, std::back_inserter(into));
  from.clear();
}

}  // namespace

ClientLoop::ClientLoop(const replica::FrontConfig& config, const Surroundings& around)
    : around_(around),
      front_(config, around.tree, Prng(true_random())),
      port_(around.limits, poller_, front_),
      sasl_(around.sasl, around.limits, front_, [this](Task task) {
        inbox_.post([this, task = std::move(task)]() mutable {
          const TreeLock::Reading reading(around_.lock);  // A new identity changes the watch table.
          task();
        });
      }) {
  ensure(poller_.add(inbox_.waker().number(), net::Interest::input_level, make_tag(TagKind::inbox)).has_value(),
         "the inbox is watched before anything else");
  if (around_.disconnect_cause != nullptr) {
    port_.explain_with(*around_.disconnect_cause);
  }
}

ClientLoop::~ClientLoop() {
  stop();
}

// ---- On the replica's loop.

void ClientLoop::start() {
  thread_ = std::thread([this] { run(); });
  ::pthread_setname_np(thread_.native_handle(), "clients");
}

void ClientLoop::let_in(NewClient&& client) {
  ++arriving_;
  inbox_.post([this, client = std::move(client)]() mutable {
    port_.take(std::move(client), now_);
    --arriving_;
  });
}

void ClientLoop::post(Task task) {
  inbox_.post([this, posted = std::move(task)]() mutable {
    const TreeLock::Reading reading(around_.lock);
    posted();
  });
}

void ClientLoop::taken(const Handover& handover) {
  if (!handover.touches.empty()) {
    has_told_touches_ = false;
  }
}

std::unique_lock<std::mutex> ClientLoop::pause() {
  std::unique_lock<std::mutex> paused(turn_);
  is_to_pause_ = false;
  is_to_pause_.notify_one();
  return paused;
}

void ClientLoop::refuse(const replica::Submission& write, replica::Refusal refusal) {
  Refused& refused = pending_.refused.emplace_back(write, std::string(write.reads), refusal);
  refused.write.request = {};
  refused.write.credentials = {};
}

void ClientLoop::end_barrier(std::uint64_t id, bool has_passed) {
  pending_.barriers.push_back({.id = id, .has_passed = has_passed});
}

bool ClientLoop::deliver() {
  move_to(posted_.refused, pending_.refused);
  move_to(posted_.barriers, pending_.barriers);
  return !posted_.mail.is_full();
}

bool ClientLoop::has_news() const {
  return !posted_.refused.empty() || !posted_.barriers.empty() || !posted_.mail.empty();
}

void ClientLoop::finish() {
  life_ = Life::finishing;
  wake();
  thread_.join();
}

void ClientLoop::stop() {
  if (thread_.joinable()) {
    life_ = Life::over;
    wake();
    thread_.join();
  }
}

// ---- On its own thread.

void ClientLoop::run() {
  while (life_ == Life::serving) {
    turn();
  }
  if (life_ == Life::finishing) {
    const std::lock_guard turn(turn_);
    do {
      serve();
      front_.clear_submissions();
    } while (has_mail_);
    port_.obey();
  }
}

void ClientLoop::turn() {
  wait();
  is_to_pause_.wait(true);
  const std::lock_guard turn(turn_);
  dispatch();
  port_.read(now_);
  serve();
  hand_over();
  sasl_.forward();
  port_.obey();
  keep_time();
}

void ClientLoop::wait() {
  now_ = net::monotonic_now();
  const bool is_busy = work_left_ || port_.has_input();
  const bool is_stirred = stirred_ || next_barrier_ > now_;
  const MonoTime tick = after_ms(now_, is_stirred ? busy_tick_ms : idle_tick_ms);
  poller_.wait(now_, is_busy ? now_ : front_.next_turn(tick), ready_);
  now_ = net::monotonic_now();
  stirred_ = !ready_.empty();
}

void ClientLoop::dispatch() {
  for (const net::Ready& ready : ready_) {
    kind_of(ready.tag) == TagKind::inbox ? run_tasks(inbox_, tasks_) : port_.on_ready(ready, now_);
  }
}

// In portions, so that who changes the tree waits for one of them at most (design chapter 4).
void ClientLoop::serve() {
  if (around_.leader_contact != nullptr) {
    front_.set_leader_contact(*around_.leader_contact, *around_.flushing_contact);
  }
  // Replies leave behind them, and who answers a four-letter word waits for the whole turn.
  const MonoTime end = after_ms(net::monotonic_now(), turn_ms_max);  // From here on: what was read took its time.
  std::size_t portions = 0;
  do {
    serve_portion();
  } while (work_left_ && !is_to_pause_ && ++portions < portions_a_turn && net::monotonic_now() < end);
}

void ClientLoop::serve_portion() {
  const TreeLock::Reading reading(around_.lock);
  for (Refused& refused : posted_.refused) {
    refused.write.reads = refused.reads;
    front_.refused(refused.write, refused.refusal);
  }
  posted_.refused.clear();
  for (const Barrier& barrier : posted_.barriers) {
    if (barrier.has_passed) {
      front_.barrier_passed(barrier.id);
    } else {
      front_.barrier_refused(barrier.id);
      next_barrier_ = after_ms(now_, busy_tick_ms);
    }
  }
  posted_.barriers.clear();
  is_awaited_ = is_awaited_ || posted_.mail.is_full();
  work_left_ = front_.serve(posted_.mail, now_);
  has_mail_ = !posted_.mail.empty();
}

void ClientLoop::hand_over() {
  handover_->take_from(front_, {.barrier = now_ >= next_barrier_, .touches = !has_told_touches_});
  stirred_ = stirred_ || has_told_touches_;  // What is held back leaves soon after the others have been taken.
  handover_->has_room = is_awaited_ && !has_mail_;
  if (!handover_->empty()) {
    is_awaited_ = is_awaited_ && has_mail_;
    if (!handover_->touches.empty()) {
      has_told_touches_ = true;  // Never from its old value: taken() may clear it at any time.
    }
    around_.to_replica(std::exchange(handover_, std::make_unique<Handover>()));
  }
}

void ClientLoop::keep_time() {
  clients_ = port_.connections();
  work_left_ = work_left_ || front_.has_ready();
  if (now_ >= next_second_) {
    next_second_ = after_ms(now_, 1000);
    port_.tick(now_);
    front_.tick(now_);
  }
}

}  // namespace quorate::server
