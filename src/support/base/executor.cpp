#include "support/base/executor.hpp"

namespace quorate {

void run_tasks(const Executor& executor, std::vector<std::function<void()>>& tasks) {
  if (executor) {
    executor(tasks);
    return;
  }
  for (const auto& task : tasks) {
    task();
  }
}

}  // namespace quorate
