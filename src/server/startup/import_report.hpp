#pragma once

// What an import tells the operator.

#include <string>
#include <vector>

#include "migrate/copy.hpp"
#include "migrate/loader.hpp"
#include "migrate/source.hpp"
#include "server/config/config.hpp"

namespace quorate::server {

struct ImportReport {
  std::string summary;                // Whole lines.
  std::vector<std::string> warnings;  // The reader's, and where the configuration does not fit the data.
};
[[nodiscard]] ImportReport report_import(const Config& config, const migrate::Source& source,
                                         const migrate::Loaded& loaded, const migrate::Copy& copy);

// One line.
[[nodiscard]] std::string describe_next_step(const migrate::Copy& copy);

}  // namespace quorate::server
