#include "programs/server/process/worker.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <system_error>
#include <thread>

#include "programs/server/process/process_facts.hpp"

namespace quorate::server {

namespace {

// Returns false if the system cannot create another thread. The existing threads then do all the work.
bool add_thread(std::vector<std::thread>& threads, const std::function<void()>& work) {
  try {
    threads.emplace_back(work);
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

}  // namespace

void run_in_parallel(std::vector<std::function<void()>>& tasks) {
  // The calling thread runs the first task, which builds the long-lived data, so that all of it comes from one malloc
  // arena. Free memory in the other threads' arenas would not be reused.
  std::atomic<std::size_t> next{1};
  const auto work = [&tasks, &next] {
    for (std::size_t mine = next++; mine < tasks.size(); mine = next++) {
      tasks[mine]();
    }
  };
  const std::size_t wanted = std::min(usable_processors(), tasks.size());
  std::vector<std::thread> threads;
  for (std::size_t count = 1; count < wanted && add_thread(threads, work); ++count) {
  }
  if (!tasks.empty()) {
    tasks.front()();
  }
  work();
  for (std::thread& thread : threads) {
    thread.join();
  }
}

}  // namespace quorate::server
