#pragma once

// Converts a dump into the znode images that an import writes.

#include <cstddef>
#include <string>

#include "zookeeper/dump/dump_format.hpp"
#include "zookeeper/history/net_changes.hpp"

namespace quorate::dump {

struct ImageOptions {
  std::string root{};  // The destination path of the dump's root.
  bool with_acls = true;
  bool checks_hashes = true;
  bool with_counters = true;
  bool with_stats = false;            // If set, every znode in the dump must have a stat.
  std::size_t request_bytes_max = 0;  // Passed to parse_dump().
};

struct DumpImages {
  history::Subtree znodes{};  // Empty if the root is ephemeral. A znode's ACL is empty if the dump has none for it.
  std::size_t skipped_ephemerals = 0;
  bool has_stats = false;    // Whether the dump contains stats, even if with_stats is not set.
  std::string not_a_hash{};  // The error for the first digest ACL entry without a valid hash, or empty.
};

// Errors: those of parse_dump(), and bad_arguments for a missing stat or a counter beyond 10^18.
[[nodiscard]] zk::Result<DumpImages> read_images(const TextSource& source, const ImageOptions& options);

}  // namespace quorate::dump
