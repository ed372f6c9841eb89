#include "replicated_log/host/common/report_exchange.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <tuple>
#include <utility>

#include "replicated_log/node/members/relocation.hpp"

namespace quorate::host {

ServerReports listed_reports(std::span<const formats::ServerLine> lines, NodeId self) {
  ServerReports reports;
  for (const formats::ServerLine& line : lines) {
    const NodeId id = node_id(line.id);
    reports.push_back({.server = id,
                       .is_voter = !line.observer,
                       .host = line.addresses.front().host,
                       .address = node::listed_address(lines, id)});
  }
  return reports.empty() ? ServerReports{{.server = self}} : reports;
}

void fill_report(ServerReport& listed, ServerReport reported) {
  reported.server = listed.server;
  reported.is_voter = listed.is_voter;
  reported.host = listed.host;
  reported.address = listed.address;
  listed = std::move(reported);
}

std::vector<formats::LoggedVoters> voter_sets_of(const raft::Configuration& newest,
                                                 const raft::Configuration& committed) {
  std::vector<formats::LoggedVoters> sets;
  const auto add = [&sets](const raft::Configuration& configuration, const QuorumSystem& set) {
    formats::LoggedVoters voters{.groups = set.groups};
    for (const raft::Member& member : configuration.members) {
      if (std::ranges::count(set.voters, member.id) > 0) {
        voters.members.push_back({.id = member.id,
                                  .incarnation = member.incarnation_high,
                                  .address = node::logged_address(configuration, member.id)});
      }
    }
    if (!voters.members.empty() && std::ranges::count(sets, voters) == 0) {
      sets.push_back(std::move(voters));
    }
  };
  add(newest, raft::incoming_quorums(newest));
  add(newest, raft::outgoing_quorums(newest));
  add(committed, raft::incoming_quorums(committed));
  return sets;
}

ReportExchange::ReportExchange(NodeId self, std::int64_t election_ms, Observer observer)
    : timeout_us_(std::max<std::int64_t>(election_ms, 1000) * 1000),
      observer_(std::move(observer)),
      listed_(listed_reports({}, self)),
      own_{.server = self, .state = ServerReport::State::loading} {}

void ReportExchange::set_listed(std::span<const formats::ServerLine> lines) {
  listed_ = listed_reports(lines, own_.server);
  publish();
}

void ReportExchange::set_journal_end(std::uint64_t zxid) {
  if (own_.damage == ServerReport::Damage::none) {
    own_.journal = {.last_zxid = zxid};
  }
}

void ReportExchange::set_own(ServerReport report) {
  const auto stage_of = [](const ServerReport& each) {
    return std::tuple(each.state, each.directory, each.incarnation, each.acceptance);
  };
  // Elections that lead nowhere also add entries, so only growth within a term counts.
  const bool is_catching_up = report.state != ServerReport::State::serving && report.end.term == own_.end.term &&
                              report.end.index > own_.end.index;
  if (stage_of(report) != stage_of(own_) || is_catching_up) {
    progress_.reset();
  }
  report.idle_timeouts = progress_ ? own_.idle_timeouts : 0;
  own_ = std::move(report);
  if (own_.state == ServerReport::State::serving) {
    own_.wait_reason.clear();
  }
  publish();
}

void ReportExchange::set_wait_reason(std::string text) {
  own_.wait_reason = std::move(text);
}

// The limits leave room in a report for its lineages and its changes of rules.
void ReportExchange::set_troubles(std::vector<formats::PeerTrouble> troubles) {
  constexpr std::size_t troubles_max = 8;
  constexpr std::size_t trouble_bytes_max = 600;
  for (const auto& [id, stray] : strays_) {
    troubles.push_back(stray.trouble);
  }
  std::ranges::stable_sort(troubles, std::greater(), &formats::PeerTrouble::kind);
  troubles.resize(std::min(troubles.size(), troubles_max));
  for (formats::PeerTrouble& trouble : troubles) {
    trouble.text.resize(std::min(trouble.text.size(), trouble_bytes_max));
  }
  own_.troubles = std::move(troubles);
}

ServerReports ReportExchange::reports() const {
  ServerReports reports = listed_;
  for (ServerReport& report : reports) {
    if (const auto heard = heard_.find(report.server); heard != heard_.end()) {
      fill_report(report, heard->second.report);
    } else if (report.server == own_.server) {
      fill_report(report, own_);
    }
  }
  return reports;
}

void ReportExchange::ask_all() {
  heard_.clear();
  for (const ServerReport& report : listed_) {
    due_[report.server] = true;
  }
  publish();
}

void ReportExchange::hear(NodeId from, const paxos::FoundingMessage& message, MonoTime now, bool is_twin) {
  const auto listed = std::ranges::find(listed_, from, &ServerReport::server);
  if (from == own_.server || listed == listed_.end()) {
    return;
  }
  const auto* const note = std::get_if<paxos::ReportNote>(&message.content);
  const auto* const ask = std::get_if<paxos::Ask>(&message.content);
  // A server that is about to bootstrap has to learn of this one's data before it gets the answer.
  if ((note != nullptr && note->wants_reply) || (ask != nullptr && !ask->cluster)) {
    due_.try_emplace(from, false);
  }
  if (note == nullptr) {
    return;
  }
  Result<ServerReport> report = formats::decode_report(note->bytes);
  if (!report) {
    return;
  }
  if (is_twin || is_stray(*listed, *report)) {
    using Kind = formats::PeerTrouble::Kind;
    const std::string place = report->host.empty() ? "" : fmt::format(", which lists itself as {},", report->host);
    strays_[from] = {.trouble = {.server = from,
                                 .kind = is_twin ? Kind::twin : Kind::stray,
                                 .text = fmt::format("another machine{} uses the id {}", place, raw(from))},
                     .at = now};
    return;
  }
  heard_[from] = {.report = std::move(*report), .at = now};
  publish();
}

// Whether the report is from another machine than the listed one, such as a spare on which a restore is rehearsed
// . A different address alone does not show that, because a server may list itself under another name. So the
// listed machine must have reported too, or the sender must hold data that this member's cluster never had there.
bool ReportExchange::is_stray(const ServerReport& listed, const ServerReport& reported) const {
  if (reported.address == 0 || listed.address == 0 || reported.address == listed.address) {
    return false;
  }
  if (const auto heard = heard_.find(listed.server);
      heard != heard_.end() && heard->second.report.address == listed.address) {
    return true;
  }
  // The data of a voter that has never joined may be what this cluster has bypassed.
  const auto awaits_it = [&listed](const formats::LoggedVoters& voters) {
    return std::ranges::any_of(voters.members, [&listed](const formats::LoggedVoter& voter) {
      return voter.id == listed.server && voter.incarnation == 0;
    });
  };
  const bool has_other_data = reported.directory == ServerReport::Directory::restored ||
                              (reported.end.cluster != 0 && reported.end.cluster != own_.end.cluster);
  return own_.directory == ServerReport::Directory::own && has_other_data &&
         std::ranges::none_of(own_.voter_sets, awaits_it);
}

void ReportExchange::tick(MonoTime now) {
  constexpr std::int64_t round_ms = 900;
  constexpr std::int64_t silent_ms_max = 3500;
  progress_ = progress_.value_or(now);
  if (now < next_round_) {
    return;
  }
  next_round_ = after_ms(now, round_ms);
  const auto is_silent = [oldest = after_ms(now, -silent_ms_max)](const auto& each) { return each.second.at < oldest; };
  std::erase_if(heard_, is_silent);
  std::erase_if(strays_, is_silent);
  // A server that has missed a round may have been stopped, so no decision may rest on its report.
  constexpr std::int64_t late_ms = 1200;
  for (auto& [id, heard] : heard_) {
    if (after_ms(heard.at, late_ms) < now) {
      heard.report.idle_timeouts = 0;
    }
  }
  own_.idle_timeouts = static_cast<std::uint64_t>(elapsed_us(*progress_, now) / timeout_us_);
  own_.unheard.clear();
  for (const ServerReport& report : listed_) {
    if (own_.state != ServerReport::State::serving && report.server != own_.server) {
      due_[report.server] = true;
      if (!heard_.contains(report.server) && !strays_.contains(report.server)) {
        own_.unheard.push_back(report.server);
      }
    }
  }
  publish();
}

std::vector<paxos::FoundingEnvelope> ReportExchange::take_outgoing(paxos::Incarnation sender) {
  due_.erase(own_.server);
  std::vector<paxos::FoundingEnvelope> outgoing;
  for (const auto& [to, wants_reply] : std::exchange(due_, {})) {
    // The report carries this server's own line, by which the receiver tells it from another machine with its id.
    const auto line = std::ranges::find(listed_, own_.server, &ServerReport::server);
    ServerReport sent = line != listed_.end() ? *line : own_;
    fill_report(sent, own_);
    const paxos::ReportNote note{.bytes = Blob::adopt(formats::encode_report(sent)), .wants_reply = wants_reply};
    outgoing.push_back({.to = to, .message = {.sender = sender, .content = note}});
  }
  return outgoing;
}

void ReportExchange::publish() const {
  if (observer_) {
    observer_(reports());
  }
}

}  // namespace quorate::host
