#pragma once

// Witness checks one client's replies and watch events against Chronicle, the reference model, and trusts no server.
// Replies must come in request order, each from exactly one state that is no older than the previous one. Every watched
// change must have its event (I-201 to I-210, I-302, I-502).

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "base/ids.hpp"
#include "sim/zookeeper/chronicle.hpp"
#include "sim/zookeeper/keeper_model.hpp"
#include "sim/zookeeper/user_requests.hpp"
#include "tree/watches/watch_table.hpp"
#include "wire/zookeeper/opcodes.hpp"

namespace quorate::sim {

struct Call {
  std::int32_t xid = 0;
  wire::Opcode opcode{};
  std::string path = {};         // The path that a read asks for.
  bool watches = false;          // The read sets a one-shot watch.
  std::int32_t mode = 0;         // The mode of addWatch, or the watcher type of removeWatches.
  bool is_linearizable = false;  // True for a write, a sync, and a read that is linearizable or follows a sync.
  Zxid floor{};                  // The highest zxid in any client's reply before this call was sent.

  std::vector<KeeperRead> keeper_reads = {};  // A read of ClickHouse Keeper's, or the elements of a multiRead.
};

// A frame from a server, without its length prefix.
struct UserReply {
  std::int32_t xid = 0;
  Zxid zxid{};
  tree::Status status = tree::Status::ok;
  ByteView whole;  // The header and the body.
  ByteView body;

  // Returns whether the request was refused without being executed. The status `unimplemented` means that the
  // cluster lacks the feature level for it.
  [[nodiscard]] bool is_refusal() const {
    return status == tree::Status::operation_timeout || status == tree::Status::system_error ||
           status == tree::Status::unimplemented;
  }
};
[[nodiscard]] UserReply parse_reply(ByteView payload);

class Witness {
 public:
  Witness(const Chronicle& chronicle, Judges& judges, std::string name)
      : chronicle_(chronicle), judges_(judges), name_(std::move(name)) {}

  // ---- The session.
  void begins(SessionId session);
  // Call it when the session resumes on a new connection. Missed events are due when the watches are set again.
  void resumes();
  [[nodiscard]] bool has_watches() const { return !watches_.empty(); }
  [[nodiscard]] WatchLists watch_lists() const;
  // Call it when a server reports the session as expired.
  void is_refused();

  // ---- Replies and events.
  void event(const UserReply& event);
  void reply(const Call& call, const UserReply& reply);

  // Returns the highest zxid that the client has seen.
  [[nodiscard]] Zxid seen() const { return seen_; }

  // Counts of the replies to ClickHouse Keeper's extensions, for the report.
  [[nodiscard]] std::uint64_t keeper_reads() const { return keeper_reads_; }
  [[nodiscard]] std::uint64_t early_keeper_writes() const { return early_keeper_writes_; }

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
  void check_unimplemented(const Call& call);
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
  // The events of persistent watches since the last reply, and the zxid up to which such events have been checked.
  std::vector<std::pair<Zxid, ZnodeChange>> heard_;
  Zxid judged_{};
  bool is_catching_up_ = false;
  std::vector<std::pair<SessionId, std::int32_t>> refused_;
  // The feature flags that the client read last do not offer Keeper's writes, so the server may refuse those.
  bool lacks_keeper_writes_ = false;
  std::uint64_t keeper_reads_ = 0;
  std::uint64_t early_keeper_writes_ = 0;
};

}  // namespace quorate::sim
