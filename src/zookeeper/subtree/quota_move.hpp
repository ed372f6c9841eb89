#pragma once

#include <optional>
#include <string>
#include <vector>

#include "zookeeper/subtree/import.hpp"
#include "zookeeper/subtree/removal.hpp"
#include "zookeeper/subtree/walk.hpp"

namespace quorate::subtree {

// Moves the quotas of a subtree that has been moved (U-404). Quotas are znodes below /zookeeper/quota. A session with a
// chroot cannot reach them, so in that case nothing is done. The server computes the new subtree's usage when its quota
// is created.
class QuotaMove : Machine<void> {
 public:
  QuotaMove(Context& context, const std::string& from, std::string to);

  // Fails with node_exists if the destination or an ancestor already has a quota, because quotas cannot be nested.
  // Errors from the client library are passed on.
  void start(zk::Callback<void> done);

 private:
  zk::Result<bool> take(Visited& znode);
  void check_not_nested();
  void write();

  const std::string old_books_;
  const std::string to_;
  history::Subtree books_;  // The quota znodes, keyed by their new paths.
  bool has_quota_ = false;
  std::vector<std::string> above_;
  std::optional<Walk> walk_;
  std::optional<Import> import_;
  std::optional<Removal> removal_;
};

}  // namespace quorate::subtree
