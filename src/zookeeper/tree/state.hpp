#pragma once

// The implementation of Tree, private to this module: its data, and the primitive changes from which all operations are
// built. Each primitive updates the index, the sibling lists, the digest, the counters, the undo log and any running
// snapshot.

#include <boost/unordered/unordered_flat_set.hpp>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "zookeeper/tree/access/access_gains.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/tree/acl/acl.hpp"
#include "zookeeper/tree/common/status.hpp"
#include "zookeeper/tree/common/types.hpp"
#include "zookeeper/tree/digest.hpp"
#include "zookeeper/tree/quota.hpp"
#include "zookeeper/tree/quota_excess.hpp"
#include "zookeeper/tree/snapshot.hpp"
#include "zookeeper/tree/store/located.hpp"
#include "zookeeper/tree/store/session_table.hpp"
#include "zookeeper/tree/store/znode_index.hpp"
#include "zookeeper/tree/store/znode_store.hpp"
#include "zookeeper/tree/subtree_removal.hpp"
#include "zookeeper/tree/tree.hpp"
#include "zookeeper/tree/unlinked_ephemerals.hpp"
#include "zookeeper/tree/watches/watch_table.hpp"

namespace quorate::tree {

// Special values of a znode's owner field that mark containers and TTL znodes (protocol 9).
inline constexpr std::int64_t container_owner = INT64_MIN;
inline constexpr std::int64_t ttl_bits = (std::int64_t{1} << 40) - 1;
constexpr bool is_ttl_owner(std::int64_t owner) {
  return (static_cast<std::uint64_t>(owner) >> 56) == 0xFF;
}
constexpr bool is_ephemeral_owner(std::int64_t owner) {
  return owner != 0 && owner != container_owner && !is_ttl_owner(owner);
}
constexpr std::int64_t ttl_owner(std::int64_t ttl) {
  return static_cast<std::int64_t>((std::uint64_t{0xFF} << 56) | static_cast<std::uint64_t>(ttl));
}

struct NewZnode {
  Located parent;
  std::uint64_t key = 0;
  std::string_view path;  // Includes any sequence number.
  std::string_view name;
  ByteView data;
  AclId acl{};  // The znode takes over one reference to this ACL.
  std::int64_t owner = 0;
  Zxid zxid{};
  WallTime time{};
  const Stat* imported = nullptr;  // See Create::imported.
  bool is_sequential = false;
};

// Increments a version. It skips -1, which means "any version" in requests (protocol 4.4).
[[nodiscard]] std::int32_t next_version(std::int32_t version);

// The information needed to undo one primitive change.
struct Undo {
  enum class Kind : std::uint8_t { created, erased, data, acl, counter, quota_added, quota_removed };
  Kind kind{};
  bool null_data = false;
  SlotNumber slot = no_slot;
  SlotNumber parent = no_slot;
  std::uint64_t key = 0;
  Zxid zxid{};  // The old pzxid of the parent, or the old mzxid of the znode.
  WallTime mtime{};
  std::int64_t counter = 0;  // The old create counter, version or aversion, depending on `kind`.
  AclId acl{};
  std::size_t text_at = 0;  // The offset in TreeState::undo_texts of the old data or of a quota root's path.
  std::size_t text_bytes = 0;
};

// An intrusive list through Extra's links.
struct ZnodeList {
  SlotNumber first = no_slot;
  std::size_t count = 0;
  std::size_t path_bytes = 0;  // The total length of the paths. Kept only in a session's list of ephemerals.
};

struct PendingEvent {
  EventType type{};
  std::string path;
  AclId acl{};
  AclId parent_acl{};
  Zxid zxid{};
};

// The progress of a running snapshot (design chapter 7). A cursor moves over all znodes and writes them. It skips
// znodes marked with the current epoch: those were written early because they were about to change, or were created
// after the snapshot began. The walk also recomputes the digest.
struct SnapshotWalk {
  std::function<void(const SnapshotItem&)> write;  // Empty in a walk that only checks.
  std::uint64_t terms_left = 0;                    // The initial digest minus the terms visited so far.
  std::size_t acl = 0;                             // ACLs below this id have been checked.
  bool has_found_fault = false;                    // This walk or an earlier one has found corruption.
  bool running = false;
  std::size_t chunk = 0;
  std::uint32_t position = 0;
  std::size_t chunk_end = 0;
  std::uint32_t epoch = 1;  // From 1 to 15. An unmarked znode has epoch 0.
  bool sessions_done = true;
  bool sessions_started = false;
  SessionId session_cursor{};  // Sessions up to here are written.
  // Sessions to skip, because they were written early or are new.
  std::unordered_map<std::int64_t, bool> sessions_excepted;
  std::size_t bare_abandons = 0;  // The number of walks abandoned since all epoch marks were last cleared.
};

// A znode that was read from a snapshot and that finish_loading() has yet to link.
struct LoadedZnode {
  SlotNumber slot = no_slot;
  std::uint32_t image_slot = 0;
  std::uint32_t image_parent = 0;
  std::uint64_t key = 0;
};

struct Loading {
  bool active = false;
  bool has_state = false;
  StateImage state;
  std::vector<TimeCorrection> corrections;  // In the order in which they were read.
  std::vector<LoadedZnode> znodes;
};

// Returns the error for an inconsistent snapshot (I-303).
[[nodiscard]] std::unexpected<Error> corrupt(const std::string& what);
// Validates a znode's name and size, which needs no other znodes.
[[nodiscard]] Result<void> check_shape(const ZnodeImage& image);
struct TreeState;
// Checks the counts in the snapshot's state record against the loaded znodes and sessions, and copies the record into
// `state`.
[[nodiscard]] Result<void> adopt_loaded_state(TreeState& state, std::uint64_t znodes);

struct TreeTime {
  WallTime last{};  // The log time of the newest entry.
  TimeCorrections corrections;
};

struct TreeState {
  explicit TreeState(std::uint64_t secret) : hash_secret(secret) {}

