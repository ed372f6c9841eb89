#pragma once

// Reads a lock's queue from the tree (docs/internals/spec/recipes.md, 2.1). A contender's *key* is its znode that has
// the session's id in its name.

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "zookeeper/tree/tree.hpp"
#include "zookeeper/wire/zookeeper/transaction.hpp"

namespace quorate::replica {

// Whether the path has the form of the key of an exclusive contender.
[[nodiscard]] bool is_lock_key(std::string_view path);
// The beginning of the names of a session's keys.
[[nodiscard]] std::string key_prefix_of(SessionId session);
// Returns the name of a contender that is ahead of `key`, or "" if there is none.
[[nodiscard]] std::string contender_ahead(const tree::Tree& tree, std::string_view key, bool wants_first);

// Decides the conditions of one transaction on who holds a lock (W-113). The errors are not_holder, and too_large once
// the queues that it was asked about have children_max znodes together.
class HolderChecks {
 public:
  using Reason = wire::StepFailure::Reason;
  static constexpr std::int64_t children_max = 1'000'000;

  explicit HolderChecks(const tree::Tree& tree) : tree_(tree) {}

  // Fails if `path` is the key of a contender that waits.
  [[nodiscard]] std::expected<void, Reason> check_key(std::string_view path);
  // Returns the key with which the session holds the lock.
  [[nodiscard]] std::expected<std::string, Reason> held_key(SessionId session, std::string_view lock);

 private:
  [[nodiscard]] bool may_list(std::string_view lock);

  const tree::Tree& tree_;
  std::int64_t children_ = 0;
};

}  // namespace quorate::replica
