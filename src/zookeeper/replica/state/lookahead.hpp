#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <vector>

#include "replicated_log/raft/common/entry.hpp"
#include "zookeeper/tree/path_prefetch.hpp"
#include "zookeeper/wire/entry/command.hpp"

namespace quorate::replica {

// Decodes the next committed commands and prefetches their znodes before they are applied, so that the cache misses
// overlap. The state machine reuses the decoded commands and path hashes. This affects only speed.
class Lookahead {
 public:
  static constexpr std::size_t entries_max = tree::PathPrefetch::paths_max;

  struct Prepared {
    const char* bytes = nullptr;  // The address of the entry's command, or null if it was not prepared.
    wire::Command command{};
    std::vector<tree::Identity> identities{};  // The storage behind `command.credentials`.
    tree::PathHint hint{};
  };

  // Prepares the first entries_max of `entries`, replacing the previous ones. It prepares nothing if the tree is too
  // small to benefit.
  void prepare(const tree::Tree& tree, std::span<const raft::Entry> entries);
  // Null unless `entry` was prepared. The result is valid until the next prepare().
  [[nodiscard]] const Prepared* find(const raft::Entry& entry) const {
    const std::uint64_t at = raw(entry.index) - raw(first_);
    return at < count_ && prepared_[at].bytes == entry.command.view().data() ? &prepared_[at] : nullptr;
  }
  // Call it when the tree is replaced, because another tree hashes paths with another secret.
  void clear() { count_ = 0; }

 private:
  Index first_{};
  std::size_t count_ = 0;
  std::array<Prepared, entries_max> prepared_;
};

}  // namespace quorate::replica
