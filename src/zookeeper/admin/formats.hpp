#pragma once

// Formats the answers to the four-letter words (operations 2.3 to 2.10). Long answers are truncated at `bytes_max`.

#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/admin/status.hpp"

namespace quorate::admin {

// One line of `envi` or of `mntr`, without the prefix zk_. The AdminServer shows the same lists.
struct Figure {
  std::string name;
  std::string value;
  bool is_number = false;
};
[[nodiscard]] std::vector<Figure> list_environment(const EnvironmentStatus& environment, std::string_view version);
[[nodiscard]] std::vector<Figure> list_monitor(const ServerStatus& server, const Metrics* metrics);

[[nodiscard]] std::string format_srvr(const ServerStatus& server);
[[nodiscard]] std::string format_stat(const Snapshot& snapshot, std::size_t bytes_max);
[[nodiscard]] std::string format_cons(const Snapshot& snapshot, std::size_t bytes_max);
// The lines of `conf` with the server's id and its admin port.
[[nodiscard]] std::string format_identity(const ConfigurationStatus& configuration);
[[nodiscard]] std::string format_conf(const ConfigurationStatus& configuration, const DirectoryStatus& directories,
                                      bool read_only_mode);
[[nodiscard]] std::string format_dirs(const DirectoryStatus& directories);
[[nodiscard]] std::string format_envi(const EnvironmentStatus& environment, std::string_view version);
[[nodiscard]] std::string format_dump(const Snapshot& snapshot, std::size_t bytes_max);
[[nodiscard]] std::string format_wchs(const WatchSummary& watches);
// `wchc` groups the watches by session and `wchp` by path, both in ascending order.
[[nodiscard]] std::string format_wchc(const Snapshot& snapshot, std::size_t bytes_max);
[[nodiscard]] std::string format_wchp(const Snapshot& snapshot, std::size_t bytes_max);
[[nodiscard]] std::string format_hash(std::span<const DigestStatus> digests, std::size_t bytes_max);
[[nodiscard]] std::string format_mntr(const ServerStatus& server, const Metrics* metrics);

}  // namespace quorate::admin
