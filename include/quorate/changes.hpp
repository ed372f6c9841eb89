#pragma once

// The values of Quorate's history (docs/history.md): what Client::changes() and ChangeFeed return.

#include <compare>
#include <cstdint>
#include <optional>
#include <quorate/types.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::zk {

// A place in the history, which means the same on every server of a cluster. As a border it lies just before the change
// that has it, so {zxid + 1, 0} follows everything up to `zxid`.
struct Position {
  std::int64_t zxid = 0;
  std::int32_t ordinal = 0;  // Counts the changes of one transaction from 0.

  friend auto operator<=>(const Position&, const Position&) = default;
};

enum class ChangeType : std::uint8_t {
  created = 1,
  deleted = 2,
  data_changed = 3,
  acl_changed = 4,
  counter_raised = 5
};

enum class ChangeCause : std::uint8_t {
  request = 0,
  session_closed = 1,
  session_expired = 2,
  cleanup = 3,     // The server deleted an empty container, or a znode whose TTL was over.
  membership = 4,  // The server wrote /zookeeper/config.
};

enum class ZnodeKind : std::uint8_t { persistent = 0, ephemeral = 1, container = 2, ttl = 3 };

namespace detail {

// A counter of 64 bits is kept as the value that one of 32 bits would have, and the number of times that has wrapped.
[[nodiscard]] constexpr std::int64_t joined_counter(std::int32_t narrow, std::int32_t wraps) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(narrow) + (static_cast<std::uint64_t>(wraps) << 32U));
}
constexpr void split_counter(std::int64_t wide, std::int32_t& narrow, std::int32_t& wraps) {
  narrow = static_cast<std::int32_t>(wide);
  wraps = static_cast<std::int32_t>((static_cast<std::uint64_t>(wide) - static_cast<std::uint64_t>(narrow)) >> 32U);
}

}  // namespace detail

// A znode as it was just before or just after a change.
struct ZnodeImage {
  std::string data{};
  bool has_data = false;  // False: the data was not asked for, or the caller may not read it.
  bool is_null = false;
  std::int32_t data_length = 0;  // Also without `has_data`, unless the caller may not read the data.
  Acl acl{};  // Empty if the caller may not read it. Without the admin permission, the hash of a digest id is "x".
  std::int32_t granted = 0;  // The permissions that `acl` gives to the caller.
  ZnodeKind kind = ZnodeKind::persistent;
  std::int64_t ttl_ms = 0;
  std::int64_t ephemeral_owner = 0;
  std::int64_t czxid = 0;  // These are as in Stat.
  std::int64_t mzxid = 0;
  std::int64_t ctime = 0;
  std::int64_t mtime = 0;
  std::int32_t version = 0;
  std::int32_t aversion = 0;
  std::int32_t counter = 0;        // The low 32 bits of wide_counter().
  std::int32_t counter_wraps = 0;  // 0 unless the cluster has wideSequenceCounters.

  // The number that its next sequential child gets.
  [[nodiscard]] std::int64_t wide_counter() const { return detail::joined_counter(counter, counter_wraps); }
  void set_counter(std::int64_t value) { detail::split_counter(value, counter, counter_wraps); }

  friend bool operator==(const ZnodeImage&, const ZnodeImage&) = default;
};

struct Author {
  std::int64_t session_id = 0;         // 0: the server acted on its own.
  std::int64_t server_id = 0;          // The server that took the request, or that decided.
  std::string address{};               // The client's IP address. Empty if there was no request.
  std::vector<Identity> identities{};  // Its logins. Of a digest id, only the user name is kept.
  // One for each identity. A digest login succeeds with any password, so
  // only its fingerprint tells it from another with the same user name. Empty for other schemes, whose names the server
  // has verified, and for changes that an older release has recorded.
  std::vector<std::string> fingerprints{};

  friend bool operator==(const Author&, const Author&) = default;
};

// What one transaction did to one znode.
struct Change {
  Position position{};
  std::int64_t time_ms = 0;  // Since 1970, by the cluster's time.
  ChangeType type = ChangeType::created;
  ChangeCause cause = ChangeCause::request;
  std::string path{};
  std::optional<Author> author{};      // Empty unless the caller has the admin permission.
  std::optional<ZnodeImage> before{};  // Empty for `created`.
  std::optional<ZnodeImage> after{};   // Empty for `deleted`.
  std::int32_t parent_counter = 0;     // The low 32 bits of wide_parent_counter().
  // Equal for all changes of one session, on every server, and reveals nothing else about it. It needs no permission.
  // It is 0 without ChangeQuery::with_tokens.
  std::uint64_t session_token = 0;
  std::int32_t parent_counter_wraps = 0;  // 0 unless the cluster has wideSequenceCounters.

