#pragma once

// A thread that runs tasks one after the other. A task returns its result by posting another task to its loop's inbox,
// so that only the loop thread touches the loop's data.

#include <atomic>
#include <exception>
#include <thread>
#include <utility>
#include <vector>

#include "replicated_log/host/disk/disk_environment.hpp"
#include "support/net/mailbox.hpp"

namespace quorate::host {

// The tasks that a loop runs at the start of each iteration.
using Inbox = net::Mailbox<Task>;

// Runs the tasks that wait in `inbox`, whose waker has fired. `buffer` keeps its memory for the next call.
void run_tasks(Inbox& inbox, std::vector<Task>& buffer);

// Starts a thread, or throws std::system_error. `name` is what tools like top show, at most 15 characters.
[[nodiscard]] std::thread start_thread(const char* name, Task body);

class Worker {
 public:
  enum class Priority { normal, background };

  // Throws std::system_error if the process can have no more threads or descriptors.
  Worker(const char* name, Priority priority);
  // Runs what is queued, then ends the thread.
  ~Worker();

  void post(Task task) { tasks_.post(std::move(task)); }
  // From now on, a task that throws ends the thread and wakes `alarm`, instead of ending the process.
  void catch_exceptions(net::Waker& alarm) { alarm_ = &alarm; }
  // Throws what a task has thrown, if any has.
  void rethrow() const;

 private:
  void work();
  void run(Task& task);

  net::Mailbox<Task> tasks_;
  std::atomic<net::Waker*> alarm_ = nullptr;
  std::exception_ptr thrown_;  // It may be read once `has_thrown_` is set.
  std::atomic<bool> has_thrown_ = false;
  std::atomic<bool> must_end_ = false;
  std::thread thread_;
};

}  // namespace quorate::host
