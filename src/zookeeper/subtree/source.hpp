#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/history/net_changes.hpp"
#include "zookeeper/subtree/import.hpp"
#include "zookeeper/subtree/snapshot.hpp"

namespace quorate::subtree {

struct CopyOptions {
  std::string from{};
  std::string to{};          // The new path of `from`, and not its new parent.
  std::int64_t czxid = -1;   // The expected czxid of `from`, or -1 for any.
  bool is_recursive = true;  // If false, a source with children is refused.
  bool with_acls = true;
  bool drops_protection = false;     // The user accepts a destination that is less guarded than the source (U-405).
  bool allows_inconsistent = false;  // The user accepts a copy of znodes from different moments (U-407).
  std::size_t znodes_max = SIZE_MAX;
  std::size_t bytes_max = 1U << 30;  // The limit on the total size of paths, values and ACLs.
  ImportOptions import{.destination = {.existing = Existing::refused}};
};

// Reads one state of the source of a copy or a move, and gives its znodes their new paths.
class Source : Machine<void> {
 public:
  struct Znode {
    std::string path{};
    zk::Stat stat{};
    bool is_open = false;  // Its ACL allows everything to everybody.
    std::int64_t counter = 0;
  };

  // `options` must outlive this object. A move refuses an ephemeral znode, and a copy skips it.
  Source(Context& context, const CopyOptions& options, bool is_move)
      : Machine(context), options_(options), is_move_(is_move) {}

  // Calls Context::prepare() and reads the subtree. Fails with bad_arguments for unusable paths, invalid_state for an
  // ephemeral znode or a less guarded destination, and bad_version for an unexpected czxid. Other errors are no_node,
  // not_empty and those of Snapshot.
  void read(zk::Callback<void> done);

  [[nodiscard]] history::Subtree take_copies() { return std::move(copies_); }
  // The source znodes, in the same order as their copies. Filled only for a move.
  [[nodiscard]] const std::vector<Znode>& znodes() const { return znodes_; }
  [[nodiscard]] std::size_t skipped_ephemerals() const { return skipped_ephemerals_; }

 private:
  [[nodiscard]] zk::Result<void> check_paths() const;
  [[nodiscard]] zk::Result<void> check(const Visited& znode);
  void read_more();
  void take(Visited& znode);
  void check_guards();

  const CopyOptions& options_;
  const bool is_move_;
  std::optional<Snapshot> snapshot_;
  history::Subtree copies_;
  std::vector<Znode> znodes_;
  std::size_t skipped_ephemerals_ = 0;
};

}  // namespace quorate::subtree
