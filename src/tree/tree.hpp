#pragma once

// The replicated state machine's data: znodes, sessions with their ephemerals, ACLs, quotas, clock, switches, streams.
// Deterministic: results depend on state and operation alone. One writer; const functions are the readers'.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "base/executor.hpp"
#include "base/ids.hpp"
#include "base/result.hpp"
#include "tree/acl/acl.hpp"
#include "tree/common/change_sink.hpp"
#include "tree/common/high_counter.hpp"
#include "tree/common/status.hpp"
#include "tree/common/types.hpp"
#include "tree/quota_excess.hpp"
#include "tree/snapshot.hpp"
#include "tree/store/session_table.hpp"
#include "tree/watches/watch_table.hpp"

namespace quorate::tree {

// What Tree::prefetch() has worked out about a path. It is valid for that tree, while the path's bytes stay unchanged.
struct PathHint {
  std::string_view path;  // Empty if no znode but the root can have it.
  std::uint64_t key = 0;
  std::size_t parent_bytes = 0;  // Of the text before the last slash.
  std::uint64_t parent_key = 0;
};

// What stands around an operation when it is applied.
struct ApplyContext {
  Zxid zxid{};
  WallTime time{};  // The cluster time.
  SessionId session{};
  CredentialsView credentials;
  ChangeSink* changes = nullptr;   // Null: nobody keeps a history.
  const PathHint* hint = nullptr;  // Saves hashing again if it views the very bytes of the operation's path.
};

using Operation = std::variant<Create, Delete, SetData, SetAcl, Check, RaiseCounter>;

// The outcome of one operation. `path` is valid until the next call that changes the tree.
struct OperationResult {
  Status status = Status::ok;
  bool is_no_op = false;  // A conditional create or delete that succeeded without changing anything.
  std::string_view path;  // create: the final path, with its sequence number.
  Stat stat;              // create2 and its kin, setData, setACL: as of right after the operation.
};

// A znode as readers see it; views are valid until the next change of the tree.
struct ZnodeView {
  ByteView data;
  Stat stat;
  AclId acl{};
  std::uint64_t child_name_bytes = 0;  // Of all children's names.
};

// Why the server itself may delete a znode, which its Stat does not show.
struct Expiry {
  bool is_container = false;
  std::int64_t ttl_ms = 0;  // 0: it has none.
};

// A child as Tree::for_each_child_after() shows it; views are valid until the next change of the tree.
struct ChildView {
  std::string_view name;
  ByteView data;
  AclId acl{};
  bool has_children = false;
};

// Where clients read who the members are, and change it by reconfig (protocol 12).
inline constexpr std::string_view members_path = "/zookeeper/config";

struct TreeState;  // tree/state.hpp, this room's own.

class Tree {
 public:
  // A fresh store: /, /zookeeper, /zookeeper/quota, /zookeeper/config (protocol 4.1). `hash_secret` keys the path hash
  // (S-205); it is part of the state and equal on all replicas.
  explicit Tree(std::uint64_t hash_secret);
  ~Tree();
  Tree(Tree&&) noexcept;
  Tree& operator=(Tree&&) noexcept;

  // Writes. Each does every check of its table in protocol 3 from "session" on, in that order, then its effect, then
  // fires the attached watch tables. On any other status than ok nothing has changed.
  OperationResult create(const ApplyContext& context, const Create& operation);
  OperationResult remove(const ApplyContext& context, const Delete& operation);
  OperationResult set_data(const ApplyContext& context, const SetData& operation);
  OperationResult set_acl(const ApplyContext& context, const SetAcl& operation);
  OperationResult raise_counter(const ApplyContext& context, const RaiseCounter& operation);
  // All or nothing (protocol 3.14): results has one entry per operation; on failure the codes of protocol 3.14 and
  // nothing changed, nothing fired. Result paths are valid until the next change.
  void multi(const ApplyContext& context, std::span<const Operation> operations, std::vector<OperationResult>& results);
  // Internal deletion of a container or expired TTL node (protocol 3.17), re-validated against the clock in `context`.
  Status delete_container(const ApplyContext& context, std::string_view path);

  // Writes the members' text into members_path (protocol 12.1), whose version stays -1.
  Stat publish_members(const ApplyContext& context, ByteView text);

