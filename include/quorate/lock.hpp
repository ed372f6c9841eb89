#pragma once

// Distributed locks: Mutex, ReadLock, WriteLock and Semaphore.
//
//   quorate::zk::Mutex mutex(client, "/locks/report", {.callbacks = {.on_lost = [&](const auto&) { stop = true; }}});
//   if (auto grant = mutex.acquire()) {
//     write_report(grant->fence);
//     (void)mutex.release();
//   }

#include <cstdint>
#include <memory>
#include <optional>
#include <quorate/client.hpp>
#include <quorate/holding.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::zk {

struct LockOptions {
  std::string identifier{};  // The data of the contender's znodes, which list_contenders() shows.
  HolderCallbacks callbacks{};
};

// One contender. Contenders are served in order of arrival; missing parents of the path are created as containers.
// Store nothing else below the path. A lock is not reentrant: threads that compete use one object each. Methods may be
// called from any thread. A timeout of 0 means Options::call_timeout.
class Lock {
 public:
  Lock(Lock&& other) noexcept;  // `other` may then only be destroyed or assigned to.
  Lock& operator=(Lock&& other) noexcept;
  // Releases without waiting. No callback runs after it has returned.
  virtual ~Lock();

  // Waits for the lock. A broken connection does not cost the place in line. If the session expires, the contender
  // joins the line again when Options::renew_session is set. After an error nothing is left to release.
  // Errors: cancelled (by release()), invalid_state (waiting, or granted and not yet released),
  // session_expired, closed, no_auth, bad_arguments, limit_reached (the path's sequence numbers are used up).
  Result<Grant> acquire();
  // The same, but it fails with deadline_exceeded after `timeout`. The lock is then not held.
  [[nodiscard]] Result<Grant> acquire(Duration timeout);
  // The same, but returns nullopt instead of waiting for another contender. `timeout` bounds the wait for the servers.
  [[nodiscard]] Result<std::optional<Grant>> try_acquire(Duration timeout = Duration(0));
  // acquire() without a timeout and without blocking. `done` runs on the callback thread. Errors: forked.
  Result<void> acquire_async(Callback<Grant> done);

  // Gives up the lock, lost or not, or the place in line, and waits until the znodes are deleted. Does nothing if there
  // is neither. After deadline_exceeded the client goes on deleting in the background.
  Result<void> release(Duration timeout = Duration(0));

  // The grant with its present deadline; nullopt if the lock is not held or is lost. It reads the clock, so it is right
  // even directly after a pause of the process, before on_lost has run.
  [[nodiscard]] std::optional<Grant> held() const;

 protected:
  struct Impl;
  explicit Lock(std::unique_ptr<Impl> impl);

 private:
  std::unique_ptr<Impl> impl_;
};

// One holder at a time. It excludes, and is excluded by, the mutexes of Curator, kazoo and go-zookeeper.
class Mutex : public Lock {
 public:
  Mutex(Client& client, std::string path, LockOptions options = {});
};

// The shared side of a read-write lock. It waits for the writers and mutexes that arrived before it.
class ReadLock : public Lock {
 public:
  ReadLock(Client& client, std::string path, LockOptions options = {});
};

// The exclusive side of a read-write lock. Unlike a Mutex, it is also seen by Curator's readers.
class WriteLock : public Lock {
 public:
  WriteLock(Client& client, std::string path, LockOptions options = {});
};

// At most `slots` holders, shared with Curator's InterProcessSemaphoreV2. The number is not stored, so all contenders
// must name the same one; 0 makes acquire() fail with bad_arguments. It does not exclude a Mutex on the same path.
class Semaphore : public Lock {
 public:
  Semaphore(Client& client, std::string path, std::uint32_t slots, LockOptions options = {});
};

// A holder or a waiter, of this library or another.
struct Contender {
  std::string path{};        // Its znode; the named one if it has several.
  std::string identifier{};  // The znode's data.
  std::int64_t fence = 0;
  std::int64_t session_id = 0;
  std::int64_t created_ms = 0;  // Since 1970, by the leader's clock.
  bool is_shared = false;       // A reader, or a contender for a semaphore.
  bool holds = false;           // Nobody before it in line keeps it waiting.

  friend bool operator==(const Contender&, const Contender&) = default;
};

// The contenders of a mutex, read-write lock or election in order of arrival; empty if the path does not exist.
[[nodiscard]] Result<std::vector<Contender>> list_contenders(Client& client, std::string_view path,
                                                             Duration timeout = Duration(0));
// The same for a semaphore.
[[nodiscard]] Result<std::vector<Contender>> list_semaphore_contenders(Client& client, std::string_view path,
                                                                       std::uint32_t slots,
                                                                       Duration timeout = Duration(0));

}  // namespace quorate::zk
