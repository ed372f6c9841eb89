#pragma once

// StateDigests checks whether this server's state equals that of a majority of the voters. All servers
// compute digests at the same log indexes. The recent digests of each server are kept, so that a lagging server can be
// compared too. Servers of different releases compare digests, so the computation may change only with the feature
// level.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "replicated_log/formats/peer/peer_message.hpp"
#include "replicated_log/raft/common/quorum.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

class StateDigests {
 public:
  static constexpr std::uint64_t interval = 512;  // Entries between two digests.

  explicit StateDigests(NodeId self) : self_(self) {}

  [[nodiscard]] static bool is_due(Index index) { return raw(index) % interval == 0; }
  // Records a server's digest. It is ignored unless is_due() holds for its index.
  void note(NodeId server, const formats::StateDigest& state);

  enum class Verdict : std::uint8_t {
    open,      // Too few digests have arrived, or this server has not reached the index.
    agrees,    // This server has the majority's digest.
    diverged,  // The majority has a different digest.
    disputed,  // Every voter was heard, and there is no majority.
  };
  // Compares this server's state after entry `index` with that of the voters.
  [[nodiscard]] Verdict judge(Index index, const raft::Electorate& voters) const;

 private:
  static constexpr std::size_t remembered = 64;
  struct Server {
    NodeId id{};
    // The server's recent digests, in a ring buffer that is addressed by log index. Unused slots have index 0.
    std::array<formats::StateDigest, remembered> newest{};
  };

  [[nodiscard]] std::optional<std::uint64_t> of(NodeId server, Index index) const;

  NodeId self_;
  std::vector<Server> servers_;
};

}  // namespace quorate::node
