#pragma once

// The messages and the durable state of Multi-Paxos.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "simulation/lab/consensus/ledger.hpp"

namespace quorate::lab::multi_paxos {

using paxos::Ballot;
using Instance = std::uint64_t;  // Counted from 1.
using Values = std::vector<std::string>;

inline constexpr std::string_view no_op = "no-op";

// An acceptor's acceptance of a value.
struct Vote {
  Instance instance = 0;
  Ballot ballot;
  std::string value;
};

struct Disk {
  Ballot promised;          // One promise covers all instances.
  std::vector<Vote> votes;  // In the order in which they were written. Those that the checkpoint covers are never read.
  Values checkpoint;        // The state machine, which is the list of the values that it has applied.
};

// Returns the last applied value that is not a no-op, or an empty text if there is none.
inline std::string last_write(const Values& applied) {
  const auto last = std::find_if(applied.rbegin(), applied.rend(), [](const std::string& one) { return one != no_op; });
  return last == applied.rend() ? "" : *last;
}

// Sizes are estimated as for Raft: 32 bytes per message, plus 16 bytes and the value for each entry.
inline std::size_t size_of(const Values& values) {
  std::size_t size = 32;
  for (const std::string& value : values) {
    size += 16 + value.size();
  }
  return size;
}

// Phase 1a, for all instances from `from` on.
struct Prepare {
  static constexpr std::string_view type = "prepare";
  Ballot ballot;
  Instance from = 0;

  void describe(Fields& fields) const { fields.add("ballot", ballot_text(ballot)).add("from", from); }
  static std::size_t bytes() { return 32; }
};

// Phase 1b (L-202).
struct Promise {
  static constexpr std::string_view type = "promise";
  Ballot ballot;
  std::vector<Vote> votes;
  Values checkpoint;  // Only if the acceptor has discarded votes that the proposer asked for.

  void describe(Fields& fields) const {
    Values reported;
    reported.reserve(votes.size());
    for (const Vote& vote : votes) {
      reported.push_back(fmt::format("{}:{}:{}", vote.instance, ballot_text(vote.ballot), vote.value));
    }
    fields.add("ballot", ballot_text(ballot)).add("votes", reported).add("checkpoint", checkpoint.size());
  }
  [[nodiscard]] std::size_t bytes() const {
    std::size_t size = size_of(checkpoint);
    for (const Vote& vote : votes) {
      size += 16 + vote.value.size();
    }
    return size;
  }
};

// Phase 2a.
struct Accept {
  static constexpr std::string_view type = "accept";
  Vote vote;
  Instance chosen = 0;  // All instances up to this one are chosen.

  void describe(Fields& fields) const {
    fields.add("ballot", ballot_text(vote.ballot)).add("instance", vote.instance);
    fields.add("value", vote.value).add("chosen", chosen);
  }
  [[nodiscard]] std::size_t bytes() const { return 48 + vote.value.size(); }
};

// Phase 2b.
struct Accepted {
  static constexpr std::string_view type = "accepted";
  Ballot ballot;
  Instance instance = 0;

  void describe(Fields& fields) const { fields.add("ballot", ballot_text(ballot)).add("instance", instance); }
  static std::size_t bytes() { return 32; }
};

struct Refusal {
  static constexpr std::string_view type = "refusal";
  Ballot promised;

  void describe(Fields& fields) const { fields.add("promised", ballot_text(promised)); }
  static std::size_t bytes() { return 32; }
};

struct Heartbeat {
  static constexpr std::string_view type = "heartbeat";
  Ballot ballot;
  Instance chosen = 0;

  void describe(Fields& fields) const { fields.add("ballot", ballot_text(ballot)).add("chosen", chosen); }
  static std::size_t bytes() { return 32; }
};

// The leader ignores this reply. Only a leader with leases, or one that steps down without a majority, would need it.
struct HeartbeatReply {
  static constexpr std::string_view type = "heartbeat-reply";

  void describe(Fields& /*fields*/) const {}
  static std::size_t bytes() { return 32; }
};

// Announces chosen instances at once, instead of with the next accept or heartbeat.
struct Commit {
  static constexpr std::string_view type = "commit";
  Ballot ballot;
  Instance chosen = 0;

  void describe(Fields& fields) const { fields.add("ballot", ballot_text(ballot)).add("chosen", chosen); }
  static std::size_t bytes() { return 32; }
};

// A lagging learner asks for the chosen values from `from` on (L-207).
struct Question {
  static constexpr std::string_view type = "question";
  Instance from = 0;

  void describe(Fields& fields) const { fields.add("from", from); }
  static std::size_t bytes() { return 32; }
};

// The answer to a Question. It carries a batch of values, or a checkpoint with all values from instance 1 on.
struct Chosen {
  static constexpr std::string_view type = "chosen";
  Instance from = 0;
  Values values;
  bool is_checkpoint = false;
  bool has_more = false;

  void describe(Fields& fields) const {
    fields.add("from", from).add("count", values.size()).add("checkpoint", is_checkpoint);
  }
  [[nodiscard]] std::size_t bytes() const { return size_of(values); }
};

using Message =
    std::variant<Prepare, Promise, Accept, Accepted, Refusal, Heartbeat, Question, Chosen, HeartbeatReply, Commit>;

}  // namespace quorate::lab::multi_paxos
