#pragma once

// Chronicle is the reference model against which the servers are checked (I-502). It applies every committed entry to
// its own naive copy of the data tree, the sessions and each server's write sequence numbers. It keeps all past states,
// so that each reply can be compared with the state at exactly the reply's zxid.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/raft/common/entry.hpp"
#include "simulation/sim/checkers/judges.hpp"
#include "simulation/sim/models/members_model.hpp"
#include "simulation/sim/models/transaction_model.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/tree/testing/access_model.hpp"
#include "zookeeper/tree/testing/tree_model.hpp"
#include "zookeeper/wire/entry/command.hpp"
#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::sim {

// The state of a znode from the zxid `since` until its next version.
struct ZnodeVersion {
  Zxid since{};
  bool exists = false;
  std::string data;
  tree::testing::ModelAcl acl;
  tree::Stat stat;
};

// A change that can fire a watch. If a transaction makes several changes that match one watch, the first change fires
// it.
struct PathChange {
  Zxid zxid{};
  tree::EventType type{};
};

// A change of one znode: it was created or deleted, or its data changed.
struct ZnodeChange {
  tree::EventType type{};
  std::string path;

  friend auto operator<=>(const ZnodeChange&, const ZnodeChange&) = default;
};

// The result of applying one entry.
struct Written {
  wire::CommandKind kind{};
  bool is_void = true;  // True if the entry is not a command, or if its command had no effect.
  SessionId session{};
  std::int32_t xid = 0;
  wire::Opcode opcode{};
  tree::Status status = tree::Status::ok;
  std::vector<tree::testing::ModelResult> results;  // One for each operation.
  std::vector<wire::Opcode> opcodes;                // The opcodes within a multi.
  std::int32_t timeout_ms = 0;                      // If this entry expires a session, that session's timeout.
  std::int64_t ended_ttl_ms = 0;                    // If this entry deletes an expired TTL znode, its TTL.
  Zxid ended_mzxid{};                               // The mzxid of that TTL znode.
  std::uint32_t level = 0;                          // The feature level that this entry raises the cluster to.
  bool is_extension = false;                        // The request uses one of ClickHouse Keeper's opcodes.
  std::int64_t erases_before_ms = 0;  // If this entry erases history, the time before which it erases (H-311).
  // The entry's changes, in order. When a session ends, a server may delete the ephemerals in another order than this
  // (protocol 7.4).
  std::vector<ZnodeChange> changes;
  std::vector<std::pair<tree::ChangeType, std::string>> history;  // Like `changes`, plus ACL and counter changes.
  // Set if the write was skipped because it did not have its server's next sequence number. Holds that server's last
  // accepted sequence number, if any, which the skipped write must not advance.
  std::optional<formats::StreamPosition> stays;

  [[nodiscard]] bool ends_session() const {
    return kind == wire::CommandKind::expire_session || opcode == wire::Opcode::close_session;
  }
};

class Chronicle {
 public:
  explicit Chronicle(Judges& judges);

  // Must be called once for every committed entry, in log order.
  const Written& committed(const raft::Entry& entry);
  // Says that the tree begins with a hold on locks.
  void begin_with_lock_hold(std::int32_t timeout_ms);
  // Says that a new client takes over this session with each resume, as the links of the HTTP gateway do (W-203).
  void restart_xids_on_resume(SessionId session) { relayed_.insert(session); }
  [[nodiscard]] const MembersModel& members() const { return members_; }
  [[nodiscard]] const tree::testing::TreeModel& tree() const { return tree_; }

  // Counts the session expiries that had no effect, because the client resumed the session after the leader had decided
  // to expire it.
  [[nodiscard]] std::uint64_t outlived() const { return outlived_; }
  [[nodiscard]] Zxid last() const { return Zxid{static_cast<std::int64_t>(written_.size()) - 1}; }
  // Returns the access rules as of the zxid `at`.
  [[nodiscard]] const tree::testing::AccessModel& access(Zxid at) const { return (--access_.upper_bound(at))->second; }
  // Returns null if no entry with this zxid is committed.
  [[nodiscard]] const Written* find(Zxid zxid) const;
  // Returns the znode as of the zxid `at`, or null if it did not exist then.
  [[nodiscard]] const ZnodeVersion* find(std::string_view path, Zxid at) const;
  [[nodiscard]] std::vector<std::string> children(std::string_view path, Zxid at) const;
  // Returns the first change after `since` that fires a data watch on `path`, or a child watch if `of_children` is set.
  [[nodiscard]] std::optional<PathChange> first_change(std::string_view path, bool of_children, Zxid since) const;

  [[nodiscard]] const tree::testing::ModelSession* find_session(SessionId id) const;
  [[nodiscard]] const std::map<std::int64_t, tree::testing::ModelSession>& sessions() const { return tree_.sessions; }
  // Returns whether there are containers or TTL znodes that a leader will eventually delete unless they are changed.
  [[nodiscard]] bool has_passing_znodes() const;
  // Returns whether the session's write with this xid can still be executed. `generation` is the session's generation
  // when the write was sent. Each reconnect increments the generation, which invalidates earlier writes.
  [[nodiscard]] bool may_come(SessionId session, std::int32_t xid, std::uint32_t generation) const;
  // Returns whether the session's write with this xid is in the log, with or without effect.
  [[nodiscard]] bool holds(SessionId session, std::int32_t xid) const {
    return requests_.contains({raw(session), xid});
  }

 private:
  struct Past {
    std::vector<ZnodeVersion> versions;
    std::vector<PathChange> data;
    std::vector<PathChange> children;
  };
  struct Stream {
    formats::StreamId id;
    std::uint64_t number = 0;
  };

  void configure(const raft::Entry& entry, Written& written);
  void carry_out(const raft::Entry& entry, Written& written);
  void end_change(const std::optional<MembersModel::End>& end, Written& written);
  [[nodiscard]] bool is_next_in_stream(const wire::Command& command);
  void request(const wire::Command& command, Written& written);
  void operate(const wire::Command& command, Written& written);
  void resume(const wire::Command& command, Written& written);
  void expire(const wire::Command& command, const raft::Entry& entry, Written& written);
  void clean_up(const std::string& path, Written& written);
  [[nodiscard]] bool has_level(const wire::Command& command, std::uint32_t needed);
  void judge_order(const wire::Command& command);
  void remember(Zxid zxid);
  void remember_version(const std::string& path, Zxid zxid);

  Judges& judges_;
  tree::testing::TreeModel tree_;
  MembersModel members_;
  TransactionModel transactions_;
  std::map<Zxid, tree::testing::AccessModel> access_{{Zxid{}, {}}};
  std::map<NodeId, Stream> streams_;
  std::map<std::string, Past, std::less<>> past_;
  std::vector<Written> written_;                              // The result of each entry, by log index.
  std::set<std::pair<std::int64_t, std::int32_t>> requests_;  // The session and xid of every request in the log.
  std::map<std::int64_t, std::int32_t> newest_xid_;           // The xid of each session's last executed write.
  std::set<SessionId> relayed_;                               // The sessions whose xids start again with each resume.
  std::uint64_t outlived_ = 0;
  std::uint32_t level_ = 0;
  std::set<NodeId> with_abandoned_commands_;  // The servers of which a leader has abandoned a command.
  tree::ApplyContext context_;
  std::vector<tree::Identity> identities_;
  wire::DecodeScratch scratch_;
  wire::Request request_;
};

}  // namespace quorate::sim
