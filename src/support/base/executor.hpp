#pragma once

// Parallel execution for modules that have no threads of their own (design chapter 9).

#include <functional>
#include <vector>

namespace quorate {

// Runs the tasks, in any order and on any threads, and returns when all are done. With an empty Executor, run_tasks()
// runs them in sequence on the calling thread.
using Executor = std::function<void(std::vector<std::function<void()>>&)>;
void run_tasks(const Executor& executor, std::vector<std::function<void()>>& tasks);

}  // namespace quorate
