#pragma once

// What one client is told, held against the log: answers in the order of the calls, each from exactly one state, never
// an older one than before, and no change without its event (I-201 to I-210, I-302, I-502). It believes the chronicle
// and no server.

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
  std::string path = {};         // Of a read.
  bool watches = false;          // It sets a one-shot watch.
  std::int32_t mode = 0;         // Of addWatch; the type of removeWatches.
  bool is_linearizable = false;  // A write, a sync, or a read behind a sync.
  Zxid floor{};                  // The newest state that anybody was told of by such a call before this one.

  std::vector<KeeperRead> keeper_reads = {};  // A read of ClickHouse Keeper's, or the elements of a multiRead.
};

// A frame from a server behind its length.
struct UserReply {
  std::int32_t xid = 0;
  Zxid zxid{};
  tree::Status status = tree::Status::ok;
  ByteView whole;  // With the header.
  ByteView body;

  // The request was not executed. Unimplemented: the cluster lacks the feature level for it.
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

  // ---- Its connection.
  void begins(SessionId session);
  // On another connection; events are made up for once its watches are set there again.
  void resumes();
  [[nodiscard]] bool has_watches() const { return !watches_.empty(); }
  [[nodiscard]] WatchLists watch_lists() const;
  // The server said that the session has ended.
  void is_refused();

  // ---- What it is told.
  void event(const UserReply& event);
  void reply(const Call& call, const UserReply& reply);

  // Of its newest state.
  [[nodiscard]] Zxid seen() const { return seen_; }

  // Replies to ClickHouse Keeper's extensions, for the report.
  [[nodiscard]] std::uint64_t keeper_reads() const { return keeper_reads_; }
  [[nodiscard]] std::uint64_t early_keeper_writes() const { return early_keeper_writes_; }

  // At the end of a run: writes that were refused are not in the log (I-204).
  void judge_refusals() const;

 private:
  struct Watch {
    std::string path;
    tree::WatchKind kind{};
    bool of_absent = false;  // exists() found nothing there.
    Zxid since{};

    [[nodiscard]] bool of_children() const { return kind == tree::WatchKind::child; }
    // Until it is removed or the connection is lost (protocol 7.5); the others have one event.
    [[nodiscard]] bool lasts() const {
      return kind == tree::WatchKind::persistent || kind == tree::WatchKind::persistent_recursive;
    }
    // Of one that lasts.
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
  std::optional<Zxid> read_at_;  // The state that its last read has seen.
  std::vector<Watch> watches_;   // Each path and kind once.
  // Of the watches that last: what was told since the newest answer, and the state up to which it was judged.
  std::vector<std::pair<Zxid, ZnodeChange>> heard_;
  Zxid judged_{};
  bool is_catching_up_ = false;
  std::vector<std::pair<SessionId, std::int32_t>> refused_;
  // The feature flags that it read last lack Keeper's writes, so the server may refuse them.
  bool lacks_keeper_writes_ = false;
  std::uint64_t keeper_reads_ = 0;
  std::uint64_t early_keeper_writes_ = 0;
};

}  // namespace quorate::sim
