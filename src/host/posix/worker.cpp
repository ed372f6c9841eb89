#include "host/posix/worker.hpp"

#include <pthread.h>
#include <string>
#include <sys/resource.h>
#include <unistd.h>

namespace quorate::host {

namespace {

// A third of what the loop gets where both want a core. With 10 (a ninth) a machine that was busy with other things
// finished one snapshot while 1,000,000 znodes were made: all others stood in the log alone.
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

}  // namespace quorate::host
