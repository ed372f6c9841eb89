#pragma once

// A thread that runs tasks one after the other. A task returns its result by posting another task to its loop's inbox,
// so that only the loop thread touches the loop's data.

#include <thread>
#include <utility>
#include <vector>

#include "host/disk/disk_environment.hpp"
#include "net/mailbox.hpp"

namespace quorate::host {

// The tasks that a loop runs at the start of each iteration.
using Inbox = net::Mailbox<Task>;

// Runs the tasks that wait in `inbox`, whose waker has fired. `buffer` keeps its memory for the next call.
void run_tasks(Inbox& inbox, std::vector<Task>& buffer);

class Worker {
 public:
  enum class Priority { normal, background };

  // `name` is what tools like top show, at most 15 characters.
  Worker(const char* name, Priority priority);
  // Runs what is queued, then ends the thread.
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  void post(Task task) { tasks_.post(std::move(task)); }

 private:
  void work();

  net::Mailbox<Task> tasks_;
  std::thread thread_;
};

}  // namespace quorate::host
