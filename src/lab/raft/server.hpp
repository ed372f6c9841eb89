#pragma once

// The production raft::Core as a node of the lab. This shell does what the server's does: it feeds the core, writes
// what the core hands out, and sends its messages. The wrong variants are mistakes of this shell; the core has no
// switches for them. The state machine is one register.

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lab/framework/node.hpp"
#include "lab/raft/checker.hpp"
#include "lab/raft/disk.hpp"
#include "raft/core.hpp"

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
  std::uint64_t snapshot_interval = 0;  // In applied entries; 0 for no snapshots but those that a command asks for.
};

class Server final : public Node {
 public:
  Server(World& world, Id id, const raft::Config& config, const ShellOptions& options, Disk& disk, Checker& checker);

  void start() override;
  void on_payload(Id from, const Payload& payload) override;
  void on_timer(std::string_view name, std::uint64_t key) override;
  void on_request(const Request& request) override;
  void describe(NodeState& state) const override;

  // A refusal by the core is part of the story, not an error.
  void change_members(const std::vector<Id>& voters);
  void transfer_leadership(Id target);
  // Of what is applied now. Once it is on disk, the log up to there is deleted.
  void take_snapshot();

  [[nodiscard]] const raft::Core& core() const { return core_; }
  [[nodiscard]] Index commit() const { return std::max(core_.commit_index(), early_commit_); }

 private:
  // What the story has told so far.
  struct Told {
    raft::Role role = raft::Role::follower;
    Term term{};
    Index commit{};
    raft::LogId configuration;
    Index last{};
  };

  [[nodiscard]] Time read_clock() const;
  void advance_clock(bool is_timeout);
  // `why` explains the refusal that the core may send. Returns whether it sent any answer to a request for a vote.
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
  std::string staged_;              // The parts of the leader's snapshot that have arrived,
  std::uint64_t staged_total_ = 0;  // and the size of all of them.
  std::map<Index, std::pair<Term, std::uint64_t>> writes_;  // The requests that wait for these entries.
  std::map<std::uint64_t, Index> reads_;                    // What was committed when each began.
  Index early_commit_{};                                    // Variant::commit_old_terms.
  Told told_;
};

}  // namespace quorate::lab::raft_lab
