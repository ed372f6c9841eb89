#pragma once

// Quorum arithmetic. A quorum is a majority of the voters. In a joint configuration, it is a majority of the old voters
// together with a majority of the new ones (dissertation 4.3).

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>

#include "base/ensure.hpp"
#include "base/ids.hpp"
#include "raft/common/configuration.hpp"

namespace quorate::raft {

// The maximum number of voters. In a joint configuration it applies to the old and the new voters separately.
inline constexpr std::size_t voters_max = 7;

class VoterSet {
 public:
  void add(NodeId id);
  [[nodiscard]] bool contains(NodeId id) const;
  [[nodiscard]] std::span<const NodeId> ids() const { return {ids_.data(), count_}; }
  [[nodiscard]] std::size_t size() const { return count_; }
  [[nodiscard]] std::size_t majority() const { return count_ / 2 + 1; }

  friend bool operator==(const VoterSet&, const VoterSet&) = default;

 private:
  std::array<NodeId, voters_max> ids_{};
  std::size_t count_ = 0;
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
  [[nodiscard]] bool is_alone(NodeId id) const;

  // Returns the largest value that a quorum has reached. `reached` returns the value of one voter.
  template <class Value, class Reached>
  [[nodiscard]] Value quorum_value(const Reached& reached) const {
    const Value incoming = majority_value<Value>(incoming_, reached);
    return outgoing_.size() == 0 ? incoming : std::min(incoming, majority_value<Value>(outgoing_, reached));
  }
  // Returns whether the voters for which `holds` is true are a quorum.
  [[nodiscard]] bool has_quorum(const std::function<bool(NodeId)>& holds) const;
  // Counts an election. `vote` returns nothing for a voter that has not answered.
  [[nodiscard]] Verdict verdict(const std::function<std::optional<bool>(NodeId)>& vote) const;

 private:
  template <class Value, class Reached>
  static Value majority_value(const VoterSet& set, const Reached& reached) {
    ensure(set.size() > 0, "the set has at least one voter");
    std::array<Value, voters_max> values{};  // An insertion sort keeps them in descending order.
    std::size_t count = 0;
    for (const NodeId id : set.ids()) {
      const Value value = reached(id);
      std::size_t place = count++;
      for (; place > 0 && values[place - 1] < value; --place) {
        values[place] = values[place - 1];
      }
      values[place] = value;
    }
    return values[set.majority() - 1];
  }

  VoterSet incoming_;
  VoterSet outgoing_;
};

}  // namespace quorate::raft
