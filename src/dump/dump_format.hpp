#pragma once

// The JSON document that `quorate dump` writes and `quorate load` reads (docs/znode-commands.md).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <quorate/error.hpp>
#include <quorate/types.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace quorate::dump {

// What `dump --keep-stats` adds to each znode.
struct DumpedStat {
  std::int32_t version = 0;
  std::int64_t czxid = 0;
  std::int64_t ctime = 0;
  std::int64_t mtime = 0;

  friend bool operator==(const DumpedStat&, const DumpedStat&) = default;
};

struct DumpedZnode {
  std::string path{};  // Relative to the root of the dump, which is "/".
  std::string data{};
  bool is_null = false;
  zk::Acl acl{};  // Empty: the dump has none.
  bool is_ephemeral = false;
  bool is_container = false;
  std::int64_t ttl_ms = 0;
  // At least the number of its next sequential child, which has 64 bits on ClickHouse Keeper. 0: the dump has none.
  std::int64_t counter = 0;
  std::optional<DumpedStat> stat{};

  friend bool operator==(const DumpedZnode&, const DumpedZnode&) = default;
};

// A dump is the header, the records with commas between them, and the trailer.
inline constexpr std::string_view dump_header = R"({"format":"quorate-dump","version":1,"znodes":[)";
inline constexpr std::string_view dump_trailer = "]}";
[[nodiscard]] std::string dump_record(const DumpedZnode& znode);

// Returns the next piece of a text, or an empty one at its end.
using TextSource = std::function<Result<std::string>()>;

// Stops at the first thing that is wrong, and holds no more of the text than one record. The result starts with the
// root, and every other znode comes after its parent. Errors: bad_arguments, and system_error if `source` cannot read.
// A record may have 8 MiB of text, or more if the server's `request_bytes_max` is above its default.
[[nodiscard]] zk::Result<std::vector<DumpedZnode>> parse_dump(const TextSource& source,
                                                              std::size_t request_bytes_max = 0);

// Raises the counters to what the children show. A counter has counted every child in the dump, the ephemeral ones too.
// Earlier releases wrote no counters, but the names of sequential children still show how far one had come.
void derive_counters(std::vector<DumpedZnode>& dumped);

// What to do about a counter that is only an upper bound, and too high.
inline constexpr std::string_view exact_counter_advice =
    "`quorate create -s -e ZNODE/probe-` on the source prints the exact number; put it into the dump as that znode's "
    "counter";

}  // namespace quorate::dump
