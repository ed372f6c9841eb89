#pragma once

// Runs the production raft::Core as a node of the lab. Like the real server, this wrapper feeds the core, stores its
// writes and sends its messages. The wrong variants are implemented in the wrapper, and the core is unchanged. The
// state machine is a single register.

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replicated_log/raft/core.hpp"
#include "simulation/lab/framework/node.hpp"
#include "simulation/lab/raft/checker.hpp"
#include "simulation/lab/raft/disk.hpp"

namespace quorate::lab::raft_lab {

enum class Variant : std::uint8_t {
  none,
  forget_vote,
  ack_before_sync,
  vote_by_index,
  commit_old_terms,
  local_reads,
  reply_early,
  campaign_once
};

struct ShellOptions {
  Variant variant = Variant::none;
  std::uint64_t snapshot_interval = 0;  // The applied entries between snapshots. 0 turns automatic snapshots off.
};

class Server final : public Node {
 public:
  Server(World& world, Id id, const raft::Config& config, const ShellOptions& options, Disk& disk, Checker& checker);

  void start() override;
  void on_payload(Id from, const Payload& payload) override;
  void on_timer(std::string_view name, std::uint64_t key) override;
  void on_request(const Request& request) override;
  void describe(NodeState& state) const override;

  // If the core refuses one of these requests, the story reports that. It is not an error.
  void change_members(const std::vector<Id>& voters);
  void transfer_leadership(Id target);
  // Takes a snapshot of the applied state. Once it is on disk, the entries that it covers are deleted.
  void take_snapshot();
  // The next write that this server applies for a waiting client gets no answer, as if it had crashed just before.
  void drop_next_reply() { drops_reply_ = true; }

  [[nodiscard]] const raft::Core& core() const { return core_; }
  [[nodiscard]] Index commit() const { return std::max(core_.commit_index(), early_commit_); }

 private:
  // The state that the story last reported.
  struct Told {
    raft::Role role = raft::Role::follower;
    Term term{};
    Index commit{};
    raft::LogId configuration;
    Index last{};
  };

  [[nodiscard]] Time read_clock() const;
  void advance_clock(bool is_timeout);
  // Carries out the core's output. `why` is attached to any refusal that it sends. Returns whether it sent a VoteReply.
  bool run_core(const std::string& why = {});
  void set_wake_up();
  void send_all(const std::vector<raft::Envelope>& envelopes, const std::string& why);
  void write(raft::Output& output, const std::string& why);
  void move_snapshots(const raft::Output& output);
  void install(const Snapshot& snapshot);
  void apply(const raft::Entry& entry);
  void begin_read(std::uint64_t request);
  void answer_read(std::uint64_t request);
  void commit_by_counting();
  void tell_changes();

  Variant variant_;
  std::uint64_t snapshot_interval_;
  Disk& disk_;
  Checker& checker_;
  raft::Core core_;
  // The core's clock follows true time, but waits just before `wake_up_` until the timer fires. So a scenario can fire
  // the timer early or switch timers off. With leases it never waits.
  MonoTime clock_{};
  MonoTime wake_up_{};
  Time clock_read_ = 0;
  std::string_view timer_;
  std::string value_;
  Index snapshot_begun_;            // The point of the latest snapshot, which may not be on disk yet.
  std::string staged_;              // The chunks of the leader's snapshot that have arrived.
  std::uint64_t staged_total_ = 0;  // The full size of that snapshot.
  std::map<Index, std::pair<Term, std::uint64_t>> writes_;  // The requests that wait for these entries.
  std::map<std::uint64_t, Index> reads_;                    // The commit index at the start of each read.
  Index early_commit_{};                                    // The wrong commit index of commit-old-terms.
  bool drops_reply_ = false;
  Told told_;
};

}  // namespace quorate::lab::raft_lab
