#pragma once

// Follows the server lines of a configuration file while the server runs (reloadServerLines, R-423). A separate thread
// reads the file once a second, so that a slow file system never blocks an event loop. A change counts once two reads
// in a row agree, because an editor may write the file in place. An unusable file is logged, and the previous lines
// stay in force.

#include <mutex>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "programs/server/config/cluster_config.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"

namespace quorate::server {

// Returns the server lines that replace `before` when the file contains `text` (see node::reloaded_lines()). Fails if
// the text is malformed, or if the server could not be restarted with these lines.
Result<std::vector<formats::ServerLine>> reload_server_lines(std::string_view text,
                                                             const std::vector<formats::ServerLine>& before,
                                                             bool allows_single_voter);

class ServerLineWatcher final : public host::ServerLineSource {
 public:
  // Follows `cluster.watched_file`, beginning with `cluster.servers`, which include the line of `self`.
  ServerLineWatcher(const ClusterConfig& cluster, NodeId self);

  [[nodiscard]] std::vector<formats::ServerLine> lines() const override;
  [[nodiscard]] std::vector<formats::ServerLine> lines_for_start() const override;
  [[nodiscard]] QuorumGroups groups() const override;

 private:
  void watch(const std::stop_token& stop);
  void reload(const Result<std::string>& text);

  const std::string path_;
  const bool allows_single_voter_;
  const formats::ServerLine own_;
  mutable std::mutex mutex_;
  std::vector<formats::ServerLine> lines_;
  QuorumGroups groups_;
  std::jthread thread_;  // It comes last, so that it ends before the members that it uses.
};

}  // namespace quorate::server
