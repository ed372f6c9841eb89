#pragma once

// The reference model of the replies to ClickHouse Keeper's extensions (spec/keeper-extensions.md). It works from the
// chronicle's past states, and shares no encoder of these replies with the server.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "base/ids.hpp"
#include "sim/zookeeper/chronicle.hpp"
#include "tree/common/types.hpp"
#include "wire/zookeeper/jute.hpp"
#include "wire/zookeeper/opcodes.hpp"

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

// The status that `read` must have in the state at `zxid`. Users may read every znode, so it is never NoAuth.
[[nodiscard]] tree::Status expected_status(const Chronicle& chronicle, const KeeperRead& read, Zxid zxid);

// Returns whether `status` and the body in `reader` are the correct reply to `read` at `zxid`. Consumes the body.
[[nodiscard]] bool is_right_answer(const Chronicle& chronicle, const KeeperRead& read, Zxid zxid, tree::Status status,
                                   wire::Reader& reader);

// Like is_right_answer(), for the body of a multiRead reply in Keeper's format.
[[nodiscard]] bool are_right_answers(const Chronicle& chronicle, std::span<const KeeperRead> reads, Zxid zxid,
                                     wire::Reader& reader);

// The body of the reply to a successful write with one of Keeper's opcodes, or to a multi that may contain them.
[[nodiscard]] std::string expected_write_body(const Written& written);

// Returns whether the content of /keeper/feature_flags offers the operations that need a feature level. Returns nothing
// if it offers only some of them.
[[nodiscard]] std::optional<bool> offers_writes(ByteView flags);

void write_keeper_stat(wire::Writer& writer, const tree::Stat& stat);

}  // namespace quorate::sim
