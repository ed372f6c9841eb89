#pragma once

// Runner is the thread of a member. It starts the member, and starts it again after the group has replaced its data or
// its state has diverged. Calls wait in its queue meanwhile.

#include <future>
#include <memory>
#include <thread>

#include "rsm/member/member_loop.hpp"

namespace quorate::rsm {

class Runner {
 public:
  Runner(Settings settings, Factory make) : settings_(std::move(settings)), make_(make) {}

  // Returns once the first start has succeeded, has failed, or depends on the other members.
  static Result<std::shared_ptr<Runner>> start(Settings settings, Factory make);
  // Waits for the thread to end, unless that is the caller.
  void stop();

  // Sets the call's deadline. Errors: refused.
  Result<void> submit(Call&& call, Timeout timeout);
  [[nodiscard]] bool lists_only_itself() const { return settings_.peers.cluster.servers.size() == 1; }
  [[nodiscard]] bool is_own_thread() const;
  [[nodiscard]] Shared& shared() { return shared_; }

 private:
  void run();
  Result<void> serve();
  void announce(const Result<void>& opened);

  Settings settings_;
  const Factory make_;
  Shared shared_;
  std::optional<std::promise<Result<void>>> opening_{std::in_place};
  std::thread thread_;
};

}  // namespace quorate::rsm
