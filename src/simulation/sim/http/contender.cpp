#include "simulation/sim/http/contender.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "zookeeper/http_api/routes/refusal.hpp"

namespace quorate::sim {
namespace {

namespace http_goals {
constexpr const char* granted = "HTTP: grants";
constexpr const char* refused = "HTTP: tries that were refused";
constexpr const char* kept_place = "HTTP: waits that ended with a place in the queue";
constexpr const char* superseded = "HTTP: waits that a later request took over";
constexpr const char* busy = "HTTP: waits without a slot";
constexpr const char* long_hold = "HTTP: locks kept for longer than the session timeout";
constexpr const char* lapsed = "HTTP: locks lost with their lease";
constexpr const char* ended = "HTTP: sessions found expired";
constexpr const char* written = "HTTP: writes";
constexpr const char* fenced = "HTTP: writes refused because the lock was lost";
constexpr const char* in_doubt = "HTTP: writes answered with an unknown outcome";
}  // namespace http_goals

constexpr std::int64_t contender_timeout_ms = 1500;  // How long a contender waits for an answer, besides wait_ms.
constexpr std::int64_t contender_retry_ms = 50;

}  // namespace

Contender::Contender(HttpStage& stage, unsigned number, std::string lock, bool is_steady, Prng prng)
    : stage_(stage),
      number_(number),
      lock_(std::move(lock)),
      is_steady_(is_steady),
      prng_(prng),
      relies_on_waiting_(prng_.chance(1, 2)),
      fault_gap_ms_(prng_.between(8000, 40'000)) {
  using namespace http_goals;
  for (const char* goal :
       {granted, refused, kept_place, superseded, busy, long_hold, lapsed, ended, written, fenced, in_doubt}) {
    stage_.goals.try_emplace(goal);
  }
  start_again(prng_.between(0, 500));
  if (!is_steady_) {
    stage_.around.scheduler.after(1000 * prng_.between(0, fault_gap_ms_), [this] { strike(); });
  }
}

std::string Contender::what_waits() const {
  return doing_.empty() ? "" : fmt::format("HTTP contender {} {}", number_, doing_);
}

// A pause lasts about one session timeout, so that the next keep-alive races with the expiry.
void Contender::strike() {
  if (stage_.is_over) {
    return;
  }
  stage_.around.scheduler.after(1000 * prng_.between(0, fault_gap_ms_), [this] { strike(); });
  if (prng_.chance(1, 3)) {
    does("has crashed");
    start_again(prng_.between(0, 1000));
  } else {
    paused_until_ = after_ms(now(), prng_.between(life_.timeout_ms / 2, life_.timeout_ms * 5 / 4));
  }
}

// A lock that it held still counts as held until the lease ends.
void Contender::start_again(std::int64_t delay_ms) {
  ++lives_;
  life_ = {};
  later(delay_ms, &Contender::open);
}

// ---- The session.

void Contender::open() {
  does("opens a session");
  JsonWriter body;
  body.field("timeout_ms", prng_.between(2000, is_steady_ ? 2500 : 6000));
  ask("session/open", std::move(body), contender_timeout_ms, &Contender::on_opened);
}

void Contender::on_opened(const HttpAnswer& answer) {
  if (!answer.is_ok()) {
    later(4 * contender_retry_ms, &Contender::open);
    return;
  }
  life_.token = answer.field("session");
  life_.session = answer.number("id");
  life_.timeout_ms = answer.number("timeout_ms");
  take_lease(answer);
  later(life_.timeout_ms / 4, &Contender::keep_alive);
  think();
}

void Contender::keep_alive() {
  later(life_.timeout_ms / 4, &Contender::keep_alive);
  if (!life_.is_closing && !(life_.is_waiting && relies_on_waiting_)) {
    ask("session/keepalive", JsonWriter(), life_.timeout_ms, &Contender::on_kept_alive);
  }
}

void Contender::on_kept_alive(const HttpAnswer& answer) {
  if (answer.is_ok() && !life_.is_closing) {
    take_lease(answer);
  }
}

// The server measures how long the request has waited. Its clock may be a fifth too fast, which the last third of the
// timeout covers only for a short wait (W-202).
void Contender::take_lease(const HttpAnswer& answer) {
  const std::int64_t gain_us = answer.has_drifted ? elapsed_us(answer.sent_at, now()) / 5 : 0;
  const MonoTime end = after_us(answer.sent_at, (1000 * answer.number("lease_ms")) - gain_us);
  stage_.checker.leased(life_.session, life_.timeout_ms, end);
  life_.lease_end = std::max(life_.lease_end, end);
  if (life_.right) {
    stage_.grants.extended(*life_.right, life_.lease_end);
  }
}

void Contender::close() {
  does("closes its session");
  life_.is_closing = true;
  ask("session/close", JsonWriter(), contender_timeout_ms, &Contender::on_closed);
}

void Contender::on_closed(const HttpAnswer& answer) {
  if (!answer.is_ok() && answer.error() != "NoSession") {
    later(contender_retry_ms, &Contender::close);
    return;
  }
  stage_.checker.told_of_end(life_.session);
  if (has_had_last_hold_) {
    ++lives_;
    doing_.clear();
  } else {
    start_again(0);
  }
}

// ---- The lock.

void Contender::think() {
  does("is between two holds");
  const bool closes = has_had_last_hold_ || (!stage_.is_over && prng_.chance(1, 10));
  later(prng_.between(0, stage_.is_over ? 20 : 1000), closes ? &Contender::close : &Contender::acquire);
}

void Contender::acquire() {
  does("waits for " + lock_);
  life_.is_waiting = true;
  const std::int64_t longest_ms = prng_.chance(1, 2) ? 500 : 5000;
  const std::int64_t wait_ms = !stage_.is_over && prng_.chance(1, 5) ? 0 : prng_.between(1, longest_ms);
  JsonWriter body;
  body.field("path", lock_).field("identifier", fmt::format("contender{}", number_)).field("wait_ms", wait_ms);
  ask("lock/acquire", std::move(body), wait_ms + contender_timeout_ms, &Contender::on_acquired);
}

void Contender::on_acquired(const HttpAnswer& answer) {
  if (answer.is_ok()) {
    take_lease(answer);
  }
  if (answer.is_ok() && now() < life_.lease_end) {
    hold(answer);
    return;
  }
  const std::string error = answer.error();
  life_.key = answer.field("key");
  if (error == "Locked") {
    ++stage_.goals[life_.key.empty() ? http_goals::refused : http_goals::kept_place];
  } else if (error == "Superseded" || error == "Busy") {
    ++stage_.goals[error == "Busy" ? http_goals::busy : http_goals::superseded];
  }
  // A careless program goes on to its guarded write, with the key of the refusal.
  if (error == "Locked" && !life_.key.empty() && !stage_.is_over && prng_.chance(1, 4)) {
    life_.fence = 0;
    write();
  }
  if (error == "Locked" && !stage_.is_over && (life_.key.empty() || prng_.chance(1, 4))) {
    life_.is_waiting = false;
    later(0, life_.key.empty() ? &Contender::think : &Contender::release);
  } else {
    later(prng_.between(0, 2 * contender_retry_ms), &Contender::acquire);
  }
}

void Contender::hold(const HttpAnswer& answer) {
  life_.is_waiting = false;
  life_.key = answer.field("key");
  life_.fence = answer.number("fence");
  does(fmt::format("holds {} with fence {}", lock_, life_.fence));
  ++stage_.goals[http_goals::granted];
  life_.right = stage_.grants.granted({.client = number_,
                                       .resource = lock_,
                                       .znode = life_.key,
                                       .fence = life_.fence,
                                       .end_at = life_.lease_end,
                                       .is_unaware = nullptr});
  // Opening a link, joining the queue and the grant take a few answers each, and so does a link that has broken.
  const std::int64_t delay_us = elapsed_us(std::max(answer.sent_at, stage_.checker.last_departure(lock_)), now());
  if (is_undisturbed() && stage_.around.judges.checks("W-304") &&
      delay_us > 200'000 + (4 * stage_.around.knobs.answer_max_us())) {
    stage_.around.judges.violate("W-304", fmt::format("HTTP contender {} gets {} only {} ms after its turn has come",
                                                      number_, lock_, delay_us / 1000));
  }
  life_.is_last_hold = stage_.is_over;
  const bool is_long = stage_.is_over ? is_steady_ : prng_.chance(1, 8);
  life_.granted_at = now();
  life_.work_end = after_ms(now(), is_long ? life_.timeout_ms * 5 / 4 : prng_.between(0, 600));
  later(0, &Contender::work);
}

void Contender::on_acquired_again(const HttpAnswer& answer) {
  const bool is_same_hold = life_.right && answer.sent_at >= life_.granted_at;
  if (answer.is_ok() && is_same_hold && stage_.around.judges.checks("W-301") &&
      (answer.field("key") != life_.key || answer.number("fence") != life_.fence)) {
    stage_.around.judges.violate(
        "W-301", fmt::format("the holder of {} repeats its request, and gets {}", life_.key, answer.field("key")));
  }
}

// It writes before it looks at its lease, as a process does that was paused just after looking.
void Contender::work() {
  write();
  const bool has_lapsed = now() >= life_.lease_end;
  if (is_undisturbed() && stage_.around.judges.checks("W-204") && has_lapsed) {
    stage_.around.judges.violate("W-204",
                                 fmt::format("HTTP contender {} sends keep-alives, but its lease ends", number_));
  }
  if (!has_lapsed && now() < life_.work_end && (life_.is_last_hold || !stage_.is_over)) {
    if (!is_steady_ && !stage_.is_over && prng_.chance(1, 10)) {
      JsonWriter body;
      body.field("path", lock_).field("wait_ms", 0);
      ask("lock/acquire", std::move(body), contender_timeout_ms, &Contender::on_acquired_again);
    }
    later(prng_.between(1, 600), &Contender::work);
    return;
  }
  if (has_lapsed) {
    ++stage_.goals[http_goals::lapsed];
  } else if (elapsed_us(life_.granted_at, now()) > 1000 * life_.timeout_ms) {
    ++stage_.goals[http_goals::long_hold];
  }
  has_had_last_hold_ = life_.is_last_hold && !has_lapsed;
  stage_.grants.released(*std::exchange(life_.right, std::nullopt));
  later(prng_.between(0, 20), &Contender::release);
}

// The transaction deletes the znode that it creates, so a second execution would succeed and show in the log.
void Contender::write() {
  const bool is_guarded = prng_.chance(3, 4);
  const bool names_session = !stage_.borrows_sessions || stage_.is_over || prng_.chance(1, 2);
  const bool asks_for_holder = is_guarded && names_session && prng_.chance(1, 2);
  // A delayed `holds` may pass after its session has taken the lock again, so its fence is not compared.
  const std::string path = stage_.checker.begin_write(lock_, is_guarded ? life_.session : 0,
                                                      is_guarded && !asks_for_holder ? life_.fence : 0);
  JsonWriter body;
  if (names_session) {
    body.field("session", life_.token);
  }
  body.key("operations").begin_array();
  const auto add = [&body](std::string_view operation, std::string_view znode) {
    body.begin_object();
    body.field("op", operation).field("path", znode).end();
  };
  if (is_guarded) {
    add(asks_for_holder ? "holds" : "check", asks_for_holder ? lock_ : life_.key);
  }
  add("create", path);
  add("delete", path);
  if (prng_.chance(1, 2)) {
    add("stat", lock_);  // With this, the guard is decided in the log entry, and not beforehand (W-113).
  }
  const HttpRequest request{.route = "txn",
                            .body = body.finish(),
                            .timeout_ms = 10 * contender_timeout_ms,
                            .is_repeatable = false,
                            .is_spared = is_steady_};
  stage_.balancer.send(request, [this, path](const HttpAnswer& answer) {
    using enum HttpChecker::Outcome;
    const std::string error = answer.error();
    stage_.checker.end_write(path, answer.is_ok()                                                       ? done
                                   : error.empty() || answer.status == http_api::unknown_outcome_status ? unknown
                                                                                                        : refused);
    const bool is_fenced = error == "NoNode" || error == "NotHolder";
    if (answer.is_ok() || is_fenced || error == "ConnectionLoss") {
      ++stage_.goals[answer.is_ok() ? http_goals::written : is_fenced ? http_goals::fenced : http_goals::in_doubt];
    }
  });
}

// It repeats the release until that is confirmed. Otherwise it could be granted the same key again, and lose it to the
// earlier request.
void Contender::release() {
  does("releases " + life_.key);
  JsonWriter body;
  body.field("key", life_.key);
  ask("lock/release", std::move(body), contender_timeout_ms, &Contender::on_released);
}

void Contender::on_released(const HttpAnswer& answer) {
  if (answer.is_ok()) {
    stage_.checker.released(std::exchange(life_.key, ""));
    think();
  } else {
    later(contender_retry_ms, &Contender::release);
  }
}

// ---- Requests and timers.

void Contender::ask(std::string_view route, JsonWriter body, std::int64_t timeout_ms, OnAnswer next) {
  if (!life_.token.empty()) {
    body.field("session", life_.token);
  }
  const HttpRequest request{.route = route, .body = body.finish(), .timeout_ms = timeout_ms, .is_spared = is_steady_};
  stage_.balancer.send(request, [this, route, next, life = lives_](const HttpAnswer& answer) {
    if (life != lives_) {
      return;
    }
    if (stage_.around.trace.is_on()) {
      stage_.around.trace.event(
          NodeId{}, "user", fmt::format("client {} gets {} {} for {}", number_, answer.status, answer.error(), route));
    }
    if (answer.error() != "NoSession" || life_.is_closing || life_.session == 0) {
      (this->*next)(answer);
      return;
    }
    stage_.checker.told_of_end(life_.session);
    if (is_undisturbed() && stage_.around.judges.checks("W-204")) {
      stage_.around.judges.violate("W-204",
                                   fmt::format("HTTP contender {} loses its session without a fault", number_));
    }
    ++stage_.goals[http_goals::ended];
    start_again(0);
  });
}

void Contender::later(std::int64_t delay_ms, Step step) {
  stage_.around.scheduler.after(1000 * delay_ms, [this, step, life = lives_] {
    if (life == lives_ && now() < paused_until_) {
      later((elapsed_us(now(), paused_until_) / 1000) + 1, step);
    } else if (life == lives_) {
      (this->*step)();
    }
  });
}

void Contender::does(std::string what) {
  doing_ = std::move(what);
  if (stage_.around.trace.is_on()) {
    stage_.around.trace.event(NodeId{}, "user", fmt::format("client {} {}", number_, doing_));
  }
}

}  // namespace quorate::sim