  // For `created`: the parent's counter afterwards.
  [[nodiscard]] std::int64_t wide_parent_counter() const {
    return detail::joined_counter(parent_counter, parent_counter_wraps);
  }
  void set_parent_counter(std::int64_t value) { detail::split_counter(value, parent_counter, parent_counter_wraps); }

  friend bool operator==(const Change&, const Change&) = default;
};

// A session's change of a znode that a page cannot show: it lies outside the query's path, or an ACL or history.exclude
// hides it. Ephemeral znodes do not count. Of an excluded subtree only deletes are known, and one stands for all those
// of its transaction.
struct UnseenChange {
  Position position{};
  std::int64_t time_ms = 0;  // Since 1970, by the cluster's time.
  std::uint64_t session_token = 0;
  bool is_delete = false;

  friend bool operator==(const UnseenChange&, const UnseenChange&) = default;
};

// As ChangeQuery::time_ms: after everything that the server has applied.
inline constexpr std::int64_t end_of_history = INT64_MAX;

struct ChangeQuery {
  bool recursive = false;  // The changes of the whole subtree.
  bool backwards = false;  // Newest first.
  bool with_data = false;
  std::optional<Position> from{};         // Empty: just after the last transaction at or before `time_ms`.
  std::int64_t time_ms = end_of_history;  // Since 1970.
  // The reply ends with the change that reaches this size, and the server allows 1 MiB at most. With 0 it has no
  // changes, and only finds the start.
  std::int32_t max_bytes = 1 << 20;
  // Asks for session tokens. The next two fields count only with it.
  bool with_tokens = false;
  bool only_deletes = false;
  std::vector<std::uint64_t> only_tokens{};  // If not empty, only the requests of these sessions. At most 1,000.
};

// What time it was when a server answered. All times are milliseconds since 1970.
struct ClusterTime {
  // The cluster's time was moved forwards by `by_ms` to `to_ms`, so earlier changes look older than they are.
  struct Jump {
    std::int64_t to_ms = 0;
    std::int64_t by_ms = 0;

    friend bool operator==(const Jump&, const Jump&) = default;
  };

  std::int64_t now_ms = 0;     // The time that a change would get. Subtract an age from this, not from your own clock.
  std::int64_t clocks_ms = 0;  // What the servers' clocks show. If it differs from `now_ms`, one of the two is wrong.
  std::vector<Jump> jumps{};   // Those of a second or more that the server knows of.

  friend bool operator==(const ClusterTime&, const ClusterTime&) = default;
};

// All matching changes between `start` and `next`. It may have none and still advance.
struct ChangePage {
  enum class State : std::uint8_t {
    more = 0,
    at_end = 1,    // Forwards, the server has applied nothing further. Backwards, the cluster began here.
    not_kept = 2,  // The start lies in a gap of this server, which ends at `next`. Another server may have the changes.
  };

  std::string cluster_id{};  // 32 hexadecimal digits. Positions of one cluster mean nothing in another.
  Position start{};
  Position next{};  // Where to go on. With an ordinal other than 0, it lies within a transaction.
  State state = State::at_end;
  // A change or its data is withheld by an ACL, or history.exclude covers some of the znodes. A remote client also
  // does not get values that were removed before its session began (docs/history.md). If that causes the state
  // not_kept, this is true, and in a real gap it is false.
  bool is_incomplete = false;
  std::int64_t oldest_zxid = 0;     // This server has no change before it.
  std::int64_t oldest_time_ms = 0;  // The earliest time that it can find.
  std::vector<Change> changes{};
  std::optional<ClusterTime> time{};   // Only for a query without `from`.
  std::vector<UnseenChange> unseen{};  // With `only_tokens`: the other changes of those sessions, in no order.
  // False if `unseen` may lack some, because a release before 0.5.0 has recorded the history with an exclusion.
  bool has_all_unseen = false;

  friend bool operator==(const ChangePage&, const ChangePage&) = default;
};

// The enumerator's name, such as "data_changed".
[[nodiscard]] std::string_view name_of(ChangeType type);
[[nodiscard]] std::string_view name_of(ChangeCause cause);
[[nodiscard]] std::string_view name_of(ZnodeKind kind);

}  // namespace quorate::zk
