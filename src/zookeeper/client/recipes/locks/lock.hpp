#pragma once

// The lock behind the mutex, both sides of the read-write lock, and an election's candidates. It uses a Ticket while it
// waits and a Tenure while it holds. Like all recipes, it must be destroyed before its session.

#include <cstdint>
#include <optional>
#include <string>

#include "zookeeper/client/recipes/locks/tenure.hpp"
#include "zookeeper/client/recipes/locks/ticket.hpp"

namespace quorate::client::recipes {

struct LockSettings {
  std::string identifier{};
  HoldEvents events{};
  SequenceLimits limits{};
};

// The base class of locks and semaphores, which zk::Lock wraps. See zk::Lock for the errors.
class Lockable {
 public:
  Lockable(const Lockable&) = delete;
  Lockable& operator=(const Lockable&) = delete;
  virtual ~Lockable() = default;  // Releases the lock, and drops the callback of a pending acquire().

  // With Blocking::no, `done` gets nullopt if it would have to wait. invalid_state and bad_arguments are reported
  // synchronously.
  void acquire(Blocking blocking, zk::Callback<std::optional<Hold>> done);
  // Ends a pending acquire() with this error, at once. Does nothing if there is none.
  void give_up(const zk::Error& error);
  // Releases the lock, or fails a pending acquire() with `cancelled` at once. See remove_in_background() for `done`.
  void release(zk::Callback<void> done = {});
  [[nodiscard]] std::optional<Hold> held() const { return tenure_.held(); }

 protected:
  Lockable(Session& session, std::string path, HoldEvents events)
      : session_(session), path_(std::move(path)), tenure_(session, std::move(events)) {}

  [[nodiscard]] virtual zk::Result<void> check_arguments() const { return check_recipe_path(path_); }
  // Starts a new attempt, and deletes the znodes of any earlier one. The attempt ends with a call of take() or
  // refuse().
  virtual void contend() = 0;
  // Stops contending and deletes the znodes.
  virtual void withdraw(zk::Callback<void> done) = 0;

  // Takes the lock once this contender's turn has come. If one of `paths` turns out to be deleted, calls contend()
  // again.
  void take(const std::vector<std::string>& paths, std::int64_t session_id);
  // Completes acquire() without the lock. `result` is nullopt or an error.
  void refuse(zk::Result<std::optional<Hold>> result);

  [[nodiscard]] Session& session() const { return session_; }
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] Blocking blocking() const { return blocking_; }

 private:
  Session& session_;
  std::string path_;
  Blocking blocking_ = Blocking::yes;
  zk::Callback<std::optional<Hold>> done_;  // The callback of a pending acquire().
  bool is_granted_ = false;                 // Stays true until release(), even if the lock is lost.
  Tenure tenure_;
};

class Lock final : public Lockable {
 public:
  Lock(Session& session, const std::string& path, LockKind kind, LockSettings settings = {})
      : Lockable(session, path, std::move(settings.events)),
        ticket_(session, path, kind, std::move(settings.identifier), settings.limits) {}

 private:
  void contend() override;
  void withdraw(zk::Callback<void> done) override { ticket_.withdraw(std::move(done)); }

  Ticket ticket_;
};

}  // namespace quorate::client::recipes
