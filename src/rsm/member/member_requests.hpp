#pragma once

// MemberRequests carries out the calls that concern this member and not the log: transfers of leadership and snapshots.

#include <optional>
#include <string>
#include <vector>

#include "host/member/member.hpp"
#include "rsm/machine/call_queue.hpp"
#include "rsm/machine/replicated_machine.hpp"

namespace quorate::rsm {

class MemberRequests {
 public:
  MemberRequests(host::Member& member, host::Snapshotter& snapshotter, ReplicatedMachine& machine)
      : member_(member), snapshotter_(snapshotter), machine_(machine) {}

  // Starts the call. Returns false, and leaves the call unchanged, if too many are open.
  bool take(Call& call);
  [[nodiscard]] bool empty() const { return open_.empty(); }
  [[nodiscard]] bool wants_snapshot() const;
  // Runs the callback of one call that has ended, and returns whether there was one.
  bool deliver_one(MonoTime now);
  // Ends all calls, because the node stops.
  void abandon(const std::string& reason);

 private:
  struct Request {
    Call call;
    Index index{};  // The index that a requested snapshot must cover.
    Term term{};    // The term in which a transfer began.
    std::optional<Result<std::string>> outcome{};
  };

  [[nodiscard]] std::optional<Result<std::string>> begin_transfer(Request& request);
  [[nodiscard]] std::optional<Result<std::string>> outcome_of(const Request& request, MonoTime now) const;

  host::Member& member_;
  host::Snapshotter& snapshotter_;
  ReplicatedMachine& machine_;
  std::vector<Request> open_;
};

}  // namespace quorate::rsm
