#pragma once

// ReportExchange keeps this server's report, and the latest reports of the other listed servers. It
// spans the stages of a start and the running member. A server that is not serving asks the others
// once a second, so a healthy cluster exchanges reports only when `quorate doctor` asks for them.

#include <functional>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "replicated_log/formats/peer/server_report.hpp"
#include "replicated_log/host/common/cluster_options.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/raft/common/types.hpp"

namespace quorate::host {

using formats::DataEnd;
using formats::ServerReport;
using formats::ServerReports;

// Returns a placeholder report in the state not_seen for each server line, or one for `self` if there are no lines.
[[nodiscard]] ServerReports listed_reports(std::span<const formats::ServerLine> lines, NodeId self);
// Replaces a report of listed_reports() with one that the server has reported, but keeps what the server line says.
void fill_report(ServerReport& listed, ServerReport reported);
// Returns ServerReport::voter_sets for a log with these two configurations.
[[nodiscard]] std::vector<formats::LoggedVoters> voter_sets_of(const raft::Configuration& newest,
                                                               const raft::Configuration& committed);

class ReportExchange {
 public:
  // It is called on the server's thread whenever the reports may have changed.
  using Observer = std::function<void(const ServerReports&)>;

  ReportExchange(NodeId self, std::int64_t election_ms, Observer observer = nullptr);

  void set_listed(std::span<const formats::ServerLine> lines);
  // Replaces this server's report. A change of its state or data counts as progress.
  void set_own(ServerReport report);
  // Sets the end of the journal, unless a start has found that it goes beyond a damaged log.
  void set_journal_end(std::uint64_t zxid);
  // Repeats in this server's report what it has just logged about why it waits. The text is dropped once it serves.
  void set_wait_reason(std::string text);
  // Replaces what the report says about the connections to other servers. Call it about once a second.
  void set_troubles(std::vector<formats::PeerTrouble> troubles);
  [[nodiscard]] const ServerReport& own() const { return own_; }
  // Returns a report for each listed server. One that has been silent for a few seconds is not seen.
  [[nodiscard]] ServerReports reports() const;

  // Forgets the other servers' reports, and asks for new ones with the next take_outgoing().
  void ask_all();
  // Call this with every bootstrap message. `is_twin` says that the member with this id is connected, and is not the
  // sender.
  void hear(NodeId from, const paxos::FoundingMessage& message, MonoTime now, bool is_twin = false);
  // Advances the time. Call it at least once a second.
  void tick(MonoTime now);
  // Returns the messages that are due. Send them before any other bootstrap message.
  [[nodiscard]] std::vector<paxos::FoundingEnvelope> take_outgoing(paxos::Incarnation sender);

 private:
  struct Heard {
    ServerReport report;
    MonoTime at{};
  };

  struct Stray {
    formats::PeerTrouble trouble;
    MonoTime at{};
  };

  [[nodiscard]] bool is_stray(const ServerReport& listed, const ServerReport& reported) const;
  void publish() const;

  std::int64_t timeout_us_;
  Observer observer_;
  ServerReports listed_;
  ServerReport own_;
  std::map<NodeId, Heard> heard_;
  std::map<NodeId, Stray> strays_;  // Other machines that have lately reported under a listed id.
  std::map<NodeId, bool> due_;  // The servers that get this one's report next, and whether they are asked for theirs.
  std::optional<MonoTime> progress_;
  MonoTime next_round_{};
};

}  // namespace quorate::host
