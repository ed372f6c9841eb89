#pragma once

#include <quorate/client.hpp>
#include <string>

#include "programs/cli/znodes/commands.hpp"
#include "programs/cli/znodes/subtree.hpp"
#include "zookeeper/history/net_changes.hpp"

namespace quorate::cli::znodes {

// The tree that a reading command shows: the live one, that of an earlier point (--at), or a backup's (--backup).
class TreeSource {
 public:
  // `client` is null only with --backup.
  TreeSource(zk::Client* client, const Arguments& arguments) : client_(client), arguments_(arguments) {}

  // Returns the client if the source is the live tree, and otherwise null.
  [[nodiscard]] zk::Client* live() const { return arguments_.at || arguments_.backup ? nullptr : client_; }
  // Like znodes::walk(). A past or backup tree is one consistent state that is held in memory, and its stats have no
  // pzxid.
  [[nodiscard]] zk::Result<void> walk(const std::string& root, const WalkOptions& options, const Visitor& visit) const;

 private:
  zk::Client* client_;
  const Arguments& arguments_;
};

// The next three functions return an empty subtree if `root` does not exist.

// Reads the subtree with its data and ACLs. Errors: those of subtree::Snapshot.
[[nodiscard]] zk::Result<history::Subtree> read_present_subtree(zk::Client& client, const std::string& root,
                                                                bool allows_inconsistent);
// Reads the subtree as it was at `point` (H-502). Errors: those of subtree_blocking::read_live() and
// past::HistoryReader.
[[nodiscard]] zk::Result<history::Subtree> read_past_subtree(zk::Client& client, const std::string& root,
                                                             const WalkOptions& options, const std::string& point);
// Errors: system_error if the file cannot be read or is damaged.
[[nodiscard]] zk::Result<history::Subtree> read_backup_subtree(const Arguments& arguments, const std::string& root);

}  // namespace quorate::cli::znodes
