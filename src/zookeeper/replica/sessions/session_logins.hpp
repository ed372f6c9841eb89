#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "zookeeper/replica/common/credentials.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::replica {

// SessionLogins remembers who has used each live session, and finds the sessions of revoked identities. Closing
// their connections is not enough, because a session can be resumed under another login, and would keep its locks.
//
// This is not replicated state. A server knows the logins of its own connections, and those with which any client has
// created an ephemeral. Any server that knows of a revoked login revokes the session with an entry.
class SessionLogins {
 public:
  static constexpr std::size_t logins_max = 4;  // For one session. The first one and the latest ones are kept.
  static constexpr std::size_t writers_max = 4;
  static constexpr std::size_t recent_max = 1024;

  explicit SessionLogins(const tree::Tree& tree) : tree_(tree) {}

  void note(SessionId session, tree::CredentialsView credentials);
  // Call it after a write with a login has been applied.
  void note_write(SessionId session, tree::CredentialsView credentials, bool may_have_created);
  // Whether `login` is known to have been used with the session.
  [[nodiscard]] bool has_used(SessionId session, const tree::Identity& login) const;
  void forget(SessionId session) { logins_.erase(session); }
  // Forgets the sessions that the tree lacks. Call it when the tree has been replaced.
  void prune();

  // Marks the sessions of the identities that have been revoked since the last call.
  void find_revoked();
  // Returns a batch of marked sessions. Each is returned once a second until its revocation has been applied.
  [[nodiscard]] std::vector<SessionId> take_due(MonoTime now);
  [[nodiscard]] bool has_revoked() const { return !revoked_.empty(); }
  [[nodiscard]] bool is_revoked(SessionId session) const { return revoked_.contains(session); }

  // Visits the logins that this server has seen lately, also those whose sessions have ended. A login with a
  // certificate comes with that certificate's mark.
  void for_each_recent(const std::function<void(tree::CredentialsView)>& visit) const;

  // The first few distinct logins, other than operators, whose writes this server has applied since it started.
  [[nodiscard]] tree::CredentialsView writers() const { return writers_.view(); }

 private:
  struct Attempt {
    std::uint32_t generation = 0;
    MonoTime repeat_at{};
  };

  void note_recent(tree::CredentialsView credentials);

  const tree::Tree& tree_;
  std::map<SessionId, std::vector<Credentials>> logins_;
  std::map<SessionId, Attempt> revoked_;
  std::uint64_t checked_rules_ = 0;  // AccessTable::logins_digest() at the last find_revoked().
  Credentials writers_;
  // Each element has a scheme, an id and a certificate's mark. When `recent_` is full, it replaces `less_recent_`.
  std::set<std::array<std::string, 3>> recent_;
  std::set<std::array<std::string, 3>> less_recent_;
  SessionId last_writer_{};
};

}  // namespace quorate::replica
