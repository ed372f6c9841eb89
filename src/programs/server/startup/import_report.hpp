#pragma once

// The summary and the warnings that an import prints for the operator.

#include <string>
#include <vector>

#include "programs/server/config/config.hpp"
#include "zookeeper/migrate/copy.hpp"
#include "zookeeper/migrate/loader.hpp"
#include "zookeeper/migrate/source.hpp"

namespace quorate::server {

struct ImportReport {
  std::string summary;                // Several lines, each of which ends with a newline.
  std::vector<std::string> warnings;  // Problems in ZooKeeper's files, and settings that do not fit the data.
};
[[nodiscard]] ImportReport report_import(const Config& config, const migrate::Source& source,
                                         const migrate::Loaded& loaded, const migrate::Copy& copy);

// Returns one line that tells the operator what to do after the import.
[[nodiscard]] std::string describe_next_step(const migrate::Copy& copy);

// Returns the warning that ZooKeeper's files cannot be sealed because of `error`.
[[nodiscard]] std::string describe_failed_seal(const Error& error);

}  // namespace quorate::server
