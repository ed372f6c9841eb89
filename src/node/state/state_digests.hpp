#pragma once

// Whether this server's state is that of the others: digests at the same indexes, one every few entries,
// and what a majority of the voters says. Remembers the newest of each server, so that one who lags is compared too.
// What a digest is made of changes with the feature level only: servers of two versions compare theirs.

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/ids.hpp"
#include "formats/peer/peer_message.hpp"
#include "raft/common/quorum.hpp"

namespace quorate::node {

class StateDigests {
 public:
  static constexpr std::uint64_t interval = 512;  // Entries between two digests.

  explicit StateDigests(NodeId self) : self_(self) {}

  [[nodiscard]] static bool is_due(Index index) { return raw(index) % interval == 0; }
  // A server's digest; what is not due at its index is ignored.
  void note(NodeId server, const formats::StateDigest& state);

  enum class Verdict : std::uint8_t {
    open,      // Too few were heard, or this server is not there yet.
    agrees,    // This server is with the majority.
    diverged,  // It is not.
    disputed,  // Every voter was heard, and there is no majority.
  };
  // About the state behind `index`, among these voters.
  [[nodiscard]] Verdict judge(Index index, const raft::Electorate& voters) const;

 private:
  static constexpr std::size_t remembered = 64;
  struct Server {
    NodeId id{};
    std::array<formats::StateDigest, remembered> newest{};  // By index; index 0: none.
  };

  [[nodiscard]] std::optional<std::uint64_t> of(NodeId server, Index index) const;

  NodeId self_;
  std::vector<Server> servers_;
};

}  // namespace quorate::node