  // For a restore to another point in time (H-507), on a tree that serves nobody. put_back() creates or overwrites a
  // znode that is not ephemeral, and never lowers its counter. Errors: no_node (the znode or its parent), not_empty,
  // no_children_for_ephemerals, bad_arguments.
  Status put_back(std::string_view path, const ZnodeState& wanted);
  Status take_out(std::string_view path);
  // Its views are valid until the next change.
  [[nodiscard]] std::optional<ZnodeState> state_of(std::string_view path) const;

  // Sessions (protocol 8; ).
  // The id is `server` in the top byte and the low 56 bits of context.zxid (design chapter 5); nullopt if it is taken.
  std::optional<SessionId> create_session(const ApplyContext& context, NodeId server, std::int32_t timeout_ms,
                                          const Password& password);
  // Sets owner and timeout and raises the generation: the new one, or session_expired if unknown or the password is
  // wrong.
  Status resume_session(const ApplyContext& context, SessionId id, const Password& password, NodeId server,
                        std::int32_t timeout_ms);
  // Removes the session and all its ephemerals under one zxid. session_expired if there is none.
  // More than `at_once_max` ephemerals are gone as well, but leave work for reclaim(), and their changes are deferred.
  Status close_session(const ApplyContext& context, SessionId id, std::size_t at_once_max = SIZE_MAX);
  // Works off about so many znodes of ended sessions (S-213), which changes no result. `changes` is their sink.
  void reclaim(std::size_t znodes, ChangeSink* changes);
  // While this holds, no snapshot may begin, and digest() is slow.
  [[nodiscard]] bool has_leftovers() const;
  [[nodiscard]] const SessionTable& sessions() const;

  // Quota bookkeeping is part of the writes above (protocol 11).

  // Reads (any thread that holds the reader lock).
  [[nodiscard]] std::optional<ZnodeView> find(std::string_view path) const;
  // Start loading the memory that an operation on `path` will touch, for batches whose paths are known ahead: first
  // prefetch(path) for each of them, then prefetch(hint) for each, then the operations. Only hints: any may be left
  // out, and changes in between do no harm.
  void prefetch(std::string_view path, PathHint& hint) const;
  void prefetch(const PathHint& hint) const;
  // Calls visit with each child's name, in the order of child_order.hpp (creation is a snapshot's order after loading);
  // the number of children, or nullopt without the znode.
  std::optional<std::size_t> for_each_child(std::string_view path,
                                            const std::function<void(std::string_view name)>& visit) const;
  // For walks in slices: visits the children that follow the child named `after`, or all if that is empty, until a
  // visit returns false. New children come last. False: the znode or that child does not exist.
  bool for_each_child_after(std::string_view path, std::string_view after,
                            const std::function<bool(const ChildView&)>& visit) const;
  // Like for_each_child(), with each child's contents, until a visit returns false. Nothing is visited without the
  // znode.
  using ChildVisitor = std::function<bool(std::string_view name, const ZnodeView& child)>;
  void visit_children(std::string_view path, const ChildVisitor& visit) const;
  // The result that the check would have inside a multi of a live session.
  [[nodiscard]] Status check(CredentialsView credentials, const Check& operation) const;
  // Descendants at any depth, the znode itself not counted (protocol 3.19). Kept or counted within the 1 ms rule.
  [[nodiscard]] std::optional<std::int64_t> count_descendants(std::string_view path) const;
  [[nodiscard]] Expiry expiry_of(std::string_view path) const;
  // skipACL, then AclTable::allows.
  [[nodiscard]] bool allows(AclId acl, std::int32_t wanted, CredentialsView credentials) const;
  [[nodiscard]] const AclTable& acls() const;
  // Paths of the session's ephemerals, until a visit returns false.
  void for_each_ephemeral(SessionId id, const std::function<bool(std::string_view path)>& visit) const;
  // Containers and TTL nodes that may be deleted at the log time `now` (protocol 9), at most `limit` of them, resuming
  // where the last call stopped so that no call walks far: a caller that wants them all goes on until it `looked` at
  // all `listed`.
  struct ExpiryLook {
    std::size_t looked = 0;  // How many this call looked at ...
    std::size_t listed = 0;  // ... of how many containers and TTL nodes.
  };
  ExpiryLook find_expired(WallTime now, std::int64_t container_never_used_ms, std::size_t limit,
                          std::vector<std::string>& paths, std::span<const TimeSkip> skips = {});

