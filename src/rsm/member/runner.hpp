#pragma once

// Runner is the thread of a member. It starts the member, and starts it again after the group has replaced its data or
// its state has diverged. Calls wait in its queue meanwhile.

#include <memory>
#include <thread>

#include "rsm/member/member_loop.hpp"
#include "rsm/member/waiter.hpp"

namespace quorate::rsm {

class Runner {
 public:
  Runner(Settings settings, Maker maker) : settings_(std::move(settings)), maker_(std::move(maker)) {}

  // Returns once the first start has succeeded, has failed, or depends on the other members.
  static Result<std::shared_ptr<Runner>> start(Settings settings, Maker maker);
  // Waits for the thread to end, unless that is the caller.
  void stop();

  // Sets the call's deadline. Errors: refused.
  Result<void> submit(Call&& call, Timeout timeout);
  // Submits a call that has no callback yet, and waits for its result. `reader` is that of a read.
  Result<std::string> await(Call&& call, Timeout timeout, const Waiter::Reader* reader = nullptr);
  // With an empty directory it would found a group of one.
  [[nodiscard]] bool may_found_alone() const {
    return settings_.peers.cluster.servers.size() == 1 && !settings_.peers.cluster.only_joins;
  }
  [[nodiscard]] bool is_own_thread() const;
  [[nodiscard]] Shared& shared() { return shared_; }

 private:
  void run();
  Result<void> serve();
  void announce(const Result<void>& opened);

  Settings settings_;
  const Maker maker_;
  Shared shared_{settings_};
  Waiter opening_;
  bool is_open_ = false;  // The first start has been announced.
  std::thread thread_;
};

}  // namespace quorate::rsm
