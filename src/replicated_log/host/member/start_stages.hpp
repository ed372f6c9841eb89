#pragma once

// The startup stages in which a server depends on the other servers. Each stage is a non-blocking state machine that
// exchanges bootstrap messages. Call turn() whenever messages have arrived, and several times a second, until
// is_over().

#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "replicated_log/host/common/newer_members.hpp"
#include "replicated_log/host/common/peer_options.hpp"
#include "replicated_log/host/startup/founding_desk.hpp"
#include "replicated_log/host/startup/leader_survey.hpp"
#include "replicated_log/host/startup/start_options.hpp"
#include "replicated_log/paxos/founding.hpp"
#include "replicated_log/storage/directory/data_directory.hpp"

namespace quorate::host {

class StartStage {
 public:
  using Received = std::span<const std::pair<NodeId, paxos::FoundingMessage>>;

  virtual ~StartStage() = default;
  // Returns the identity with which this server greets the others in this stage.
  [[nodiscard]] virtual storage::Identity identity() const = 0;
  // Handles `received`, and replaces `outgoing` with the messages to send. Fails on a disk error.
  virtual Result<void> turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) = 0;
  [[nodiscard]] virtual bool is_over(MonoTime now) const = 0;
  // Names a listed server that is running but cannot be asked, because it has no protocol version in common with this
  // one. NodeId{} means that there is none.
  virtual void set_incompatible(NodeId /*server*/) {}
};

// A stage that runs the bootstrap protocol, and logs what it is waiting for.
class BootstrapStage : public StartStage {
 public:
  Result<void> turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) override;

 protected:
  // `options` and `directory` must outlive the stage.
  BootstrapStage(const PeerOptions& options, storage::DataDirectory& directory, const paxos::FoundingState& state)
      : options_(options), directory_(directory), founding_(options, directory, state) {}

  [[nodiscard]] virtual std::string describe(const paxos::Report& report) const { return paxos::describe(report); }

  const PeerOptions& options_;
  storage::DataDirectory& directory_;
  FoundingDesk founding_;

 private:
  void log_standing(MonoTime now);

  std::string logged_;
  MonoTime next_line_{};
  MonoTime next_repetition_{};
};

// The stage for a server that belongs to no cluster yet. The server looks for a cluster among the listed servers,
// bootstraps one with them, or waits to be admitted. The stage also ends when the server lines change.
class ClusterSearch final : public BootstrapStage {
 public:
  ClusterSearch(const PeerOptions& options, storage::DataDirectory& directory, const paxos::FoundingState& state);

  [[nodiscard]] storage::Identity identity() const override;
  Result<void> turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) override;
  [[nodiscard]] bool is_over(MonoTime now) const override;
  void set_incompatible(NodeId server) override { incompatible_ = server; }
  // Returns null until the data directory has durably recorded the cluster.
  [[nodiscard]] const paxos::Cluster* cluster() const { return founding_.cluster(); }

 private:
  [[nodiscard]] std::string describe(const paxos::Report& report) const override;
  [[nodiscard]] bool must_yield(MonoTime now);

  bool is_after_loss_;
  bool has_had_data_;  // The directory holds a backup or data that is set aside, so it is no bare mount point.
  bool yields_to_source_;
  NewerMembers newer_;
  std::optional<MonoTime> began_;
  bool may_be_empty_ = false;
  MonoTime next_look_{};  // When to look for the file `initialize` again.
  NodeId holder_{};       // A listed server whose directory is not empty.
  NodeId incompatible_{};
};

// The startup stage for a server that is its cluster's only voter, although its configuration file lists more servers.
// Those servers may have run alone too, with their own data. This server does not start while one of them leads or
// follows in another cluster (F-704).
//
// This is a best-effort check, because it ends after a second without answers. The rule that reliably prevents two
// clusters is in sole_voter.hpp.
class SecondClusterCheck final : public BootstrapStage {
 public:
  SecondClusterCheck(const PeerOptions& options, storage::DataDirectory& directory, const paxos::Cluster& cluster,
                     MonoTime now);

  [[nodiscard]] storage::Identity identity() const override { return directory_.identity(); }
  Result<void> turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) override;
  [[nodiscard]] bool is_over(MonoTime now) const override;
  // Returns whether another server has answered that it belongs to this server's cluster.
  [[nodiscard]] bool has_found_member() const;

 private:
  paxos::ClusterId cluster_;
  MonoTime began_;
  bool has_met_other_leader_ = false;
};

// The startup stage for a member whose data is too damaged to repair. The member may set its data aside and resync only
// if the other servers have elected a leader on their own, which proves that they hold every acknowledged write
// . This stage waits for such a leader. It waits at least half a minute, because the others may still be
// starting.
class LeaderWait final : public StartStage {
 public:
  LeaderWait(const ClusterOptions& cluster, const storage::Identity& identity, MonoTime now);

  [[nodiscard]] storage::Identity identity() const override;
  Result<void> turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) override;
  [[nodiscard]] bool is_over(MonoTime now) const override { return has_found_leader() || now >= ends_; }
  [[nodiscard]] bool has_found_leader() const { return survey_.is_led(); }

 private:
  storage::Identity identity_;
  LeaderSurvey survey_;
  MonoTime ends_;
};

// The startup stage for a directory under another server number. It lasts until the copy's cluster has a
// leader, or the rules of copy_rules.hpp let the cluster start anew.
class CopyWait final : public StartStage {
 public:
  // `options` must outlive the stage.
  CopyWait(const PeerOptions& options, const storage::Identity& copy);

  [[nodiscard]] storage::Identity identity() const override;
  Result<void> turn(Received received, MonoTime now, std::vector<paxos::FoundingEnvelope>& outgoing) override;
  [[nodiscard]] bool is_over(MonoTime /*now*/) const override { return fate_ || options_.cluster.has_new_lines(); }
  [[nodiscard]] std::optional<CopyFate> fate() const { return fate_; }

 private:
  const PeerOptions& options_;
  storage::Identity identity_;
  LeaderSurvey survey_;
  std::optional<CopyFate> fate_;
};

}  // namespace quorate::host
