#include "simulation/sim/checkers/shortcut_checker.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <variant>

#include "simulation/sim/checkers/judges.hpp"

namespace quorate::sim {
namespace {

std::string describe_early_end(NodeId voter, Index end, Index acknowledged) {
  return fmt::format("a doubt of server {} would end at {}, and it has acknowledged {} to a follower", raw(voter),
                     raw(end), raw(acknowledged));
}

}  // namespace

void ShortcutChecker::sent(NodeId from, NodeId to, const raft::Message& message, Index durable) {
  if (const auto* flushed = std::get_if<raft::VoterFlushed>(&message)) {
    Index& highest = voters_[{from, flushed->term}].highest;
    highest = std::max(highest, flushed->index);
    if (judges_.checks("I-106", unless("later-term", flushed->term < judges_.durable_term(from))) &&
        flushed->index > durable) {
      judges_.violate("I-106", fmt::format("server {} acknowledges to a follower what is not durable", raw(from)));
    }
  } else if (const auto* request = std::get_if<raft::ReadRequest>(&message)) {
    Acknowledged& known = voters_[{from, request->term}];
    known.request = request->attempt;
    known.before_request = known.highest;
  } else if (const auto* reply = std::get_if<raft::ReadReply>(&message); reply != nullptr && !reply->is_refused) {
    const Acknowledged& known = voters_[{to, reply->term}];
    if (known.request == reply->attempt && judges_.checks("R-123", judges_.unless_rolled_back()) &&
        reply->index < known.before_request) {
      judges_.violate("R-123", describe_early_end(to, reply->index, known.before_request));
    }
  }
}

void ShortcutChecker::turned(const raft::Core& core) {
  // Any voter may restart in doubt at any moment, so the leader's answer must be right even while nobody asks.
  const std::optional<Index> doubt_point = core.reads().doubt_point();
  for (const raft::Progress& peer : core.peers()) {
    const auto known = voters_.find({peer.id(), core.term()});
    if (doubt_point && known != voters_.end() && judges_.checks("R-123", judges_.unless_rolled_back()) &&
        *doubt_point < known->second.highest) {
      judges_.violate("R-123", describe_early_end(peer.id(), *doubt_point, known->second.highest));
    }
  }
  const auto* follower = std::get_if<raft::Follower>(&core.role_state());
  if (follower == nullptr) {
    return;
  }
  for (const raft::FlushExchange& exchange : follower->exchanges) {
    if (exchange.flushed > core.commit_index() && judges_.checks("I-111") &&
        exchange.flushed > voters_[{exchange.peer, core.term()}].highest) {
      judges_.violate("I-111",
                      fmt::format("server {} counts on entry {} of server {}, which has not acknowledged it in term {}",
                                  raw(core.self()), raw(exchange.flushed), raw(exchange.peer), raw(core.term())));
    }
  }
}

}  // namespace quorate::sim
