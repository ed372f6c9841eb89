#pragma once

// Decodes a znode's Stat (protocol 4), which occurs in replies and in ClickHouse Keeper's CheckStat request.

#include "tree/types.hpp"
#include "wire/jute.hpp"

namespace quorate::wire {

// If the input is too short, `reader` fails and the missing fields are 0.
[[nodiscard]] inline tree::Stat read_stat(Reader& reader) {
  // The initializers of a braced list are evaluated in order.
  return {.czxid = Zxid{reader.read_long()},
          .mzxid = Zxid{reader.read_long()},
          .ctime = WallTime{reader.read_long()},
          .mtime = WallTime{reader.read_long()},
          .version = reader.read_int(),
          .cversion = reader.read_int(),
          .aversion = reader.read_int(),
          .ephemeral_owner = reader.read_long(),
          .data_length = reader.read_int(),
          .num_children = reader.read_int(),
          .pzxid = Zxid{reader.read_long()}};
}

}  // namespace quorate::wire
