#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "history/net_changes.hpp"
#include "subtree/import.hpp"
#include "subtree/walk.hpp"

namespace quorate::subtree {

struct CopyOptions {
  std::string from{};
  std::string to{};          // The new path of `from`, and not its new parent.
  std::int64_t czxid = -1;   // Of `from` as the user saw it; -1: any.
  bool is_recursive = true;  // Otherwise a znode with children is refused.
  bool with_acls = true;
  std::size_t znodes_max = SIZE_MAX;
  std::size_t bytes_max = 1U << 30;  // Of paths, values and ACLs.
  ImportOptions import{.destination = {.existing = Existing::refused}};
};

// Reads the subtree that a copy or a move takes, and gives its znodes their new paths.
class Source : Machine<void> {
 public:
  struct Znode {
    std::string path{};
    zk::Stat stat{};
    bool is_open = false;  // Its ACL allows everything to everybody.
  };

  // `options` must outlive it. A move refuses an ephemeral znode, and a copy leaves it out.
  Source(Context& context, const CopyOptions& options, bool is_move)
      : Machine(context), options_(options), is_move_(is_move) {}

  // It begins with Context::prepare(). Errors: bad_arguments for paths that cannot work; no_node; no_auth; not_empty;
  // invalid_state for an ephemeral znode; bad_version for another czxid; limit_reached; those of the client.
  void read(zk::Callback<void> done);

  [[nodiscard]] history::Subtree take_copies() { return std::move(copies_); }
  // Of a move: one for each copy, in the same order.
  [[nodiscard]] const std::vector<Znode>& znodes() const { return znodes_; }
  [[nodiscard]] std::size_t skipped_ephemerals() const { return skipped_ephemerals_; }

 private:
  [[nodiscard]] zk::Result<void> check_paths() const;
  [[nodiscard]] zk::Result<void> check(const Visited& znode);
  zk::Result<bool> take(Visited& znode);

  const CopyOptions& options_;
  const bool is_move_;
  std::optional<Walk> walk_;
  history::Subtree copies_;
  std::vector<Znode> znodes_;
  std::size_t skipped_ephemerals_ = 0;
  std::size_t bytes_ = 0;
};

}  // namespace quorate::subtree
