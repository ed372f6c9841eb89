#pragma once

// The mutex, both sides of the read-write lock, and a candidate of an election: a Ticket, and then a Tenure.
// Recipes are destroyed before their session.

#include <cstdint>
#include <optional>
#include <string>

#include "client/recipes/locks/tenure.hpp"
#include "client/recipes/locks/ticket.hpp"

namespace quorate::client::recipes {

struct LockSettings {
  std::string identifier{};
  HoldEvents events{};
  SequenceLimits limits{};
};

// What zk::Lock needs of a lock or a semaphore. The errors are those of zk::Lock.
class Lockable {
 public:
  Lockable(const Lockable&) = delete;
  Lockable& operator=(const Lockable&) = delete;
  virtual ~Lockable() = default;  // Releases, and drops the callback of acquire().

  // nullopt: with Blocking::no, others are in the way. invalid_state and bad_arguments are reported at once.
  void acquire(Blocking blocking, zk::Callback<std::optional<Hold>> done);
  // Ends a pending acquire() with this error, at once. Does nothing if there is none.
  void give_up(const zk::Error& error);
  // Ends a pending acquire() with `cancelled`, at once. `done` is as for remove_in_background().
  void release(zk::Callback<void> done = {});
  [[nodiscard]] std::optional<Hold> held() const { return tenure_.held(); }

 protected:
  Lockable(Session& session, std::string path, HoldEvents events)
      : session_(session), path_(std::move(path)), tenure_(session, std::move(events)) {}

  [[nodiscard]] virtual zk::Result<void> check_arguments() const { return check_recipe_path(path_); }
  // Starts from the beginning, giving up what an earlier call has made. It ends with take() or refuse().
  virtual void contend() = 0;
  // Stops contending and deletes the znodes.
  virtual void withdraw(zk::Callback<void> done) = 0;

  // It is this contender's turn. If one of these znodes proves to be gone, contend() is called again.
  void take(const std::vector<std::string>& paths, std::int64_t session_id);
  // With nullopt or an error.
  void refuse(zk::Result<std::optional<Hold>> result);

  [[nodiscard]] Session& session() const { return session_; }
  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] Blocking blocking() const { return blocking_; }

 private:
  Session& session_;
  std::string path_;
  Blocking blocking_ = Blocking::yes;
  zk::Callback<std::optional<Hold>> done_;  // While contending.
  bool is_granted_ = false;                 // Until release(), even after a loss.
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
