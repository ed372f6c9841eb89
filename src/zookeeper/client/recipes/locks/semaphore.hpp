#pragma once

// Curator's semaphore at path P. A contender takes the mutex at P/locks, creates a lease below P/leases, waits until
// fewer than `slots` leases precede its own, and releases the mutex. Only the holder of the mutex watches the leases
// (T-01). The limit holds even if the mutex is lost, because the newest holder has seen the leases of all others.

#include <cstdint>
#include <string>

#include "zookeeper/client/recipes/locks/lock.hpp"

namespace quorate::client::recipes {

class Semaphore final : public Lockable {
 public:
  Semaphore(Session& session, const std::string& path, std::uint32_t slots, LockSettings settings = {});
  ~Semaphore() override { remove_lease({}); }

 private:
  [[nodiscard]] zk::Result<void> check_arguments() const override;
  void contend() override;
  void withdraw(zk::Callback<void> done) override;

  void refuse_when_full();
  void create_lease();
  void created(const zk::Result<std::vector<zk::OpResult>>& result);
  void look();
  void examine(const std::vector<std::string>& names);
  void fail(const zk::Error& error);
  void remove_lease(zk::Callback<void> done);
  [[nodiscard]] Retrier calls() { return Retrier(scope_, session_id_); }

  std::string leases_;
  std::uint32_t slots_;
  std::string identifier_;
  SequenceLimits limits_;
  bool has_asked_width_ = false;  // Whether this attempt has asked if the counters are wide.

  std::int64_t session_id_ = 0;
  std::string prefix_;       // The lease's name prefix, "_c_UUID-lease-". Empty if this object cannot have a lease.
  std::string lease_;        // The lease's path, once it is known.
  std::uint32_t tries_ = 0;  // The number of creates whose reply was lost, for the backoff.
  Ticket mutex_;
  Scope scope_;
};

}  // namespace quorate::client::recipes
