#pragma once

// How the tree reports what it does to znodes, for the history (H-206). Views are valid during the call.

#include <cstdint>
#include <string_view>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/common/access_rule.hpp"
#include "zookeeper/tree/common/types.hpp"

namespace quorate::tree {

// The values of these three enums are stored in the journal and sent to clients.
enum class ChangeType : std::uint8_t { created = 1, deleted = 2, data = 3, acl = 4, counter = 5 };
enum class ChangeCause : std::uint8_t { request, session_closed, session_expired, cleanup, membership };
enum class ZnodeKind : std::uint8_t { persistent, ephemeral, container, ttl };

// Everything that a znode holds apart from its children.
struct ZnodeState {
  ByteView data{};
  AclView acl{};  // Empty: world:anyone with all permissions.
  ZnodeKind kind = ZnodeKind::persistent;
  std::int64_t owner_or_ttl = 0;  // The session of an ephemeral znode, or the TTL in milliseconds.
  Zxid czxid{};
  Zxid mzxid{};
  WallTime ctime{};
  WallTime mtime{};
  std::int32_t version = 0;
  std::int32_t aversion = 0;
  std::int64_t counter = 0;
};

struct ZnodeChange {
  ChangeType type{};
  std::string_view path{};
  ZnodeState znode{};  // The new state for a create, and the old state for any other change.
  ByteView data{};     // The new data.
  AclView acl{};       // The new ACL, as in ZnodeState.
  // The parent's new create counter for `created`, the new version for `data`, the new aversion for `acl`, and the new
  // counter for `counter`. Unused for `deleted`.
  std::int64_t number = 0;
};

struct ChangeAuthor {
  ChangeCause cause = ChangeCause::request;
  SessionId session{};
  NodeId server{};
  CredentialsView credentials{};
  std::uint64_t cluster_secret = 0;  // Keys the fingerprints of digest logins (H-205).
};

// Receives the changes of every applied entry, in order. It must not influence any result (H-201).
class ChangeSink {
 public:
  virtual ~ChangeSink() = default;

  virtual void begin_entry(Zxid zxid, WallTime time) = 0;
  // Called before the entry's changes. The views stay valid until end_entry().
  virtual void set_author(const ChangeAuthor& author) = 0;
  virtual void add(const ZnodeChange& change) = 0;
  // Reports one rule that was added or removed. An entry changes either znodes or rules.
  virtual void add_rule(const AccessChange& step) = 0;
  // A multi has failed, so the entry has changed nothing.
  virtual void drop_changes() = 0;
  virtual void end_entry() = 0;
  // The entry erases the history before it, so later changes must be stored apart from earlier ones (H-312).
  virtual void separate_later_entries() = 0;
  // Announces that all changes of the current entry will arrive through add_deferred(), while later entries are
  // applied.
  virtual void defer_changes() = 0;
  // These apply to the oldest deferred entry for which end_deferred() has not been called.
  virtual void add_deferred(const ZnodeChange& change) = 0;
  virtual void end_deferred() = 0;
  // A snapshot has replaced the state with that of a later entry.
  virtual void skip_to(Zxid zxid, WallTime time) = 0;
};

}  // namespace quorate::tree
