#pragma once

// MemberRequests carries out the calls that concern this member and not the log: transfers of leadership and snapshots.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "programs/rsm/machine/call_queue.hpp"
#include "programs/rsm/machine/replicated_machine.hpp"
#include "replicated_log/host/member/member.hpp"

namespace quorate::rsm {

class MemberRequests {
 public:
  MemberRequests(host::Member& member, host::Snapshotter& snapshotter, ReplicatedMachine& machine)
      : member_(member), snapshotter_(snapshotter), machine_(machine) {}

  // Starts the call. Returns false, and leaves the call unchanged, if too many are open.
  bool take(Call& call);
  [[nodiscard]] bool empty() const { return open_.empty(); }
  // Each call for a snapshot gets one attempt that does not wait for the backoff after a failure.
  [[nodiscard]] bool wants_snapshot();
  // Ends the calls whose outcome is known.
  void settle(MonoTime now);
  // Ends all calls, because the node stops.
  void abandon(const std::string& reason);

 private:
  struct Request {
    Call call;
    Index index{};  // The index that a requested snapshot must cover.
    Term term{};    // The term in which a transfer began.
    std::optional<Result<std::string>> outcome{};
    std::optional<std::uint64_t> failed_saves{};  // Their number before the attempt of a requested snapshot.
  };

  [[nodiscard]] std::optional<Result<std::string>> begin_transfer(Request& request);
  [[nodiscard]] std::optional<Result<std::string>> outcome_of(const Request& request, MonoTime now) const;

  host::Member& member_;
  host::Snapshotter& snapshotter_;
  ReplicatedMachine& machine_;
  std::vector<Request> open_;
};

}  // namespace quorate::rsm
