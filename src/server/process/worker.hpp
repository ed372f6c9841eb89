#pragma once

// The server's threads beside its loops: the host's workers, and those that load data at a start.

#include <functional>
#include <vector>

#include "host/posix/worker.hpp"

namespace quorate::server {

using host::Inbox;
using host::run_tasks;
using host::Task;
using host::Worker;

// Runs all tasks on as many threads as there are cores, and returns when all are done. For loading at start.
void run_in_parallel(std::vector<std::function<void()>>& tasks);

}  // namespace quorate::server
