#pragma once

// The server's background threads: the workers of src/replicated_log/host, and the threads that load data at startup.

#include <functional>
#include <vector>

#include "replicated_log/host/posix/worker.hpp"

namespace quorate::server {

using host::Inbox;
using host::run_tasks;
using host::Task;
using host::Worker;

// Runs the tasks on up to one thread per core, and returns when all are done. It is used to load data at startup.
void run_in_parallel(std::vector<std::function<void()>>& tasks);

}  // namespace quorate::server
