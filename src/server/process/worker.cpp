#include "server/process/worker.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <pthread.h>
#include <string>
#include <sys/resource.h>
#include <system_error>
#include <unistd.h>
#include <utility>

#include "server/process/process_facts.hpp"

namespace quorate::server {

namespace {

// A third of what the loop gets where both want a core. With 10 (a ninth) a machine that was busy with other things
// finished one snapshot while 1,000,000 znodes were made: all others stood in the log alone.
constexpr int background_niceness = 5;

// False: the system has no more of them; then those that there are do it all.
bool add_thread(std::vector<std::thread>& threads, const std::function<void()>& work) {
  try {
    threads.emplace_back(work);
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

}  // namespace

void run_tasks(Inbox& inbox, std::vector<Task>& buffer) {
  inbox.waker().drain();
  inbox.take_all(buffer);
  for (Task& task : buffer) {
    task();
  }
  buffer.clear();
}

Worker::Worker(const char* name, Priority priority)
    : thread_([this, name = std::string(name), priority] {
        (void)::pthread_setname_np(::pthread_self(), name.c_str());
        if (priority == Priority::background) {
          // On Linux this concerns the calling thread alone.
          (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), background_niceness);
        }
        work();
      }) {}

Worker::~Worker() {
  post(Task{});  // An empty task ends the work.
  thread_.join();
}

void Worker::work() {
  std::vector<Task> batch;
  for (;;) {
    tasks_.take_all(batch);
    for (Task& task : batch) {
      if (!task) {
        return;
      }
      task();
      task = Task{};  // What it owned is given up now, not when the next batch comes.
    }
    if (batch.empty()) {
      tasks_.waker().wait();
    }
  }
}

void run_in_parallel(std::vector<std::function<void()>>& tasks) {
  // The first one is the caller's own: what a start keeps is built there, out of one pool of memory. Each thread's
  // would keep what it has free for itself.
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
