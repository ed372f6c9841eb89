#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "replicated_log/formats/peer/standing.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "replicated_log/raft/core.hpp"

namespace quorate::node {

// FirstElection decides when a server that has just started campaigns before its election timeout.
//
// That timeout gives a leader time to show itself, and the other servers time to object to this one's data. Once all of
// them have answered and none leads, waiting has no purpose. All servers order themselves by the same answers, so one
// goes first and the votes are not split. Safety does not depend on any of this: the campaign begins with a pre-vote,
// and the voters apply their usual rules.
class FirstElection {
 public:
  // Returns a member's latest answer, or null.
  using AnswerOf = std::function<const formats::Standing*(NodeId)>;

  explicit FirstElection(const raft::Core& core) : core_(core), first_term_(core.term()) {}

  // Returns whether Core::campaign_early() is due. `listed` holds the server lines of this server's files.
  [[nodiscard]] bool is_due(MonoTime now, const AnswerOf& answer_of, std::span<const formats::ServerLine> listed);
  // Another server has asked for a vote or a pre-vote.
  void note_rival(const raft::VoteRequest& request);
  // Returns when is_due() may change its answer although no message has arrived.
  [[nodiscard]] std::optional<MonoTime> deadline() const { return deadline_; }
  // Whether this server has had a leader, or has seen an election, since it started.
  [[nodiscard]] bool is_over() const { return is_over_; }

 private:
  [[nodiscard]] bool is_ready(MonoTime now, const AnswerOf& answer_of,
                              std::span<const formats::ServerLine> listed) const;
  [[nodiscard]] std::int64_t count_ahead(const AnswerOf& answer_of) const;

  const raft::Core& core_;
  const Term first_term_;
  std::optional<MonoTime> started_;
  std::optional<MonoTime> ready_since_;
  MonoTime next_attempt_{};
  std::optional<MonoTime> deadline_;
  bool has_rival_ = false;
  bool is_over_ = false;
};

}  // namespace quorate::node