  // Watches of each front are told of every change before the call that made it returns.
  void attach(WatchTable& table);
  void detach(WatchTable& table);

  // Replicated state beside the znodes.
  [[nodiscard]] const Switches& switches() const;
  void set_switches(const Switches& switches);
  [[nodiscard]] Zxid last_zxid() const;      // Of the newest applied entry, failed ones included.
  [[nodiscard]] WallTime last_time() const;  // Its log time.
  [[nodiscard]] WallTime last_cluster_time() const { return WallTime{raw(last_time()) - corrections().shift_ms()}; }
  [[nodiscard]] const TimeCorrections& corrections() const;
  // Makes `wanted` the cluster time of the newest entry; see TimeCorrections::correct().
  [[nodiscard]] bool correct_time(WallTime wanted, WallTime since);
  // For a restore to a point after corrections that the backup lacks.
  void set_corrections(TimeCorrections corrections);
  // Every applied entry calls this once, before its operation: the zxid and clock move even if the operation fails.
  void advance(Zxid zxid, WallTime time);

  // The incremental digest of the whole state (I-301), and the same computed from scratch.
  [[nodiscard]] std::uint64_t digest() const;
  [[nodiscard]] std::uint64_t recompute_digest() const;

  // The same on all replicas. No client may learn it.
  [[nodiscard]] std::uint64_t hash_secret() const;

  // Figures for mntr and srvr.
  [[nodiscard]] std::size_t znode_count() const;  // The root counted once.
  [[nodiscard]] std::size_t ephemeral_count() const;
  [[nodiscard]] std::size_t ephemeral_count(SessionId owner) const;
  // The total length of the paths of the session's ephemerals. O(1).
  [[nodiscard]] std::size_t ephemeral_path_bytes(SessionId owner) const;
  [[nodiscard]] std::int64_t approximate_data_size() const;  // Path lengths and data lengths.
  [[nodiscard]] std::size_t memory_bytes() const;            // Walks over all ACLs.
  // What znodes, ACLs and sessions hold, about: the same but for memory that deletes left and creates will take. O(1),
  // for a budget (S-206).
  [[nodiscard]] std::size_t live_bytes() const;
  // The memory that deletes have left and that has not gone back to the system. O(1).
  [[nodiscard]] std::size_t idle_bytes() const;
  // Gives some of that back, in a few milliseconds at most. It changes nothing that a reader of the tree can see.
  void trim_memory();
  [[nodiscard]] std::size_t expirable_count() const;  // Containers and TTL znodes.
  // The znodes whose sequence counters are at least HighCounter::warning_from (S-240): how many there are, and the
  // HighCounter::listed_max highest in descending order. Neither walks the tree.
  [[nodiscard]] std::size_t high_counter_count() const;
  [[nodiscard]] std::vector<HighCounter> high_counters(CredentialsView credentials = {}) const;
  // Since this object was made; for the log.
  [[nodiscard]] const QuotaExcess& quota_excess() const;

  // Snapshots: see snapshot.hpp. At most one runs at a time.
  // Freezes the state as of now; nothing is copied but what is small. `write` gets every image exactly once, in any
  // order: from step(), and from changing operations that touch a znode that was not yet written.
  void begin_snapshot(std::function<void(const SnapshotItem&)> write);
  // Writes up to `items` more; true when everything was written and the snapshot has ended.
  bool step_snapshot(std::size_t items);
  void abandon_snapshot();
  [[nodiscard]] bool snapshot_running() const;
  // Continues or begins a walk that writes nothing, by up to `items`; true when it has ended. It waits for a snapshot.
  bool step_check(std::size_t items);
  // False once either kind of walk has found that the contents do not match the digest.
  [[nodiscard]] bool is_intact() const;

  // Loading: items in any order into an empty tree made by for_loading(); then finish_loading links and checks the
  // structure (I-303), side by side where the executor can, and refuses what does not hold together.
  static Tree for_loading();
  Result<void> load(const SnapshotItem& item);
  Result<void> finish_loading(const Executor& executor = {});

 private:
  friend class Mirror;
  friend class SnapshotChecker;

  explicit Tree(std::unique_ptr<TreeState> state);

  std::unique_ptr<TreeState> state_;
};

}  // namespace quorate::tree
