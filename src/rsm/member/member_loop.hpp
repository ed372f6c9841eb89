#pragma once

// MemberLoop is a member between one start and the next: it carries out the node's output with the host's disk threads
// and peer links, in the order of a turn.

#include <atomic>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "host/peers/peer_service.hpp"
#include "host/peers/stop_handover.hpp"
#include "host/threads/threaded_storage.hpp"
#include "net/poller.hpp"
#include "rsm/machine/replicated_machine.hpp"
#include "rsm/member/member_start.hpp"

namespace quorate::rsm {

// What a member's thread shares with its callers, through all its starts.
struct Shared {
  CallQueue calls;
  net::Waker waker;  // For new calls and a stop.
  std::atomic<bool> must_stop = false;
  std::atomic<bool> accepts_loss = false;
  mutable std::mutex mutex;  // Guards the rest.
  Status status;
  std::optional<std::string> loss_refusal;  // See host::LossWatch.
};

class MemberLoop {
 public:
  enum class Sequel : std::uint8_t { stop, start_again, begin_anew };

  // `settings` and `shared` outlive the loop.
  MemberLoop(const Settings& settings, Factory make, OpenedMember opened, Shared& shared);
  MemberLoop(const MemberLoop&) = delete;
  MemberLoop& operator=(const MemberLoop&) = delete;

  // Returns when the member has to stop or restart. Every call that the node had taken has ended by then.
  Result<Sequel> run();

 private:
  void turn();
  void wait();
  void pump();
  void apply();
  void step_snapshot();
  void publish();
  void publish_refusal();
  void tick();
  [[nodiscard]] std::optional<Result<Sequel>> find_end();
  [[nodiscard]] bool is_handing_over();
  Result<Sequel> heal(const node::Divergence& divergence);
  void seal();

  const Settings& settings_;
  Shared& shared_;
  net::Poller poller_;
  host::Inbox inbox_;
  ReplicatedMachine machine_;
  node::Node& node_ = machine_.node();
  host::LastWords last_words_{node_.core()};
  host::ThreadedStorage storage_;
  host::PeerService peers_;
  host::StopHandover stop_handover_{settings_.start.cluster.election_ms};
  node::Output output_;
  std::optional<node::Divergence> divergence_;
  std::optional<raft::LogId> published_members_;
  std::vector<net::Ready> ready_;
  std::vector<host::Task> tasks_;
  MonoTime now_{};
  MonoTime next_tick_{};
  MonoTime idle_from_{};
  bool has_work_ = true;
};

}  // namespace quorate::rsm
