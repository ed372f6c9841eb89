#pragma once

// Checks a server's replies to ClickHouse Keeper's protocol extensions (spec/keeper-extensions.md). The expected
// replies are computed from Chronicle, the reference model that keeps the tree's state at every zxid. The server's
// encoders are not reused, so that a bug in them shows up as a mismatch.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "simulation/sim/zookeeper/chronicle.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::sim {

inline constexpr std::string_view keeper_flags_path = "/keeper/feature_flags";

// A single read, or an element of a multiRead. Each opcode uses only the fields that its request has.
struct KeeperRead {
  enum class Filter : std::uint8_t { all, persistent, ephemeral };

  wire::Opcode opcode{};
  std::string path = {};
  bool watches = false;
  Filter filter = Filter::all;
  bool with_stats = false;
  bool with_data = false;
  std::int32_t limit = 0;
  std::int32_t version = -1;
  tree::Stat stat = {};

  [[nodiscard]] bool lists_children() const;
};

// Returns the status that `read` must get at `zxid`. It is never NoAuth, because the clients may read every znode.
[[nodiscard]] tree::Status expected_status(const Chronicle& chronicle, const KeeperRead& read, Zxid zxid);

// Returns whether `status` and the body in `reader` are the correct reply to `read` at `zxid`. Consumes the body.
[[nodiscard]] bool is_right_answer(const Chronicle& chronicle, const KeeperRead& read, Zxid zxid, tree::Status status,
                                   wire::Reader& reader);

// Like is_right_answer(), for the body of a multiRead reply in Keeper's format.
[[nodiscard]] bool are_right_answers(const Chronicle& chronicle, std::span<const KeeperRead> reads, Zxid zxid,
                                     wire::Reader& reader);

// Returns the expected reply body for a successful write with a Keeper opcode, or for a multi that may contain such
// writes.
[[nodiscard]] std::string expected_write_body(const Written& written);

// `flags` is the data of /keeper/feature_flags, in which a server advertises its extensions. Returns whether the
// opcodes 501 to 505 are all advertised.
[[nodiscard]] bool offers_writes(ByteView flags);

void write_keeper_stat(wire::Writer& writer, const tree::Stat& stat);

}  // namespace quorate::sim
