#pragma once

// Measures over many seeds how many protocol periods one write needs to reach every member (L-407).

#include <cstdint>
#include <map>
#include <string>

#include "simulation/lab/framework/protocol.hpp"

namespace quorate::lab {

Protocol gossip_protocol();

namespace gossip {

inline constexpr Id members_max = 512;
inline constexpr unsigned bounded_loss_percent_max = 10;

struct SpreadOptions {
  Id members = 64;
  unsigned loss_percent = 0;
  std::uint64_t first_seed = 1;
  std::uint64_t last_seed = 100;
};

struct Spread {
  std::map<unsigned, std::uint64_t> runs;  // Maps a number of periods, rounded up, to how many runs took that long.
  double mean_rounds = 0;
  double messages_per_period = 0;  // The mean for one member.

  [[nodiscard]] unsigned percentile(unsigned percent) const;
};

// Errors: invalid options, a violated invariant, or a write that has not spread after 1,000 periods.
[[nodiscard]] Result<Spread> measure_spread(const SpreadOptions& options);
// Returns the promised bound on the 99th percentile, in periods. It holds for a loss up to bounded_loss_percent_max.
[[nodiscard]] double spread_bound(Id members, unsigned loss_percent);
// A histogram, one line for each number of periods.
[[nodiscard]] std::string draw(const Spread& spread);

}  // namespace gossip
}  // namespace quorate::lab
