#pragma once

// Counts votes and acknowledgements. A quorum is a majority of the voters, unless they have groups and weights (see
// QuorumSystem). In a joint configuration, it is a quorum of the old voters together with a quorum of the new ones
// (dissertation 4.3).

#include <algorithm>
#include <array>
#include <bitset>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "replicated_log/raft/common/configuration.hpp"
#include "support/base/ensure.hpp"
#include "support/base/ids.hpp"

namespace quorate::raft {

// The maximum number of voters. In a joint configuration it applies to the old and the new voters separately.
inline constexpr std::size_t voters_max = 7;

// One set of voters, with a table of its quorums. A subset is a number whose bit n stands for the n-th voter.
class VoterSet {
 public:
  VoterSet() = default;
  VoterSet(std::span<const NodeId> voters, const QuorumGroups& groups);

  [[nodiscard]] bool contains(NodeId id) const { return bit_of(id) != 0; }
  [[nodiscard]] bool has_weight(NodeId id) const { return (bit_of(id) & weighted_) != 0; }
  [[nodiscard]] std::span<const NodeId> ids() const { return {ids_.data(), count_}; }
  [[nodiscard]] std::size_t size() const { return count_; }
  // Returns the subset that has only this server, or 0 if it is not a voter.
  [[nodiscard]] unsigned bit_of(NodeId id) const;
  [[nodiscard]] bool is_quorum(unsigned subset) const { return quorums_[subset]; }
  [[nodiscard]] bool are_quorum(NodeId one, NodeId other) const { return is_quorum(bit_of(one) | bit_of(other)); }

  // Returns the largest value that a quorum has reached. `reached` returns the value of one voter.
  template <class Value, class Reached>
  [[nodiscard]] Value quorum_value(const Reached& reached) const {
    ensure(count_ > 0, "the set has at least one voter");
    std::array<Value, voters_max> values{};
    std::ranges::transform(ids(), values.begin(), reached);
    Value largest{};
    for (const Value value : std::span(values).first(count_)) {
      unsigned subset = 0;
      for (std::size_t at = 0; at < count_; ++at) {
        subset |= values[at] >= value ? 1U << at : 0U;
      }
      largest = is_quorum(subset) ? std::max(largest, value) : largest;
    }
    return largest;
  }

  friend bool operator==(const VoterSet&, const VoterSet&) = default;

 private:
  std::array<NodeId, voters_max> ids_{};
  std::size_t count_ = 0;
  unsigned weighted_ = 0;
  std::bitset<1U << voters_max> quorums_;
};

enum class Verdict : std::uint8_t { pending, won, lost };

// The voters of a configuration. The "incoming" set has the new voters, and the "outgoing" set has the old ones.
class Electorate {
 public:
  Electorate() = default;
  explicit Electorate(const Configuration& configuration);

  [[nodiscard]] bool contains(NodeId id) const { return incoming_.contains(id) || outgoing_.contains(id); }
  [[nodiscard]] const VoterSet& incoming() const { return incoming_; }
  [[nodiscard]] const VoterSet& outgoing() const { return outgoing_; }  // Empty unless the configuration is joint.
  // Returns whether the server is the only voter. One that is a quorum by its weight still has rivals.
  [[nodiscard]] bool is_alone(NodeId id) const;
  // A voter without weight never leads, as in ZooKeeper.
  [[nodiscard]] bool may_lead(NodeId id) const { return incoming_.has_weight(id) || outgoing_.has_weight(id); }

  // Returns the largest value that a quorum has reached. `reached` returns the value of one voter.
  template <class Value, class Reached>
  [[nodiscard]] Value quorum_value(const Reached& reached) const {
    const Value incoming = incoming_.quorum_value<Value>(reached);
    return outgoing_.size() == 0 ? incoming : std::min(incoming, outgoing_.quorum_value<Value>(reached));
  }
  // Returns whether the voters for which `holds` is true are a quorum.
  [[nodiscard]] bool has_quorum(const std::function<bool(NodeId)>& holds) const;
  // Counts an election. `vote` returns nothing for a voter that has not answered.
  [[nodiscard]] Verdict verdict(const std::function<std::optional<bool>(NodeId)>& vote) const;

 private:
  VoterSet incoming_;
  VoterSet outgoing_;
};

}  // namespace quorate::raft
