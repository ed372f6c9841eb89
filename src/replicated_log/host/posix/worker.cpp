#include "replicated_log/host/posix/worker.hpp"

#include <pthread.h>
#include <string>
#include <sys/resource.h>
#include <system_error>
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

std::thread start_thread(const char* name, Task body) {
  try {
    return std::thread([name = std::string(name), body = std::move(body)]() mutable {
      (void)::pthread_setname_np(::pthread_self(), name.c_str());
      body();
    });
  } catch (const std::system_error& trouble) {
    throw std::system_error(trouble.code(), "cannot start a thread, for the limit on threads or for lack of memory");
  }
}

Worker::Worker(const char* name, Priority priority)
    : thread_(start_thread(name, [this, priority] {
        if (priority == Priority::background) {
          // On Linux, this sets the priority of the calling thread only, not of the whole process.
          (void)::setpriority(PRIO_PROCESS, static_cast<id_t>(::gettid()), background_niceness);
        }
        work();
      })) {}

// This allocates nothing, because a lack of memory may be the reason for it.
Worker::~Worker() {
  must_end_ = true;
  tasks_.waker().wake();
  thread_.join();
}

void Worker::rethrow() const {
  if (has_thrown_) {
    std::rethrow_exception(thrown_);
  }
}

void Worker::run(Task& task) {
  net::Waker* const alarm = alarm_;
  if (alarm == nullptr) {
    return task();
  }
  try {
    task();
  } catch (...) {
    thrown_ = std::current_exception();
    has_thrown_ = true;
    alarm->wake();
  }
}

void Worker::work() {
  std::vector<Task> batch;
  for (bool is_last = false; !is_last;) {
    is_last = must_end_;
    tasks_.take_all(batch);
    for (Task& task : batch) {
      run(task);
      if (has_thrown_) {
        return;  // The later tasks may rely on this one.
      }
      task = Task{};  // Free the task's captures now, instead of at the next batch.
    }
    if (batch.empty() && !is_last) {
      tasks_.waker().wait();
    }
  }
}

}  // namespace quorate::host
