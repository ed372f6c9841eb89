#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "replica/common/credentials.hpp"
#include "tree/tree.hpp"

namespace quorate::replica {

// SessionLogins remembers who has used each live session, and finds the sessions of revoked identities. Closing
// their connections is not enough, because a session can be resumed under another login, and would keep its locks.
//
// This is not replicated state. A server knows the logins of its own connections, and those with which any client has
// created an ephemeral. Any server that knows of a revoked login ends the session with an ordinary entry.
class SessionLogins {
 public:
  static constexpr std::size_t logins_max = 4;  // For one session. The first one and the latest ones are kept.
  static constexpr std::size_t writers_max = 4;

  explicit SessionLogins(const tree::Tree& tree) : tree_(tree) {}

  void note(SessionId session, tree::CredentialsView credentials);
  // Call it after a write with a login has been applied.
  void note_write(SessionId session, tree::CredentialsView credentials, bool may_have_created);
  void forget(SessionId session) { logins_.erase(session); }
  // Forgets the sessions that the tree lacks. Call it when the tree has been replaced.
  void prune();

  // Marks the sessions of the identities that have been revoked since the last call.
  void find_revoked();
  // Returns some marked sessions to end now. Each comes again a second later if it still exists.
  [[nodiscard]] std::vector<SessionId> take_due(MonoTime now);
  [[nodiscard]] bool has_revoked() const { return !revoked_.empty(); }

  // The first few distinct logins, other than operators, whose writes this server has applied since it started.
  [[nodiscard]] tree::CredentialsView writers() const { return writers_.view(); }

 private:
  struct Attempt {
    std::uint32_t generation = 0;
    MonoTime repeat_at{};
  };

  const tree::Tree& tree_;
  std::map<SessionId, std::vector<Credentials>> logins_;
  std::map<SessionId, Attempt> revoked_;
  std::uint64_t checked_rules_ = 0;  // AccessTable::logins_digest() at the last find_revoked().
  Credentials writers_;
  SessionId last_writer_{};
};

}  // namespace quorate::replica
