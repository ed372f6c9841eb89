#include "zookeeper/replica/sessions/session_expirer.hpp"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include "zookeeper/replica/common/lock_hold.hpp"
#include "zookeeper/wire/entry/session_touches.hpp"

namespace quorate::replica {
namespace {

constexpr std::size_t sessions_per_tick_max = 4096;     // Checking more would hold up the loop.
constexpr std::size_t unapplied_expiries_max = 256;     // The limit on expiries that are proposed but not applied.
constexpr std::size_t sessions_per_message_max = 4096;  // A larger report would delay the heartbeats behind it.
constexpr std::int64_t report_interval_us_max = 250'000;

}  // namespace

SessionExpirer::SessionExpirer(const ReplicaConfig& config, const node::Node& node, tree::Tree& tree, WriteQueue& queue)
    : config_(config),
      core_(node.core()),
      tree_(tree),
      clock_(node.clock().log_clock()),
      forwarder_(node.writes()),
      queue_(queue),
      expiry_(config.tick_ms),
      cleaner_(config.container_check_ms, config.containers_per_minute_max) {
  load_sessions();
}

void SessionExpirer::load_sessions() {
  expiry_ = SessionExpiry(config_.tick_ms);
  tree_.sessions().for_each(
      [this](const tree::Session& each) { expiry_.set(each.id, each.expiry_ms(), clock_.now()); });
  if (const tree::Session* const hold = find_lock_hold(tree_)) {  // The recovery could not know this server's limit.
    expiry_.set(hold->id, std::max(hold->expiry_ms(), config_.max_session_timeout_ms), clock_.now());
  }
}

void SessionExpirer::on_applied(const Outcome& outcome, bool is_own) {
  using enum Outcome::Kind;
  const wire::Command& command = outcome.command;
  if (outcome.kind == session_created || outcome.kind == session_resumed) {
    expiry_.set(outcome.session->id, outcome.session->expiry_ms(), clock_.now());
  } else if (outcome.kind == expiry_skipped && tree_.sessions().find(command.session) != nullptr) {
    expiry_.not_closing(command.session);
  } else if (outcome.kind == session_closed || outcome.kind == session_expired || outcome.kind == expiry_skipped) {
    expiry_.remove(command.session);
  } else if (outcome.kind == container_checked && is_own && !forwarder_.is_of_earlier_term(command.number)) {
    cleaner_.settled();
  } else if (outcome.kind == state_replaced) {
    load_sessions();
  }
}

void SessionExpirer::record_end(const wire::Command& command, bool is_own) {
  const bool is_expiry = command.kind == wire::CommandKind::expire_session;
  const std::optional<MonoTime> heard = is_own && is_expiry ? expiry_.heard(command.session) : std::nullopt;
  ended_.record(tree_, command, heard.transform([this](MonoTime at) {
    return WallTime{raw(clock_.log_time()) - tree_.corrections().shift_ms() - (elapsed_us(at, clock_.now()) / 1000)};
  }));
  if (is_own && config_.audit) {
    audit_session_end(config_.audit, audit_event_of(command.session, command.credentials), tree_);
  }
}

void SessionExpirer::on_new_leader() {
  if (core_.leader() != core_.self()) {
    repeat_touches();
    return;
  }
  // The cleaner keeps its schedule, or no check would ever be due while leaders change often. It stops waiting
  // for the deletions of its earlier term, and finds those znodes again if they still exist.
  while (cleaner_.in_flight() > 0) {
    cleaner_.settled();
  }
  // This server is now the leader and restarts every timeout, so drop the activity that it has not reported. Resetting
  // `reported_at_` makes sure that these sessions are reported again if the server returns to being a follower.
  touched_.clear();
  reported_at_ = clock_.now();
}

bool SessionExpirer::renew(SessionId session, MonoTime at) {
  touch(session, at);
  const bool is_expiring = forwarder_.first_unapplied() < after_last_expiry_ && std::ranges::count(due_, session) > 0;
  return !is_expiring && expiry_.heard(session).has_value();
}

void SessionExpirer::queue_touch(SessionId session) {
  if (expiry_.is_new_in_report(session, reported_at_, clock_.now())) {
    touched_.push_back(session);
  }
}

// Reports are sent at least every half tickTime, which is a quarter of the shortest session timeout.
std::int64_t SessionExpirer::report_interval_us() const {
  return std::min(std::int64_t{config_.tick_ms} * 1000 / 2, report_interval_us_max);
}

void SessionExpirer::report_touches(NodeId leader, Term term, std::vector<formats::PeerEnvelope>& out) {
  if (touched_.empty() || elapsed_us(reported_at_, clock_.now()) < report_interval_us()) {
    return;
  }
  reported_at_ = clock_.now();
  for (std::size_t start = 0; start < touched_.size(); start += sessions_per_message_max) {
    const auto part = std::span(touched_).subspan(start, std::min(touched_.size() - start, sessions_per_message_max));
    out.emplace_back(leader, formats::ApplicationMessage{.term = term, .bytes = wire::encode_session_touches(part)});
  }
  touched_.clear();
}

// After a slow flush or a process pause, requests wait unread in the sockets. Expiry is deferred by one tick, so that
// they can be read first.
void SessionExpirer::begin_tick(std::int64_t interval_us) {
  is_deferred_ = interval_us > SessionExpiry::report_lag_ms * 1000 && !is_deferred_;
}

void SessionExpirer::tick_as_leader(bool may_expire) {
  if (std::exchange(is_held_, !may_expire) && may_expire) {
    restart_timeouts();
  }
  discount_pauses();
  if (may_expire) {
    if (!is_deferred_) {
      propose_expiries();
    }
    propose_container_deletions();
  }
}

// A follower expires nothing, because a session that is silent here may be active on another server. It only drains the
// due buckets, so that they do not accumulate.
void SessionExpirer::tick_as_follower() {
  due_.clear();
  expiry_.take_expired(clock_.now(), due_, sessions_per_tick_max);
  for (const SessionId id : due_) {
    expiry_.renew(id, clock_.now());
  }
}

// Excludes two kinds of pause from the session timeouts. While this process is paused, it cannot hear any client. While
// the log is stalled, clients seem silent because they wait for a reply or for their session to be resumed.
void SessionExpirer::discount_pauses() {
  const MonoTime now = clock_.now();
  if (std::exchange(must_restart_, false)) {
    expiry_.restart(now);
    responsive_at_ = now;
  }
  const Index commit = core_.commit_index();
  const bool is_log_stalled = std::exchange(previous_commit_, commit) == commit && has_uncommitted();
  const bool is_pause = elapsed_us(responsive_at_, now) > SessionExpiry::pause_ms * 1000;
  if (is_log_stalled) {
    is_deferred_ = is_deferred_ || is_pause;
    has_discounted_ = false;
    return;
  }
  // Never exclude a pause on two ticks in a row, because a server that is always slow must still expire sessions.
  has_discounted_ = is_pause && !has_discounted_;
  if (has_discounted_) {
    expiry_.leave_out(responsive_at_, now);
  }
  responsive_at_ = now;
}

bool SessionExpirer::has_uncommitted() const {
  return core_.commit_index() < core_.log().last().index || forwarder_.has_waiting();
}

// How long a follower's report of a session's activity may take.
std::int64_t SessionExpirer::report_delay_us() const {
  const bool is_alone = core_.configuration().members.size() == 1;
  return is_alone ? 0 : report_interval_us() + config_.raft.timing.election_us / 2;
}

MonoTime SessionExpirer::next_deadline(MonoTime latest) const {
  // Set no deadline while entries are uncommitted, because their commit wakes the loop anyway. If the log is stalled, a
  // deadline in the past would make the loop spin.
  if (is_held_ || has_uncommitted()) {
    return latest;
  }
  MonoTime next = latest;
  if (const std::optional<MonoTime> due = expiry_.next_due()) {
    next = std::min(next, after_us(*due, report_delay_us()));
  }
  if (tree_.expirable_count() > 0) {
    next = std::min(next, cleaner_.next_look().value_or(latest));
  }
  return std::min(latest, std::max(next, after_ms(clock_.now(), 1)));
}

// Proposes one limited batch of expiries at a time. An expiry is a small entry, but may fire thousands of watches. If
// many were committed at once, every server would lag for seconds, and would have to disconnect its remaining clients
//
void SessionExpirer::propose_expiries() {
  if (forwarder_.first_unapplied() < after_last_expiry_) {
    return;
  }
  due_.clear();
  expiry_.take_expired(after_us(clock_.now(), -report_delay_us()), due_, unapplied_expiries_max);
  std::string term;
  wire::encode_term(term, core_.term());
  for (const SessionId id : due_) {
    const tree::Session* session = tree_.sessions().find(id);
    if (session == nullptr) {
      expiry_.remove(id);
    } else if (!forwarder_.has_room(term.size())) {
      expiry_.not_closing(id);
    } else {
      // The entry carries the term and the session's generation, so that it has no effect if the leader changes or the
      // client resumes the session first.
      queue_.decide(wire::CommandKind::expire_session, term, id, session->generation);
      after_last_expiry_ = forwarder_.first_unapplied() + forwarder_.unapplied();
    }
  }
}

// Whether an entry from before the last forward jump of the log time may still be unapplied. Deletions must wait for
// such an entry. If it renews a TTL znode with its old timestamp, the jump would make that znode look expired.
bool SessionExpirer::has_unapplied_before_skip() const {
  return !clock_.skips().empty() && tree_.last_time() < clock_.skips().back().to &&
         core_.applied_index() < core_.log().last().index;
}

void SessionExpirer::propose_container_deletions() {
  const std::size_t allowed = cleaner_.allowance(clock_.now());
  if (allowed == 0 || has_unapplied_before_skip()) {
    return;
  }
  std::vector<std::string> paths;
  const auto scan =
      tree_.find_expired(clock_.log_time(), config_.container_never_used_ms, allowed, paths, clock_.skips());
  std::size_t proposed = 0;
  for (; proposed < paths.size() && forwarder_.has_room(paths[proposed].size()); ++proposed) {
    queue_.decide(wire::CommandKind::delete_container, paths[proposed]);
  }
  // If the queue was full, the scan does not count, so that the pass finds the remaining paths again.
  cleaner_.proposed(proposed, proposed == paths.size() ? scan.looked : 0, scan.listed);
}

}  // namespace quorate::replica
