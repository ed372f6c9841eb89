#include "zookeeper/migrate/live/attempt.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/migrate/live/tail.hpp"
#include "zookeeper/replica/writes/migration_proposer.hpp"
#include "zookeeper/wire/migration/step.hpp"

namespace quorate::migrate {

Attempt::Attempt(const FollowSettings& settings, replica::Replica& replica, Follower& follower, Ensemble ensemble,
                 const std::map<std::uint64_t, std::uint64_t>& sealers, const SwitchOptions& options)
    : settings_(settings),
      replica_(replica),
      follower_(follower),
      ensemble_(std::move(ensemble)),
      ensemble_text_(replica.migration().ensemble),
      options_(options),
      number_(replica.migration().attempt + 1),
      epoch_(follower.current_epoch().value_or(0)) {
  for (const auto& [server, instance] : sealers) {
    participants_[server].instance = instance;
  }
  replica_.migration_steps().propose(
      {.kind = wire::MigrationStep::Kind::attempt, .attempt = number_, .number = options.ignores_digest ? 1U : 0U});
}

void Attempt::receive(const SealerReport& report) {
  const auto found = participants_.find(report.server);
  if (found == participants_.end() || found->second.has_reported || stage_ == Stage::decided) {
    return;
  }
  Participant& participant = found->second;
  if (report.instance != participant.instance) {
    participant.stage = std::max(participant.stage, SealerReport::Stage::failed);
    participant.trouble = "its sealer was restarted";
    return;
  }
  if (report.attempt != number_ || report.stage < participant.stage) {
    return;
  }
  if (report.stage == SealerReport::Stage::sealed) {
    participant.position = report.position;
    if (participant.stage != report.stage && wire::epoch_of(report.position.zxid) == epoch_) {
      sealed_zxid_ = std::max(sealed_zxid_, report.position.zxid);
    }
  }
  participant.stage = report.stage;
  participant.trouble = report.trouble;
  if (report.stage == SealerReport::Stage::stopped && report.tail_offset == participant.remains.tail.size() &&
      report.tail_offset + report.remains.tail.size() <= report.tail_bytes) {
    std::string tail = std::move(participant.remains.tail);
    participant.remains = report.remains;
    participant.remains.tail = std::move(tail.append(report.remains.tail));
    participant.has_reported = participant.remains.tail.size() == report.tail_bytes;
  }
}

void Attempt::instruct(const SealerReport& report, SealerOrder& order) const {
  const auto found = participants_.find(report.server);
  if (found == participants_.end() || found->second.instance != report.instance || order.attempt != number_) {
    return;
  }
  order.action = stage_ == Stage::sealing    ? SealerOrder::Action::seal
                 : stage_ == Stage::stopping ? SealerOrder::Action::stop
                                             : SealerOrder::Action::none;
  order.tail_received = found->second.remains.tail.size();
}

bool Attempt::turn(MonoTime now) {
  if (stage_ == Stage::decided) {
    return false;
  }
  const wire::MigrationState& state = replica_.migration();
  if (state.ensemble != ensemble_text_) {
    abort("ZooKeeper's configuration has changed");
  } else if (stage_ == Stage::proposed && state.attempt == number_) {
    stage_ = Stage::sealing;
    deadline_ = after_ms(now, options_.timeout_ms);
  } else if (stage_ == Stage::sealing) {
    await_seals(now);
  } else if (stage_ == Stage::stopping) {
    await_reports(now);
  }
  if (std::ranges::any_of(participants_,
                          [](const auto& each) { return each.second.stage == SealerReport::Stage::broken; })) {
    abort("a seal has gone: ZooKeeper has held an election");
  }
  return stage_ == Stage::decided;
}

// has_applied_own() alone is not enough. Under load it may never become true, because `follower_` keeps proposing
// ZooKeeper's transactions. So the replicated state is checked too.
bool Attempt::is_over() const {
  const wire::MigrationState& state = replica_.migration();
  const bool has_ended = state.attempt == number_ && state.phase != wire::MigrationPhase::switching;
  return stage_ == Stage::decided && (has_ended || replica_.migration_steps().has_applied_own());
}

// ZooKeeper is still serving in this stage, so an abort here causes no downtime.
void Attempt::await_seals(MonoTime now) {
  std::vector<std::uint64_t> sealed;
  bool is_waiting = false;
  for (const auto& [server, participant] : participants_) {
    is_waiting = is_waiting || participant.stage == SealerReport::Stage::ready;
    if (participant.stage == SealerReport::Stage::sealed) {
      sealed.push_back(server);
    }
  }
  const bool is_enough =
      ensemble_.is_blocked_by(sealed) && (options_.takes_majority || sealed.size() == participants_.size());
  if (!follower_.current_epoch()) {
    abort("the link to ZooKeeper ended before its servers were stopped");
  } else if (is_waiting && now < deadline_) {
    return;
  } else if (!is_enough) {
    abort(describe_others(sealed, "was not sealed"));
  } else if (const std::string objection = objection_to_stop(now); objection.empty()) {
    stage_ = Stage::stopping;
    deadline_ = after_ms(now, options_.timeout_ms);
  } else if (now >= deadline_) {
    abort(objection + "; no server was stopped");
  }
}

// Detects problems in advance that would otherwise abort the switch after ZooKeeper has been stopped (M-312).
std::string Attempt::objection_to_stop(MonoTime now) const {
  const wire::MigrationState& state = replica_.migration();
  if (!state.fault.empty() || (state.digest.differs() && !options_.ignores_digest)) {
    return state.fault.empty() ? "the copy differs from ZooKeeper's digest" : "the copy has stopped: " + state.fault;
  }
  for (const auto& [server, participant] : participants_) {
    if (participant.position.epoch > epoch_) {
      return fmt::format("server {} is in epoch {}: ZooKeeper has elected a new leader", server,
                         participant.position.epoch);
    }
    if (participant.position.bytes_ahead > LogPosition::bytes_ahead_max) {
      return fmt::format("the log of server {} is {} MiB ahead of the copy", server,
                         participant.position.bytes_ahead >> 20U);
    }
  }
  if (state.zxid < sealed_zxid_ || !follower_.is_keeping_up(now)) {
    return fmt::format("the copy did not catch up with ZooKeeper within {} ms", options_.timeout_ms);
  }
  return "";
}

void Attempt::await_reports(MonoTime now) {
  // Once enough servers have stopped, wait this long for the rest. The wait pays off because a server that may still be
  // running delays both session expiry and the take-over of its ports.
  constexpr std::int64_t straggler_ms = 250;
  std::vector<std::uint64_t> stopped;
  bool is_waiting = false;
  for (const auto& [server, participant] : participants_) {
    if (participant.has_reported) {
      stopped.push_back(server);
    } else if (participant.stage == SealerReport::Stage::broken) {
      return;
    } else {
      is_waiting = is_waiting || participant.stage < SealerReport::Stage::failed;
    }
  }
  const bool is_enough = ensemble_.is_blocked_by(stopped);
  if (is_enough) {
    deadline_ = std::min(deadline_, after_ms(now, straggler_ms));
  }
  if (is_waiting && now < deadline_) {
    return;
  }
  if (is_enough) {
    await_disconnect(stopped, now);
  } else {
    abort(describe_others(stopped, "did not report"));
  }
}

// Cross-checks the sealers' claim that ZooKeeper has lost its quorum (M-314). If that is true, ZooKeeper's leader steps
// down within a tick and closes our connection, and Quorate takes over. If the connection stays alive, the switch is
// aborted.
void Attempt::await_disconnect(const std::vector<std::uint64_t>& stopped, MonoTime now) {
  stopped_at_ = stopped_at_.value_or(now);
  const MonoTime last_word = after_ms(*stopped_at_, 3 * settings_.tick_ms);
  if (follower_.was_disconnected()) {
    take_over(stopped);
  } else if (!follower_.current_epoch()) {
    abort("Quorate had to close its link, and so cannot tell whether ZooKeeper's leader has stopped");
  } else if (follower_.heard_at() > last_word || now > after_ms(last_word, settings_.sync_limit_ms)) {
    abort("the link to ZooKeeper's leader is still alive, although the sealers have reported their servers as stopped");
  }
}

void Attempt::take_over(const std::vector<std::uint64_t>& stopped) {
  using Kind = wire::MigrationStep::Kind;
  // Stop copying, and wait until the transactions already proposed are applied. They may contain a ZooKeeper reconfig,
  // which must abort the switch.
  follower_.drop();
  if (!replica_.migration_steps().has_applied_own()) {
    return;
  }
  std::map<std::uint64_t, const Remains*> remains;
  for (const std::uint64_t server : stopped) {
    remains[server] = &participants_.at(server).remains;
  }
  const Result<Tail> tail = merge_tails(remains, epoch_, replica_.migration().zxid);
  if (!tail) {
    abort(tail.error().message);
    return;
  }
  for (auto next = tail->transactions.begin(); next != tail->transactions.end();) {
    std::string payload;
    while (next != tail->transactions.end() && add_to_payload(payload, *next)) {
      ++next;
    }
    replica_.migration_steps().propose({.kind = Kind::tail, .attempt = number_, .payload = payload});
  }
  // A ZooKeeper server that was not stopped keeps its clients until it notices the lost quorum. If there is such a
  // server, delay the session timers, so that those clients' sessions do not expire before they reconnect (M-308).
  for (const formats::ServerLine& line : ensemble_.servers) {
    if (std::ranges::count(stopped, line.id) == 0) {
      left_out_.push_back(line.id);
    }
  }
  const std::int64_t delay_ms = left_out_.empty() ? 0 : settings_.sync_limit_ms + 2 * settings_.tick_ms;
  replica_.migration_steps().propose({.kind = Kind::take_over,
                                      .attempt = number_,
                                      .zxid = wire::start_of_epoch(tail->highest_epoch),
                                      .number = static_cast<std::uint64_t>(delay_ms)});
  stage_ = Stage::decided;
}

void Attempt::abort(std::string_view reason) {
  if (stage_ == Stage::stopping) {
    // ZooKeeper's servers may be stopping, so close the link. Only a new link can prove that ZooKeeper is running
    // again.
    follower_.drop();
  }
  if (std::exchange(stage_, Stage::decided) != Stage::decided) {
    replica_.migration_steps().propose(
        {.kind = wire::MigrationStep::Kind::abort, .attempt = number_, .payload = reason});
  }
}

std::string Attempt::describe_others(const std::vector<std::uint64_t>& done, std::string_view what) const {
  std::string text;
  for (const auto& [server, participant] : participants_) {
    if (std::ranges::count(done, server) == 0) {
      const std::string why =
          participant.trouble.empty() ? fmt::format(" within {} ms", options_.timeout_ms) : ": " + participant.trouble;
      append_item(text, fmt::format("server {} {}{}", server, what, why), "; ");
    }
  }
  return text;
}

}  // namespace quorate::migrate