  // --- lookup.cpp
  // The znode at exactly this path; "" is an alias of the root (protocol 3.3).
  [[nodiscard]] Located find(std::string_view path) const;
  [[nodiscard]] Located find_by_key(std::string_view path, std::uint64_t key) const;
  [[nodiscard]] SlotNumber find_child(SlotNumber parent, std::uint64_t key, std::string_view name) const;
  // Computes the path's key. Returns false if no znode can have this path.
  [[nodiscard]] bool key_of_path(std::string_view path, std::uint64_t& key) const;
  [[nodiscard]] bool hash_path(std::string_view path, PathHint& hashed) const;  // Also computes the parent's key.
  [[nodiscard]] bool stands_at(SlotNumber slot, std::string_view path) const;
  [[nodiscard]] std::string path_of(SlotNumber slot) const;
  [[nodiscard]] std::size_t path_length_of(SlotNumber slot) const;  // 0 for the root.
  [[nodiscard]] std::uint64_t key_of(SlotNumber slot) const;

  // Session ids imported from ZooKeeper 3.4.5 or from server 255 look like TTL markers, so this looks them up in the
  // session table. A session outlives its ephemerals, so the answer for a znode never changes.
  [[nodiscard]] bool is_ephemeral(std::int64_t owner) const {
    return is_ephemeral_owner(owner) ||
           (switches.has_ff_sessions && is_ttl_owner(owner) && sessions.find(SessionId{owner}) != nullptr);
  }
  [[nodiscard]] bool is_ttl(std::int64_t owner) const { return is_ttl_owner(owner) && !is_ephemeral(owner); }

  // --- structure.cpp
  [[nodiscard]] Stat stat_of(SlotNumber slot) const;
  [[nodiscard]] std::int64_t owner_of(SlotNumber slot) const;
  [[nodiscard]] std::uint32_t child_count(SlotNumber slot) const;
  [[nodiscard]] std::uint64_t stat_term_of(SlotNumber slot, std::uint64_t key) const;
  [[nodiscard]] std::uint64_t terms_of(SlotNumber slot, std::uint64_t key) const;

