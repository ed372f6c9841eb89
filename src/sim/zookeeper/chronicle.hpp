#pragma once

// What the log says (I-502): every committed entry carried out once more, by the dumb twin of the data tree and the
// rules of streams and sessions written out in the most obvious way. It remembers all of its past, so whatever a client
// is told can be held against the state of exactly that zxid. It trusts no server.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "formats/disk/snapshot_format.hpp"
#include "raft/common/entry.hpp"
#include "sim/checkers/judges.hpp"
#include "sim/zookeeper/members_model.hpp"
#include "tree/testing/tree_model.hpp"
#include "wire/entry/command.hpp"
#include "wire/zookeeper/requests.hpp"

namespace quorate::sim {

// A znode from some zxid on, until the next one.
struct ZnodeVersion {
  Zxid since{};
  bool exists = false;
  std::string data;
  tree::testing::ModelAcl acl;
  tree::Stat stat;
};

// What watches are there for. Of one zxid the first that concerns a watch counts.
struct PathChange {
  Zxid zxid{};
  tree::EventType type{};
};

// What happened to one znode: it was created, deleted, or its data changed.
struct ZnodeChange {
  tree::EventType type{};
  std::string path;

  friend auto operator<=>(const ZnodeChange&, const ZnodeChange&) = default;
};

// What an entry came to.
struct Written {
  wire::CommandKind kind{};
  bool is_void = true;  // No command, or one without effect.
  SessionId session{};
  std::int32_t xid = 0;
  wire::Opcode opcode{};
  tree::Status status = tree::Status::ok;
  std::vector<tree::testing::ModelResult> results;  // One for each operation.
  std::vector<wire::Opcode> opcodes;                // Of a multi.
  std::int32_t timeout_ms = 0;                      // Of a session that expires.
  std::int64_t ended_ttl_ms = 0;                    // Of a TTL znode that the leader deletes,
  Zxid ended_mzxid{};                               // which was last changed then.
  std::uint32_t level = 0;                          // What everybody is to write from now on.
  bool is_extension = false;                        // It has one of ClickHouse Keeper's opcodes.
  std::int64_t erases_before_ms = 0;                // Of an erasure of the history (H-311).
  std::vector<ZnodeChange> changes;                 // In order; those of a session's end in any (protocol 7.4).
  std::vector<std::pair<tree::ChangeType, std::string>> history;  // In the same order, with ACLs and counters.
  // Of a write out of turn: how far its server's stream is all the same, if it has one.
  std::optional<formats::StreamPosition> stays;

  [[nodiscard]] bool ends_session() const {
    return kind == wire::CommandKind::expire_session || opcode == wire::Opcode::close_session;
  }
};

class Chronicle {
 public:
  explicit Chronicle(Judges& judges);

  // In order, each once.
  const Written& committed(const raft::Entry& entry);
  [[nodiscard]] const MembersModel& members() const { return members_; }
  [[nodiscard]] const tree::testing::TreeModel& tree() const { return tree_; }

  // Expiries that came to nothing, for the session had been resumed behind the decision.
  [[nodiscard]] std::uint64_t outlived() const { return outlived_; }
  // The highest feature level that an entry has raised the cluster to; 0: none.
  [[nodiscard]] std::uint32_t level() const { return level_; }
  [[nodiscard]] Zxid last() const { return Zxid{static_cast<std::int64_t>(written_.size()) - 1}; }
  // Null where nothing is committed.
  [[nodiscard]] const Written* find(Zxid zxid) const;
  // As of that zxid; null: it never existed until then.
  [[nodiscard]] const ZnodeVersion* find(std::string_view path, Zxid at) const;
  [[nodiscard]] std::vector<std::string> children(std::string_view path, Zxid at) const;
  // The first change after `since` that a data watch, or a child watch, on the path is told of.
  [[nodiscard]] std::optional<PathChange> first_change(std::string_view path, bool of_children, Zxid since) const;

  [[nodiscard]] const tree::testing::ModelSession* find_session(SessionId id) const;
  [[nodiscard]] const std::map<std::int64_t, tree::testing::ModelSession>& sessions() const { return tree_.sessions; }
  // Containers and znodes with a TTL that a leader deletes sooner or later, if nobody changes them.
  [[nodiscard]] bool has_passing_znodes() const;
  // A write of the session with this xid, sent in this generation of it, may be carried out yet.
  [[nodiscard]] bool may_come(SessionId session, std::int32_t xid, std::uint32_t generation) const;
  // A write of the session with this xid is in the log, with or without effect.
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
  void check_level(Written& written);
  void judge_order(const wire::Command& command);
  void remember(Zxid zxid);
  void remember_version(const std::string& path, Zxid zxid);

  Judges& judges_;
  tree::testing::TreeModel tree_;
  MembersModel members_;
  std::map<NodeId, Stream> streams_;
  std::map<std::string, Past, std::less<>> past_;
  std::vector<Written> written_;                              // By index.
  std::set<std::pair<std::int64_t, std::int32_t>> requests_;  // Session and xid of all in the log.
  std::map<std::int64_t, std::int32_t> newest_xid_;           // Of what was carried out, by session.
  std::uint64_t outlived_ = 0;
  std::uint32_t level_ = 0;
  tree::ApplyContext context_;
  std::vector<tree::Identity> identities_;
  wire::DecodeScratch scratch_;
  wire::Request request_;
};

}  // namespace quorate::sim
