#include "host/posix/worker.hpp"

#include <pthread.h>
#include <string>
#include <sys/resource.h>
#include <unistd.h>

namespace quorate::host {

namespace {

// With this niceness, a background thread gets a third as much CPU as the event loop when they compete for a core. A
// niceness of 10 would give it a ninth, which starves snapshots: a busy machine then completes only one snapshot while
// 1,000,000 znodes are created.
constexpr int background_niceness = 5;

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
          // On Linux, this sets the priority of the calling thread only, not of the whole process.
          (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), background_niceness);
        }
        work();
      }) {}

Worker::~Worker() {
  post(Task{});  // An empty task ends the thread.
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
      task = Task{};  // Free the task's captures now, instead of at the next batch.
    }
    if (batch.empty()) {
      tasks_.waker().wait();
    }
  }
}

}  // namespace quorate::host
