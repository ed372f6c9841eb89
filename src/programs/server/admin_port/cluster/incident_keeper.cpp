#include "programs/server/admin_port/cluster/incident_keeper.hpp"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "support/net/clock.hpp"
#include "zookeeper/replica/sessions/session_expirer.hpp"

namespace quorate::server {
namespace {

// Each save flushes a file on a disk that the log may share. So the more common an event is, the longer it waits after
// the previous save. If the server is killed meanwhile, it finds the ends of sessions again in its log.
constexpr std::int64_t incident_look_ms = 200;
constexpr std::int64_t save_expired_ms = 5000;
constexpr std::int64_t save_closed_ms = 30'000;
constexpr std::int64_t incident_stamp_ms = 1000;
constexpr std::int64_t incident_retry_ms = 5000;

std::uint64_t incident_time(WallTime time) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(raw(time), 0));
}

}  // namespace

IncidentKeeper::IncidentKeeper(const storage::DataDirectory& directory, const Sources& sources,
                               admin::IncidentArchive& archive)
    : sources_(sources),
      archive_(archive),
      log_at_start_{.term = sources.replica.core().log().last().term,
                    .time_ms = incident_time(sources.replica.core().newest_time())},
      file_(directory) {
  file_.load();
}

IncidentKeeper::Revision IncidentKeeper::revision() const {
  const auto& changes = sources_.leaders.changes();
  return {sources_.replica.core().log().last().term, changes.empty() ? Term{} : changes.back().term,
          sources_.leaders.vacancy().transform([](const admin::LeaderChange& change) { return change.cause; }),
          sources_.outages.revision()};
}

void IncidentKeeper::turn(MonoTime now) {
  if (now < next_look_ || file_.is_busy()) {
    return;
  }
  next_look_ = after_ms(now, incident_look_ms);
  if (file_.take_failure() && now >= retry_) {
    retry_ = after_ms(now, incident_retry_ms);
    save_within(0);
  }
  if (!is_loaded_) {
    load(now);
    return;
  }
  // `now` is from the beginning of this iteration, and the two clocks have to be read together.
  const MonoTime moment = net::monotonic_now();
  const std::uint64_t wall_ms = incident_time(net::wall_now());
  // Setting the wall clock moves the times of this run's outages, which must stay consistent with the stamp.
  const std::int64_t step_ms =
      static_cast<std::int64_t>(wall_ms - saved_wall_ms_) - (elapsed_us(saved_, moment) / 1000);
  if (revision() != saved_revision_ || std::abs(step_ms) > incident_stamp_ms) {
    save_within(0);
  }
  if (save_due_ && now >= std::max(*save_due_, retry_)) {
    save(moment, wall_ms);
  } else if (now >= next_stamp_) {
    next_stamp_ = after_ms(now, incident_stamp_ms - incident_look_ms);
    file_.stamp(wall_ms);
  }
  gather_ends();
}

void IncidentKeeper::load(MonoTime now) {
  if (std::optional<admin::IncidentRecord> earlier = file_.take_loaded()) {
    archive_.adopt(std::move(*earlier), log_at_start_);
    is_loaded_ = true;
  } else if (now >= retry_) {
    file_.load();
  }
}

void IncidentKeeper::gather_ends() {
  const auto newest = sources_.replica.expirer().ended_sessions().newest(1, /*with_closed=*/true);
  if (is_gathering_ || newest.empty() || newest.front()->zxid <= gathered_) {
    return;
  }
  is_gathering_ = true;
  sources_.reporter.report_ends_after(std::exchange(gathered_, newest.front()->zxid), [this](admin::Report report) {
    const auto is_closed = [](const admin::EndReport& end) { return end.cause == admin::SessionCause::closed; };
    save_within(std::ranges::all_of(report.ends, is_closed) ? save_closed_ms : save_expired_ms);
    archive_.note_ends(std::move(report.ends), report.clients);
    is_gathering_ = false;
  });
}

void IncidentKeeper::save_within(std::int64_t interval_ms) {
  const MonoTime due = after_ms(saved_, interval_ms);
  save_due_ = std::min(save_due_.value_or(due), due);
}

void IncidentKeeper::save(MonoTime now, std::uint64_t wall_ms) {
  admin::IncidentRecord record{.term = sources_.replica.core().log().last().term,
                               .time_ms = wall_ms,
                               .changes = sources_.leaders.changes(),
                               .outages = sources_.outages.outages(now, wall_ms)};
  if (const std::optional<admin::LeaderChange> vacancy = sources_.leaders.vacancy()) {
    record.interrupted.push_back(*vacancy);
  } else if (stops_as_leader_) {
    // Without this entry, the end of the term would be taken for a crash.
    record.interrupted.push_back({.previous_term = sources_.replica.core().term(),
                                  .previous = sources_.replica.core().self(),
                                  .cause = admin::LeaderCause::startup,
                                  .time_ms = wall_ms});
  }
  archive_.complete(record);
  file_.save(std::move(record));
  saved_revision_ = revision();
  saved_ = now;
  saved_wall_ms_ = wall_ms;
  save_due_.reset();
}

void IncidentKeeper::finish(MonoTime now) {
  const std::uint64_t wall_ms = incident_time(net::wall_now());
  stops_as_leader_ = sources_.replica.core().role() == raft::Role::leader;
  if (is_loaded_ && (stops_as_leader_ || save_due_ || revision() != saved_revision_)) {
    save(now, wall_ms);
  } else {
    file_.stamp(wall_ms);
  }
}

}  // namespace quorate::server
