#include "simulation/lab/raft/refusals.hpp"

#include <variant>

namespace quorate::lab::raft_lab {
namespace {

std::string reason_to_refuse_vote(const raft::Core& core, Id from, const raft::VoteRequest& request) {
  if (request.term < core.term() || (request.is_pre && request.term == core.term())) {
    return fmt::format("it is already in term {}", raw(core.term()));
  }
  if (const auto vote = raw(core.hard_state().vote); request.term == core.term() && vote != 0 && vote != from) {
    return core.hard_state().vote == core.self() ? "it has voted for itself"
                                                 : fmt::format("it has voted for {}", server_name(vote));
  }
  const raft::LogId own = core.log().last();
  if (request.last.term < own.term) {
    return fmt::format("its log ends in term {}, the candidate's in term {}", raw(own.term), raw(request.last.term));
  }
  if (request.last < own) {
    return fmt::format("its log has {} entries, the candidate's only {}", raw(own.index), raw(request.last.index));
  }
  return {};
}

std::string reason_to_refuse_append(const raft::Core& core, const raft::AppendRequest& request) {
  if (request.term < core.term()) {
    return fmt::format("it is already in term {}", raw(core.term()));
  }
  const raft::LogId before = request.previous;
  if (before.index > core.log().last().index) {
    return fmt::format("it has no entry at index {}", raw(before.index));
  }
  if (const Term own = core.log().term_at(before.index).value_or(before.term); own != before.term) {
    return fmt::format("its entry at index {} is of term {}, not {}", raw(before.index), raw(own), raw(before.term));
  }
  return {};
}

}  // namespace

std::string reason_to_refuse(const raft::Core& core, Id from, const raft::Message& message) {
  if (const auto* request = std::get_if<raft::VoteRequest>(&message)) {
    return reason_to_refuse_vote(core, from, *request);
  }
  const auto* append = std::get_if<raft::AppendRequest>(&message);
  return append == nullptr ? "" : reason_to_refuse_append(core, *append);
}

bool is_refusal(const raft::Message& message) {
  const auto* vote = std::get_if<raft::VoteReply>(&message);
  const auto* append = std::get_if<raft::AppendReply>(&message);
  return (vote != nullptr && !vote->is_granted) || (append != nullptr && !append->is_accepted);
}

}  // namespace quorate::lab::raft_lab
