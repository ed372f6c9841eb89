#pragma once

// Runner is the thread of a member. It starts the member, and starts it again after the group has replaced its data or
// its state has diverged. Calls wait in its queue meanwhile.

#include <memory>
#include <thread>

#include "programs/rsm/member/member_loop.hpp"
#include "programs/rsm/member/waiter.hpp"

namespace quorate::rsm {

// Converts the exception that is being handled. A lack of descriptors, threads or memory is Code::unusable, and all
// else is Code::failed.
[[nodiscard]] std::unexpected<Error> error_of_exception();

class Runner {
 public:
  Runner(Settings settings, Maker maker) : settings_(std::move(settings)), maker_(std::move(maker)) {}

  // Returns once the first start has succeeded, has failed, or has begun to wait for the other members.
  static Result<std::shared_ptr<Runner>> start(Settings settings, Maker maker);
  // Stops the member and waits for its thread to end, unless it is called on that thread.
  void stop();

  // Sets the call's deadline and queues it. Fails with Code::refused if the queue is full or closed.
  Result<void> submit(Call&& call, Timeout timeout);
  // Submits a call that has no callback yet, and waits for its result. For a read, `reader` is the function to run.
  Result<std::string> await(Call&& call, Timeout timeout, const Waiter::Reader* reader = nullptr);
  // Returns whether this member, given an empty directory, would bootstrap a group of one.
  [[nodiscard]] bool may_found_alone() const {
    return settings_.peers.cluster.servers.size() == 1 && !settings_.peers.cluster.only_joins;
  }
  [[nodiscard]] bool is_own_thread() const;
  [[nodiscard]] Shared& shared() { return shared_; }

 private:
  void run();
  Result<void> serve();
  void report_failure(const Error& why);
  void announce(const Result<void>& opened);

  Settings settings_;
  const Maker maker_;
  Shared shared_{settings_};
  Waiter opening_;
  bool is_open_ = false;  // The result of the first start has been reported to start().
  std::thread thread_;
};

}  // namespace quorate::rsm
