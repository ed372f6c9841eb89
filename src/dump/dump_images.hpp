#pragma once

// Between a dump and the znodes that an import writes.

#include <cstddef>
#include <string>

#include "dump/dump_format.hpp"
#include "history/net_changes.hpp"

namespace quorate::dump {

struct ImageOptions {
  std::string root{};  // Where the dump's root goes.
  bool with_acls = true;
  bool checks_hashes = true;
  bool with_counters = true;
  bool with_stats = false;            // Then every znode must have one.
  std::size_t request_bytes_max = 0;  // As for parse_dump().
};

struct DumpImages {
  history::Subtree znodes{};  // Empty if the root is ephemeral. A znode without an ACL has none in the dump.
  std::size_t skipped_ephemerals = 0;
  bool has_stats = false;    // In the dump, whether or not they were asked for.
  std::string not_a_hash{};  // If a digest entry cannot hold a hash: the first such znode, and what is wrong.
};

// Errors: those of parse_dump(), and bad_arguments for a missing stat or a counter beyond 31 bits.
[[nodiscard]] zk::Result<DumpImages> read_images(const TextSource& source, const ImageOptions& options);

}  // namespace quorate::dump
