#pragma once

// Output that `load` and `cp` share.

#include <cstddef>
#include <string>
#include <string_view>

#include "zookeeper/subtree/import.hpp"

namespace quorate::cli::znodes {

// Prints the counts as JSON. Without `as_json`, it only reports skipped ephemeral znodes.
void print_load_counts(std::string_view command, const std::string& path, bool as_json,
                       const subtree::Import::Counts& counts, std::size_t skipped_ephemerals);

}  // namespace quorate::cli::znodes
