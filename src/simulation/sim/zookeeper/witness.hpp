#pragma once

// Witness checks one client's replies and watch events against Chronicle, the reference model of the tree. Replies must
// come in request order. Each must match the tree at its zxid, and zxids must never decrease. Every watched change must
// produce its event (I-201 to I-210, I-302, I-502).

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "simulation/sim/zookeeper/chronicle.hpp"
#include "simulation/sim/zookeeper/keeper_model.hpp"
#include "simulation/sim/zookeeper/user_requests.hpp"
#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::sim {

struct Call {
  std::int32_t xid = 0;
  wire::Opcode opcode{};
  std::string path = {};         // The path that a read asks for.
  bool watches = false;          // The read sets a one-shot watch.
  std::int32_t mode = 0;         // The mode of addWatch, or the watcher type of removeWatches.
  bool is_linearizable = false;  // True for a write, a sync, and a read that is linearizable or follows a sync.
  Zxid floor{};                  // The highest zxid in any client's reply before this call was sent.

  // For ClickHouse Keeper's extensions: the single read, or all reads of a multiRead.
  std::vector<KeeperRead> keeper_reads = {};
};

// A frame from a server, without its length prefix.
struct UserReply {
  std::int32_t xid = 0;
  Zxid zxid{};
  tree::Status status = tree::Status::ok;
  ByteView whole;  // The header and the body.
  ByteView body;

  // Returns whether the request was refused without being executed.
  [[nodiscard]] bool is_refusal() const {
    return status == tree::Status::operation_timeout || status == tree::Status::system_error;
  }
};
[[nodiscard]] UserReply parse_reply(ByteView payload);

class Witness {
 public:
  Witness(const Chronicle& chronicle, Judges& judges, std::string name)
      : chronicle_(chronicle), judges_(judges), name_(std::move(name)) {}

  // ---- The session.
  void begins(SessionId session);
  // Must be called when the session resumes on a new connection. Events missed meanwhile are not expected until
  // setWatches.
  void resumes();
  [[nodiscard]] bool has_watches() const { return !watches_.empty(); }
  [[nodiscard]] WatchLists watch_lists() const;
  // Must be called when a server reports the session as expired. Checks that the session has really ended.
  void is_refused();

  // ---- Replies and events.
  void event(const UserReply& event);
  void reply(const Call& call, const UserReply& reply);

  // Returns the highest zxid that the client has seen.
  [[nodiscard]] Zxid seen() const { return seen_; }

  // Counts of the replies to ClickHouse Keeper's extensions, for the report.
  [[nodiscard]] std::uint64_t keeper_reads() const { return keeper_reads_; }

  // Checks at the end of a run that no refused write is in the log (I-204).
  void judge_refusals() const;

 private:
  struct Watch {
    std::string path;
    tree::WatchKind kind{};
    bool of_absent = false;  // The watch was set by exists() on a znode that did not exist.
    Zxid since{};

    [[nodiscard]] bool of_children() const { return kind == tree::WatchKind::child; }
    // Returns whether the watch is persistent: it fires until it is removed or the connection is lost (protocol 7.5).
    [[nodiscard]] bool lasts() const {
      return kind == tree::WatchKind::persistent || kind == tree::WatchKind::persistent_recursive;
    }
    // Returns whether `event` at `zxid` fires this watch, which must be persistent.
    [[nodiscard]] bool hears_of(const ZnodeChange& event, Zxid zxid) const;
  };

  void violate(const char* invariant, const std::string& words) const;
  void judge_time(const Call& call, const UserReply& reply);
  void judge_write(const Call& call, const UserReply& reply);
  void judge_children(const Call& call, const UserReply& reply);
  void check_keeper_reads(const Call& call, const UserReply& reply);
  void check_keeper_flags(const UserReply& reply);
  void judge_bytes(const Call& call, const UserReply& reply, const std::string& expected);
  void judge_watches(Zxid zxid);
  void judge_lasting_watches(Zxid zxid);
  [[nodiscard]] std::vector<ZnodeChange> lasting_events(Zxid zxid) const;
  void judge_watches_set(Zxid zxid);
  void missed_event(tree::EventType type, std::string_view path);
  [[nodiscard]] std::string expected_read(const Call& call, const UserReply& reply) const;
  void add_watch(const Call& call, const UserReply& reply);
  void add_keeper_watches(const Call& call, const UserReply& reply);
  void put_watch(Watch&& watch);
  [[nodiscard]] std::optional<PathChange> first_change(const Watch& watch) const;

  const Chronicle& chronicle_;
  Judges& judges_;
  std::string name_;
  SessionId session_{};
  Zxid seen_{};
  std::optional<Zxid> read_at_;  // The zxid of the client's last read.
  std::vector<Watch> watches_;   // At most one watch for each path and kind.
  // `heard_` holds the events of persistent watches that have arrived since the last reply. Events up to the zxid
  // `judged_` have already been checked.
  std::vector<std::pair<Zxid, ZnodeChange>> heard_;
  Zxid judged_{};
  bool is_catching_up_ = false;
  std::vector<std::pair<SessionId, std::int32_t>> refused_;
  // True if the server did not advertise Keeper's write operations when the client last read /keeper/feature_flags.
  // Only then may the server refuse them as unimplemented.
  std::uint64_t keeper_reads_ = 0;
};

}  // namespace quorate::sim
