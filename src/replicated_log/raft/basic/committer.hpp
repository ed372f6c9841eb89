#pragma once

#include <span>

#include "replicated_log/raft/basic/append_sender.hpp"
#include "replicated_log/raft/basic/apply_queue.hpp"
#include "replicated_log/raft/basic/role_changes.hpp"
#include "replicated_log/raft/common/part_ref.hpp"
#include "replicated_log/raft/common/state.hpp"
#include "replicated_log/raft/extensions/leadership_transfer.hpp"
#include "replicated_log/raft/extensions/member_changes.hpp"
#include "replicated_log/raft/extensions/proposal_limit.hpp"
#include "replicated_log/raft/extensions/read_index.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::raft {

// Takes a command from its proposal to its commit, on the leader (Raft paper 5.3 and 5.4.2).
//
// propose() appends the command to the leader's log. The next output writes it to the leader's disk, and AppendSender
// sends it to the followers at the same time. Whenever a disk has confirmed more, advance() applies the commit rule.
// ApplyQueue then hands the committed entries to the state machine.
class Committer {
 public:
  Committer(State& state, RoleChanges& roles, AppendSender& sender, ApplyQueue& apply_queue, ProposalLimit& limit,
            ReadIndex& reads, LeadershipTransfer& transfer, MemberChanges& members)
      : state_(state),
        roles_(roles),
        sender_(sender),
        apply_queue_(apply_queue),
        limit_(limit),
        reads_(reads),
        transfer_(transfer),
        members_(members) {}

  // See Core::propose() and Core::room().
  [[nodiscard]] Result<Index> propose(std::span<const Blob> commands, WallTime time);
  [[nodiscard]] ProposalRoom room() const;

  Result<void> on_append_reply(NodeId from, const AppendReply& reply);
  // Commits what a quorum has on disk. If that completes this leader's own removal, it steps down.
  void advance();

 private:
  [[nodiscard]] Index index_of_quorum() const;
  void continue_member_change();

  PartRef<State> state_;
  PartRef<RoleChanges> roles_;
  PartRef<AppendSender> sender_;
  PartRef<ApplyQueue> apply_queue_;
  PartRef<ProposalLimit> limit_;
  PartRef<ReadIndex> reads_;
  PartRef<LeadershipTransfer> transfer_;
  PartRef<MemberChanges> members_;
};

}  // namespace quorate::raft
