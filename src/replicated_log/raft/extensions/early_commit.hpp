#pragma once

#include "replicated_log/raft/common/outbox.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/doubt.hpp"
#include "replicated_log/raft/extensions/incoming_snapshot.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// Lets a follower commit its own clients' writes before the leader does.
//
// In basic Raft, the acknowledgements go to the leader, and the commit index travels from there to the follower. But an
// entry is committed once a quorum has it on disk in its term, whoever counts. So the leader "announces" its own flush
// to the follower. If the two are no quorum, it also "marks" the entry, and the other voters then acknowledge it to
// that follower too. docs/internals/spec/quorums.md has the argument.
class EarlyCommit {
 public:
  EarlyCommit(State& state, Outbox& outbox, Doubt& doubt, IncomingSnapshot& incoming)
      : state_(state), outbox_(outbox), doubt_(doubt), incoming_(incoming) {}

  // ---- On the leader.

  // Clients of `peer` are waiting for the entries that have been proposed so far.
  void await_commit(NodeId peer);
  // Announces the leader's durable index to the followers that are waiting, if that is safe.
  void announce_flush();

  // ---- On a follower.

  void on_mark(NodeId from, const CommitMark& mark);
  // Passes this follower's newest acknowledgement on to the followers that wait for it.
  void acknowledge_marked();
  // Takes the leader's announcement or a voter's acknowledgement. Returns false if it does not count.
  bool note_flush(NodeId from, const VoterFlushed& flushed);
  // The process of `peer` has ended, and the next one may find its last write damaged.
  void forget_flush(NodeId peer);
  // Returns an index above the commit index that this follower may commit, or 0 if there is none.
  [[nodiscard]] Index committable() const;

 private:
  [[nodiscard]] bool may_announce_to(NodeId peer) const;
  [[nodiscard]] bool is_sound() const;
  [[nodiscard]] FlushExchange& exchange_with(NodeId peer);

  PartRef<State> state_;
  PartRef<Outbox> outbox_;
  PartRef<Doubt> doubt_;
  PartRef<IncomingSnapshot> incoming_;
};

}  // namespace quorate::raft