  SlotNumber insert(const NewZnode& znode);
  void erase(SlotNumber slot, std::uint64_t key, const Located& parent, std::string_view path, Zxid zxid);
  // Replaces the data without changing version, mzxid or mtime, as quota statistics require (protocol 11).
  void replace_data(const Located& znode, ByteView data);
  // Replaces the data, and sets version, mzxid and mtime.
  void write_data(const Located& znode, ByteView data, std::int32_t version, Zxid zxid, WallTime mtime);
  void log_data(SlotNumber slot);
  void replace_acl(const Located& znode, AclId acl);
  void set_counter(const Located& znode, std::int64_t counter);
  [[nodiscard]] SequenceRange sequence_range() const {
    return switches.has_wide_counters ? SequenceRange::unlimited
           : widens_counters          ? SequenceRange::ten_digits
                                      : SequenceRange::narrow;
  }
  // Returns the counter as the history and dumps get it. One that had wrapped before all counters became wide goes on
  // as if it had not (S-250).
  [[nodiscard]] std::int64_t shown_counter(const Extra& extra) const {
    return switches.has_wide_counters ? static_cast<std::int64_t>(creates_of(extra.create_counter))
                                      : extra.create_counter;
  }
  // Returns the number of the next sequential child. It is negative only in SequenceRange::narrow.
  [[nodiscard]] std::int64_t next_number(const Extra& extra) const {
    return widens_counters ? static_cast<std::int64_t>(creates_of(extra.create_counter)) : shown_counter(extra);
  }
  [[nodiscard]] std::int64_t counter_after_create(std::int64_t counter, bool is_sequential) const;
  [[nodiscard]] ZnodeState state_of(SlotNumber slot) const;

  void count_below(SlotNumber parent, std::int32_t znodes_more, std::int64_t bytes_more);
  void exchange_data(SlotNumber slot, ByteView data);
  void join_siblings(Extra& family, SlotNumber slot);  // Appends the znode as the last child.
  void leave_siblings(Extra& family, SlotNumber slot);
  void link(SlotNumber slot, std::uint64_t key, SlotNumber parent);
  void unlink(SlotNumber slot, std::uint64_t key);
  // The part of unlink() that leaves the ancestors' totals and the owner's list to the caller.
  void detach(Extra& family, SlotNumber slot, std::uint64_t key);
  void enlist(SlotNumber slot, std::int64_t owner);
  void delist(SlotNumber slot, std::int64_t owner);
  void list_push(ZnodeList& list, SlotNumber slot);
  void list_remove(ZnodeList& list, SlotNumber slot);

  // --- multi.cpp
  void begin_undo();
  void commit();
  void roll_back();
  void undo(const Undo& entry);
  void log_undo(const Undo& entry, std::string_view text);

  // --- events.cpp: events fire at once, or in a multi only after it has succeeded.
  void announce(EventType type, std::string_view path, AclId acl, AclId parent_acl, Zxid zxid);
  void announce_to_watchers(EventType type, std::string_view path, AclId acl, AclId parent_acl, Zxid zxid);
  void fire(const Change& change);
  [[nodiscard]] bool has_watchers() const;

  // --- writes.cpp: the operations, used both alone and in a multi. create() and set_data() are the hot path, so their
  // callees are inlined, except for rare paths marked `noinline`.
  [[nodiscard]] bool allows(AclId acl, std::int32_t wanted, CredentialsView credentials) const;
  // Validates a request's ACL. Sets `open` for the common open ACL, and normalises any other into acl_scratch.
  [[nodiscard]] Status judge_acl(AclView acl, CredentialsView credentials, bool& open);
  [[nodiscard]] AclId take_acl(bool open);
  OperationResult create(const ApplyContext& context, const Create& operation);
  OperationResult remove(const ApplyContext& context, const Delete& operation);
  OperationResult remove_subtree(const ApplyContext& context, const Delete& operation, SlotNumber top);
  OperationResult set_data(const ApplyContext& context, const SetData& operation);
  Stat publish_members(const ApplyContext& context, ByteView text);
  OperationResult set_acl(const ApplyContext& context, const SetAcl& operation);
  OperationResult raise_counter(const ApplyContext& context, const RaiseCounter& operation);
  OperationResult check(const ApplyContext& context, const Check& operation) const;
  [[nodiscard]] Status evaluate(CredentialsView credentials, const Check& operation) const;
  // Deletes a znode that has passed all checks, updates its quota and fires the events.
  void remove_checked(SlotNumber slot, std::uint64_t key, const Located& parent, std::string_view path,
                      const ApplyContext& context);
  // Passes `change`, with the present state of the znode, to the context's sink.
  void report(const ApplyContext& context, SlotNumber slot, ZnodeChange&& change) const;

