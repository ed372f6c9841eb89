#pragma once

// Access control: evaluation, normalisation and interning (protocol 6).

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "zookeeper/tree/acl/address.hpp"
#include "zookeeper/tree/common/status.hpp"
#include "zookeeper/tree/common/types.hpp"

namespace quorate::tree {

inline constexpr AclId open_acl{0};  // world:anyone with all permissions, which nearly every znode has.

// Returns whether the scheme validates its id. A null id then fails with marshalling_error (protocol 6.4). Unknown
// schemes and `auth` ignore the id.
[[nodiscard]] bool looks_at_id(std::string_view scheme);

// Stores each distinct ACL once, with a reference count. Ids are small, and are freed for reuse when their count drops
// to zero, except while the table is frozen for a snapshot (design 7). open_acl always exists and is not counted.
class AclTable {
 public:
  AclTable();

  // Removes duplicates, expands `auth` from the credentials, and validates each id (protocol 6.4). On success, `into`
  // holds the result as views into the arguments. Returns marshalling_error if a required id is null, and invalid_acl
  // for an invalid list or an expansion beyond 1 MiB (S-204).
  [[nodiscard]] static Status normalise(AclView acl, CredentialsView credentials, std::vector<AclEntry>& into);

  // Returns the ACL's id and adds a reference. The time is logarithmic in the number of ACLs, even for crafted ones
  // (S-208).
  AclId intern(AclView acl);
  void retain(AclId id);
  void release(AclId id);
  // The view is valid until the ACL's last reference is released.
  [[nodiscard]] AclView entries(AclId id) const;

  // Checks a permission (protocol 6.2). The caller handles skipACL. Permissions of world:anyone need no string
  // comparison.
  [[nodiscard]] bool allows(AclId id, std::int32_t wanted, CredentialsView credentials) const {
    return id == open_acl ? allows_open(wanted, credentials) : allows_listed(id, wanted, credentials);
  }

  // Returns whether any ACL has a digest entry with this id, which is "user:hash". The time is logarithmic.
  [[nodiscard]] bool names_digest_id(std::string_view id) const;
  // The same for an entry of this user with any hash.
  [[nodiscard]] bool names_digest_user(std::string_view user) const;

  // Hash of the list's contents, equal on every replica; the digest uses it in place of the id.
  [[nodiscard]] std::uint64_t content_hash(AclId id) const;
  // Returns false if the ACL's bytes no longer match its content hash. An unused id counts as intact.
  [[nodiscard]] bool is_intact(AclId id) const;

  // While the table is frozen, unreferenced ids are not freed, because a snapshot may still write znodes that use them.
  void freeze();
  void thaw();

  // Visits every stored ACL in ascending id order, for a snapshot. This includes open_acl and those kept by freeze().
  void for_each(const std::function<void(AclId, AclView)>& visit) const;
  // Adds an ACL from a snapshot, without references. Call retain() afterwards for each znode that uses it. Returns
  // false if the id or the ACL is a duplicate, or if the id is implausibly large.
  [[nodiscard]] bool restore(AclId id, AclView acl);
  // Returns whether an ACL has this id. Use it to validate ids from stored data.
  [[nodiscard]] bool contains(AclId id) const;
  // Frees the restored ACLs that no znode uses. Call it after the last znode is loaded.
  void finish_restore();

  // Returns an exclusive upper bound of the ids in use.
  [[nodiscard]] std::size_t id_end() const { return lists_.size(); }
  [[nodiscard]] std::size_t size() const { return by_text_.size(); }
  [[nodiscard]] std::size_t bytes() const;       // Memory held.
  [[nodiscard]] std::size_t live_bytes() const;  // An O(1) estimate of bytes().

 private:
  // `text` is the ACL's canonical encoding, so equal ACLs have equal texts. The entries are views into it.
  struct List {
    std::unique_ptr<char[]> text;
    std::size_t text_bytes = 0;
    std::vector<AclEntry> entries;
    std::vector<AddressPrefix> networks;  // The parsed ids of the `ip` entries, in order.
    std::uint64_t hash = 0;
    std::uint64_t users = 0;
    std::int32_t anyone = 0;  // The union of world:anyone's permissions.
  };

  // The id of a digest entry, as a view into its list, and that list's id.
  using DigestUse = std::pair<std::string_view, AclId>;

  [[nodiscard]] static bool allows_open(std::int32_t wanted, CredentialsView credentials);
  [[nodiscard]] bool allows_listed(AclId id, std::int32_t wanted, CredentialsView credentials) const;
  [[nodiscard]] static bool admits(const List& rules, std::int32_t wanted, const Identity& credential);
  [[nodiscard]] const List& list(AclId id) const;
  void encode(AclView acl);
  void place(AclId id, AclView acl);
  void forget(AclId id);

  std::vector<std::unique_ptr<List>> lists_;   // By id; null where the id is free.
  std::map<std::string_view, AclId> by_text_;  // A tree, so that crafted ACLs cannot cause hash collisions.
  std::set<DigestUse> digest_uses_;
  std::vector<AclId> free_;
  std::vector<AclId> frozen_free_;
  std::string scratch_;  // The encoding of the list that is looked up.
  std::size_t text_bytes_ = 0;
  bool frozen_ = false;
};

// Whether a credential satisfies an ACL entry's id under its scheme's rule (protocol 6.3: equality, or the address
// prefix for `ip`).
[[nodiscard]] bool matches(const Identity& acl_identity, const Identity& credential);

// Returns whether `id` is valid in an ACL entry of `scheme` (protocol 6.3). For sasl and x509, which must be enabled,
// see scheme_ids.hpp instead.
[[nodiscard]] bool is_valid_acl_id(std::string_view scheme, std::string_view id);

}  // namespace quorate::tree
