#pragma once

#include <cstddef>
#include <optional>
#include <utility>

#include "zookeeper/subtree/import.hpp"
#include "zookeeper/subtree/source.hpp"

namespace quorate::subtree {

// Copies a subtree within one cluster, keeping its ACLs, znode types and sequence counters. Ephemeral znodes are left
// out (U-401).
class Copy : Machine<void> {
 public:
  Copy(Context& context, CopyOptions options)
      : Machine(context), options_(std::move(options)), source_(context, options_, /*is_move=*/false) {}

  // Reads the source and writes the copy. Fails with any error of Source or Import.
  void start(zk::Callback<void> done);

  // The Import that writes the copy. Empty until the source has been read.
  [[nodiscard]] const std::optional<Import>& import() const { return import_; }
  [[nodiscard]] std::size_t skipped_ephemerals() const { return source_.skipped_ephemerals(); }

 private:
  const CopyOptions options_;
  Source source_;
  std::optional<Import> import_;
};

// Warns if the server cannot identify containers and TTL znodes. Call it after a copy or a move has read its source.
void warn_of_unknown_kinds(Context& context);

}  // namespace quorate::subtree