  // --- quota_books.cpp
  // The deepest quota root at or above the path; a null view if there is none.
  [[nodiscard]] std::string_view find_quota_root(std::string_view path) const;
  void quota_created(std::string_view path, std::int64_t data_bytes);
  void quota_erased(std::string_view path, std::int64_t data_bytes);
  void quota_changed(std::string_view path, std::int64_t count, std::int64_t bytes);
  void book(std::string_view path, std::int64_t count, std::int64_t bytes);
  void note_excess(std::string_view subject, const QuotaText& used, bool counts);
  [[nodiscard]] Status check_quota(std::string_view path, std::int64_t count, std::int64_t bytes) const;
  [[nodiscard]] Status check_hard_limits(std::string_view path, std::int64_t count, std::int64_t bytes) const;
  void note_quota_znode(std::string_view path);
  void count_into_stats(std::string_view subject);
  void add_quota_root(std::string_view path);
  void remove_quota_root(std::string_view path);
  void rebuild_quota_roots();
  // Returns the next znode in a preorder traversal of the subtree of `top`, or no_slot at the end.
  [[nodiscard]] SlotNumber next_in_subtree(SlotNumber slot, SlotNumber top) const;

  // --- snapshot_walk.cpp
  [[nodiscard]] bool is_ahead(SlotNumber slot) const;
  // Must be called before a znode changes, so that a running snapshot can write its old state first.
  void before_change(SlotNumber slot) {
    if (walk.running && is_ahead(slot) && znodes.epoch(slot) != walk.epoch) {
      write_early(slot);
    }
  }
  [[gnu::noinline]] void write_early(SlotNumber slot);
  void mark_new(SlotNumber slot);
  void before_session_change(SessionId id);
  void mark_new_session(SessionId id);
  void write_image(SlotNumber slot, std::uint64_t key);
  void write_session(const Session& session);
  void begin_walk(std::function<void(const SnapshotItem&)> write);
  void end_walk(std::size_t bare_abandons);
  void sweep_marks();

  ZnodeStore znodes;
  ZnodeIndex index;
  AclTable acls;
  AccessTable access;
  AccessGains access_gains;
  SessionTable sessions;
  std::unordered_map<std::int64_t, ZnodeList> ephemerals;  // By session; no result depends on the order.
  ZnodeList expirable;                                     // Containers and TTL nodes.
  SlotNumber expire_cursor = no_slot;
  std::deque<UnlinkedEphemerals> leftovers;               // Oldest first.
  std::multimap<std::uint64_t, std::string> quota_roots;  // By the path's key.
  QuotaExcess quota_excess;
  std::vector<WatchTable*> watch_tables;

  std::uint64_t hash_secret = 0;
  SlotNumber root = no_slot;
  std::uint64_t root_path_key = 0;
  Switches switches;
  bool widens_counters = false;  // See Tree::enable_self_widening().
  Zxid last_zxid{};
  TreeTime time;

  std::uint64_t znode_digest = 0;
  std::uint64_t session_digest = 0;
  std::size_t znode_count = 0;
  std::size_t ephemeral_count = 0;
  std::int64_t data_size = 0;  // The total length of all paths and data.

  bool undoing = false;  // True during a multi, when the primitives record their changes in undo_log.
  std::vector<Undo> undo_log;
  std::string undo_texts;
  // Znodes whose old data is already in undo_texts. Tracked only once that is large.
  boost::unordered_flat_set<SlotNumber> undone_data;
  std::uint64_t digest_before_multi = 0;
  std::int64_t data_size_before_multi = 0;
  std::vector<PendingEvent> pending_events;
  RemovalBudget multi_removals;  // What the running multi may still delete recursively.

  std::vector<AclEntry> acl_scratch;
  std::string result_path;  // Backs the result path of the last create.
  std::string multi_paths;  // Backs the result paths of the last multi.

  SnapshotWalk walk;
  Loading loading;
};

}  // namespace quorate::tree
