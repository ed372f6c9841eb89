#pragma once

#include "base/ids.hpp"
#include "raft/common/outbox.hpp"
#include "raft/common/part_ref.hpp"
#include "raft/common/state.hpp"
#include "raft/extensions/doubt.hpp"
#include "raft/extensions/incoming_snapshot.hpp"

namespace quorate::raft {

// Lets a follower in a cluster of three voters commit before the leader does.
//
// In basic Raft, a follower acknowledges an entry, and then waits a round trip for the leader's commit index. Among
// three voters, the leader and that follower are already a majority. So the leader announces when an entry is on its
// own disk, and a follower that also has it on disk knows that it is committed. The leader announces only to followers
// whose clients are waiting.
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

  // Returns false if the announcement is not from the current leader.
  bool note_flush(NodeId from, const LeaderFlushed& flushed);
  // Returns an index above the commit index that this follower may commit, or 0 if there is none.
  [[nodiscard]] Index committable() const;

 private:
  [[nodiscard]] bool may_announce() const;

  PartRef<State> state_;
  PartRef<Outbox> outbox_;
  PartRef<Doubt> doubt_;
  PartRef<IncomingSnapshot> incoming_;
};

}  // namespace quorate::raft
