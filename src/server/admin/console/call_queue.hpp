#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <memory>

#include "base/ids.hpp"
#include "server/admin/console/api_call.hpp"
#include "server/process/worker.hpp"

namespace quorate::server {

// Runs API calls that block, one after the other, on a thread that starts with the first of them.
class CallQueue {
 public:
  // `thread_name` is a literal of at most 15 characters.
  explicit CallQueue(const char* thread_name) : thread_name_(thread_name) {}

  // Refuses the call if too many wait. `work` gets the time after which it should not begin any more, because the
  // client may have given up. Only the HTTP thread may call it.
  void add(const ApiCall& call, std::function<void(MonoTime too_late)> work);

 private:
  const char* thread_name_;
  std::atomic<std::size_t> waiting_{0};
  std::unique_ptr<Worker> worker_;  // Declared last, because its tasks use the other members.
};

}  // namespace quorate::server
