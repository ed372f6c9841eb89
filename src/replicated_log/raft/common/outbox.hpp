#pragma once

#include <vector>

#include "replicated_log/raft/common/disk_queue.hpp"
#include "replicated_log/raft/common/messages.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Collects the messages of the next output, and decides which of them must wait for the disk.
//
// A message tells its receiver something about the sender, such as its term or its vote. If the sender crashed and
// forgot that, it could contradict itself, for example by voting twice in one term. Such a message is therefore
// deferred: the host sends it only when the output's write is durable.
class Outbox {
 public:
  Outbox(State& state, DiskQueue& disk) : state_(state), disk_(disk) {}

  // Sends the message as soon as the current term is on disk. It does not wait for entries, so a leader writes
  // to its own disk while it replicates (dissertation 10.2.1).
  void send(NodeId to, Message message);
  // Sends the message when the term, the vote and all entries are on disk.
  void send_durable(NodeId to, Message message);

  [[nodiscard]] bool empty() const { return immediate_.empty() && deferred_.empty(); }
  // Moves the messages into `into`, together with the write that the deferred ones wait for.
  void take_with_write(Output& into);

 private:
  PartRef<State> state_;
  PartRef<DiskQueue> disk_;
  std::vector<Envelope> immediate_;
  std::vector<Envelope> deferred_;
};

}  // namespace quorate::raft
