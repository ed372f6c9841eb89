#pragma once

// The forms of lock, elect and queue that run no other command. Each function returns the exit code.

#include <cstdint>
#include <string>

#include "programs/cli/connect/cluster_target.hpp"

namespace quorate::cli::guard {

// Prints the holders and waiters in order of arrival. `slots` is the size of a semaphore, or 0 for a plain lock.
int print_contenders(const std::string& name, const ConnectionOptions& connection, const std::string& path,
                     std::uint32_t slots, bool as_json);
// Prints each leader until the process is ended.
int watch_election(const ConnectionOptions& connection, const std::string& path, bool as_json);
// If `data` is "-", the item is read from standard input.
int put_into_queue(const ConnectionOptions& connection, const std::string& path, const std::string& data,
                   std::uint32_t priority);

}  // namespace quorate::cli::guard
