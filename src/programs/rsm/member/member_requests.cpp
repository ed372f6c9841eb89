#include "programs/rsm/member/member_requests.hpp"

#include <fmt/format.h>
#include <utility>

namespace quorate::rsm {

bool MemberRequests::take(Call& call) {
  constexpr std::size_t requests_max = 64;
  if (open_.size() == requests_max || !machine_.calls().has_room()) {
    return false;
  }
  const node::Node& node = machine_.node();
  Request& request =
      open_.emplace_back(Request{.call = std::move(call), .index = node.applied(), .term = node.core().term()});
  if (request.call.kind == Call::Kind::transfer) {
    request.outcome = begin_transfer(request);
  }
  return true;
}

std::optional<Result<std::string>> MemberRequests::begin_transfer(Request& request) {
  const raft::Core& core = machine_.node().core();
  NodeId& target = request.call.target;
  if (target != NodeId{} && core.leader() == target) {
    return std::string();
  }
  if (core.leader() != core.self()) {
    return error(Code::refused, core.leader() == NodeId{}
                                    ? std::string("this member knows no leader")
                                    : fmt::format("this member does not lead; member {} does", raw(core.leader())));
  }
  if (core.transfer()) {
    return error(Code::refused, "another transfer of the leadership is under way");
  }
  target = target != NodeId{} ? target : member_.successor();
  if (target == NodeId{}) {
    return error(Code::refused, "no other member is connected and up to date");
  }
  if (raft::find_member(core.configuration(), target) == nullptr) {
    return error(Code::refused, fmt::format("the group has no member {}", raw(target)));
  }
  if (!member_.hand_over(target, host::HandoverCause::requested)) {
    return error(Code::refused,
                 fmt::format("member {} does not answer or has no vote yet, or the members are changing", raw(target)));
  }
  return std::nullopt;
}

std::optional<Result<std::string>> MemberRequests::outcome_of(const Request& request, MonoTime now) const {
  const bool is_late = now >= request.call.deadline;
  if (request.call.kind == Call::Kind::snapshot) {
    if (snapshotter_.newest() >= request.index) {
      return std::string();
    }
    const bool has_failed = request.failed_saves && machine_.failed_saves() > *request.failed_saves;
    if (snapshotter_.setback() && (has_failed || (is_late && !snapshotter_.is_running()))) {
      return error(Code::refused, "the snapshot failed, and will be tried again: " + snapshotter_.setback()->message);
    }
    return is_late
               ? std::optional<Result<std::string>>(error(Code::refused, "the snapshot was not on disk at the timeout"))
               : std::nullopt;
  }
  const raft::Core& core = machine_.node().core();
  const NodeId target = request.call.target;
  if (core.leader() == target) {
    return std::string();
  }
  if (core.leader() != NodeId{} && (core.term() != request.term || !core.transfer())) {
    return error(Code::refused,
                 fmt::format("member {} did not take over; member {} leads", raw(target), raw(core.leader())));
  }
  if (is_late) {
    return error(Code::unknown, fmt::format("member {} had not taken over at the timeout", raw(target)));
  }
  return std::nullopt;
}

bool MemberRequests::wants_snapshot() {
  bool is_wanted = false;
  for (Request& request : open_) {
    if (request.call.kind == Call::Kind::snapshot && snapshotter_.newest() < request.index) {
      is_wanted = true;
      if (!request.failed_saves && !snapshotter_.is_running()) {
        request.failed_saves = machine_.failed_saves();
        snapshotter_.retry_now();
      }
    }
  }
  return is_wanted;
}

void MemberRequests::settle(MonoTime now) {
  for (auto request = open_.begin(); request != open_.end();) {
    if (auto outcome = request->outcome ? request->outcome : outcome_of(*request, now)) {
      machine_.calls().end_untaken(std::move(request->call), std::move(*outcome));
      request = open_.erase(request);
    } else {
      ++request;
    }
  }
}

void MemberRequests::abandon(const std::string& reason) {
  for (Request& request : std::exchange(open_, {})) {
    const Code code = request.call.kind == Call::Kind::transfer ? Code::unknown : Code::refused;
    machine_.calls().end_untaken(std::move(request.call), request.outcome.value_or(error(code, reason)));
  }
}

}  // namespace quorate::rsm
