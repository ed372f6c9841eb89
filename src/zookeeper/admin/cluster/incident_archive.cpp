#include "zookeeper/admin/cluster/incident_archive.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "zookeeper/admin/cluster/leader_history.hpp"
#include "zookeeper/admin/cluster/outage_history.hpp"

namespace quorate::admin {
namespace {

// A running server saves a new term well within this time.
constexpr std::uint64_t record_delay_ms_max = 10'000;

void keep_newest(std::vector<LeaderChange>& changes) {
  if (changes.size() > LeaderHistory::changes_max) {
    changes.erase(changes.begin(), changes.end() - LeaderHistory::changes_max);
  }
}

}  // namespace

void IncidentArchive::adopt(IncidentRecord earlier, const LogEnd& log) {
  self_ = earlier.server;
  down_since_ms_ = earlier.time_ms;
  changes_ = std::move(earlier.changes);
  interrupted_ = std::move(earlier.interrupted);
  keep_newest(interrupted_);
  for (Outage outage : earlier.outages) {
    if (outage.ended_ms == 0 && outage.cause == OutageCause::starting) {
      // That run never served, so this start continues its outage. A crash loop thus displaces nothing.
      down_since_ms_ = outage.down_since_ms;
      continue;
    }
    outage.ended_ms = outage.ended_ms == 0 ? earlier.time_ms : outage.ended_ms;
    outages_.push_back(outage);
  }
  // The server has run without keeping the record, for example as an older release. That time was no outage.
  if (log.term > earlier.term && log.time_ms > earlier.time_ms + record_delay_ms_max) {
    down_since_ms_ = 0;
  }
  keep(std::move(earlier.ends), earlier.clients, /*is_earlier=*/true);
}

void IncidentArchive::note_ends(std::vector<EndReport> ends, const std::vector<ClientReport>& clients) {
  keep(std::move(ends), clients, /*is_earlier=*/false);
}

// A replay of the log ends the same sessions again, but knows less about them, so the first account stays.
void IncidentArchive::keep(std::vector<EndReport> ends, const std::vector<ClientReport>& clients, bool is_earlier) {
  std::map<SessionId, const ClientReport*> by_session;
  for (const ClientReport& client : clients) {
    by_session[client.session] = &client;
  }
  for (EndReport& report : ends) {
    std::map<Zxid, End>& kept = report.cause == SessionCause::closed ? closed_ : others_;
    const auto client = by_session.find(report.session);
    const Zxid zxid = report.zxid;
    kept.try_emplace(zxid, End{.report = std::move(report),
                               .client = client == by_session.end() ? std::nullopt : std::optional(*client->second),
                               .is_earlier = is_earlier});
    if (kept.size() > ends_max) {
      kept.erase(kept.begin());
    }
  }
}

std::vector<LeaderChange> IncidentArchive::joined(const std::vector<LeaderChange>& present) const {
  std::vector<LeaderChange> all = changes_;
  for (const LeaderChange& change : present) {
    // A restarted server may find the leader whose election it has already recorded.
    if (std::ranges::count(changes_, change.term, &LeaderChange::term) == 0) {
      all.push_back(change);
    }
  }
  keep_newest(all);
  return all;
}

std::vector<Outage> IncidentArchive::joined(const std::vector<Outage>& present) const {
  std::vector<Outage> all = outages_;
  for (Outage outage : present) {
    if (outage.cause == OutageCause::starting) {
      outage.down_since_ms = std::min(down_since_ms_, outage.began_ms);  // The clock may have been set back.
    }
    all.push_back(outage);
  }
  // The server's own outages are counted separately, so that a flapping link does not displace them.
  std::vector<Outage> newest;
  std::size_t own = 0;
  std::size_t foreign = 0;
  for (const Outage& outage : std::views::reverse(all)) {
    std::size_t& count = outage.server == self_ ? own : foreign;
    if (++count <= OutageHistory::outages_max) {
      newest.push_back(outage);
    }
  }
  std::ranges::reverse(newest);
  return newest;
}

std::vector<const IncidentArchive::End*> IncidentArchive::earlier_ends(const Inquiry& inquiry) const {
  const bool wants_one = inquiry.wants_details && !inquiry.sessions.empty();
  std::vector<const End*> found;
  const auto search = [&](const std::map<Zxid, End>& kept) {
    std::uint64_t left = wants_one ? 1 : inquiry.ended;
    for (auto place = kept.rbegin(); place != kept.rend() && left > 0; ++place) {
      if (const End& end = place->second; end.is_earlier && (!wants_one || end.report.session == inquiry.sessions[0])) {
        found.push_back(&end);
        --left;
      }
    }
  };
  search(others_);
  if (wants_one || inquiry.with_closed) {
    search(closed_);
  }
  return found;
}

void IncidentArchive::complete(Report& report, const Inquiry& inquiry,
                               const std::function<bool(SessionId)>& is_alive) const {
  if (report.member) {
    report.member->changes = joined(report.member->changes);
    report.member->interrupted = interrupted_;
  }
  if (!inquiry.wants_details && inquiry.ended == 0) {
    return;
  }
  report.outages = joined(report.outages);
  // After the clock was set back, old outages would seem to be going on now.
  std::erase_if(report.outages, [&](const Outage& outage) { return outage.ended_ms > report.time_ms; });
  for (const End* end : earlier_ends(inquiry)) {
    if (is_alive(end->report.session)) {
      continue;
    }
    std::erase_if(report.ends, [end](const EndReport& replayed) { return replayed.zxid == end->report.zxid; });
    report.ends.push_back(end->report);
    if (const std::optional<ClientReport>& client = end->client) {
      report.clients.push_back(*client);
    }
  }
  std::ranges::sort(report.ends, std::greater(), &EndReport::zxid);
  for (; report.ends.size() > std::max<std::uint64_t>(inquiry.ended, 1); report.ends.pop_back()) {
    std::erase_if(report.clients, [&](const ClientReport& each) { return each.session == report.ends.back().session; });
  }
}

void IncidentArchive::complete(IncidentRecord& record) const {
  record.changes = joined(record.changes);
  record.interrupted.insert(record.interrupted.begin(), interrupted_.begin(), interrupted_.end());
  keep_newest(record.interrupted);
  record.outages = joined(record.outages);
  record.ends.reserve(closed_.size() + others_.size());
  for (const std::map<Zxid, End>* kept : {&closed_, &others_}) {
    for (const End& end : std::views::values(*kept)) {
      record.ends.push_back(end.report);
      if (end.client) {
        record.clients.push_back(*end.client);
      }
    }
  }
}

}  // namespace quorate::admin
