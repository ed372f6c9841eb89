#pragma once

#include <cstddef>
#include <cstdint>
#include <quorate/error.hpp>
#include <quorate/types.hpp>
#include <string>
#include <string_view>

namespace quorate::subtree {

// The progress of a move, which tells the user what is left behind if it stops now.
struct MoveState {
  enum class Stage : std::uint8_t {
    untouched,
    unconfirmed,  // The move was sent as a single transaction, and no reply has arrived.
    copying,      // The copy may be incomplete. Nothing was deleted.
    copied,       // The copy is complete. Nothing was deleted.
    deleting,     // The copy is complete, and a part of the source may be gone.
    moved,        // The znodes have moved, and only the quotas are left to move.
  };

  Stage stage = Stage::untouched;
  std::size_t znodes = 0;
  std::size_t deleted = 0;        // The number of confirmed deletes.
  bool may_have_deleted = false;  // A further delete was sent and not answered.
  std::string first_parent{};     // The topmost missing ancestor that the move creates, or empty if there is none.
};

// The interface to the program that runs an operation: a command, the console or the simulator. Its methods are called
// on the session's thread.
class Host {
 public:
  virtual ~Host() = default;

  // Reports that the result will fall short of what the user may expect. The operation continues. `message` may contain
  // unescaped paths.
  virtual void warn(const std::string& message) = 0;
  // Reports the start of a phase, for a progress display. `step` is its name, such as "deleting". `total` is the amount
  // of work in `unit` ("znodes" or "requests"), or 0 if the amount is unknown.
  virtual void begin_step(std::string_view /*step*/, std::string_view /*unit*/, std::size_t /*total*/) {}
  virtual void advance() {}
  // Reports that a move enters a new stage. It is called before that stage's first write is sent, so the host always
  // knows what an interruption could leave behind.
  virtual void on_move(const MoveState& /*state*/) {}

  // Called when some znodes need a temporary ACL entry so that this session can finish writing them (U-304). If
  // `may_log_in` is true, the host may add a login to the session, and pass ACL entries that match the login to `done`.
  // If the host passes no entries, the session's existing logins are used.
  virtual void before_grants(bool /*may_log_in*/, zk::Callback<zk::Acl> done) { done(zk::Acl()); }
  // Whether the user has asked to stop. If so, the operation sends no further multi, cleans up, and fails with
  // `cancelled`.
  [[nodiscard]] virtual bool is_interrupted() const { return false; }
};

}  // namespace quorate::subtree
