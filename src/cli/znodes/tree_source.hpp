#pragma once

#include <quorate/client.hpp>
#include <string>

#include "cli/znodes/commands.hpp"
#include "cli/znodes/subtree.hpp"
#include "history/net_changes.hpp"

namespace quorate::cli::znodes {

// The tree that a reading command shows: the live one, that of an earlier point (--at), or a backup's (--backup).
class TreeSource {
 public:
  // `client` is null only with --backup.
  TreeSource(zk::Client* client, const Arguments& arguments) : client_(client), arguments_(arguments) {}

  // Null unless it is the live tree.
  [[nodiscard]] zk::Client* live() const { return arguments_.at || arguments_.backup ? nullptr : client_; }
  // As znodes::walk(). A tree that is not live is one consistent state, and is held in memory. Its stats have no pzxid.
  [[nodiscard]] zk::Result<void> walk(const std::string& root, const WalkOptions& options, const Visitor& visit) const;

 private:
  zk::Client* client_;
  const Arguments& arguments_;
};

// These three return an empty subtree if there is no `root`.

// Errors: those of walk(), and no_auth for a znode whose data or children are wanted and cannot be read.
[[nodiscard]] zk::Result<history::Subtree> read_live_subtree(zk::Client& client, const std::string& root,
                                                             const WalkOptions& options);
// H-502. Errors: the same, and those of past::HistoryReader.
[[nodiscard]] zk::Result<history::Subtree> read_past_subtree(zk::Client& client, const std::string& root,
                                                             const WalkOptions& options, const std::string& point);
// Errors: system_error if the file cannot be read or is damaged.
[[nodiscard]] zk::Result<history::Subtree> read_backup_subtree(const Arguments& arguments, const std::string& root);

}  // namespace quorate::cli::znodes
