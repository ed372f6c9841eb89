#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "zookeeper/client/scope.hpp"
#include "zookeeper/subtree/host.hpp"

namespace quorate::subtree {

// How many small requests an operation keeps in flight.
inline constexpr std::size_t pipeline_depth = 128;
// How many bytes of values the setACLs in flight may concern. The history records each of these values, and the writes
// of other clients queue behind them while the servers wait for that (H-310).
inline constexpr std::size_t pipeline_value_bytes_max = 4U << 20;
// A version that no znode has. A write that expects this version changes nothing, but its error shows whether the write
// would be allowed.
inline constexpr std::int32_t no_version = -2;

// The reason for a refusal, where the error code is not specific enough. Each Host turns it into advice for its users.
enum class Cause : std::uint8_t {
  other,
  recreated,       // A znode was deleted and created again.
  ephemeral,       // An ephemeral znode cannot be copied or moved.
  too_large,       // A value does not fit into a request, or the subtree exceeds the host's limits.
  keeps_changing,  // A subtree could not be read as of one moment.
  has_children,    // The source of a non-recursive copy has children.
  hidden_acl,      // The password hashes of an ACL may not be read.
  refused_acl,     // The server does not accept an ACL.
  needs_login,     // An ACL would block the remaining writes, and the session has no login to give temporary access to.
  destination_exists,  // The destination of a copy or a move already exists.
  differs,             // A znode exists with other data or another ACL.
  conflict,            // An undo would overwrite a later change.
  missing_parent,
  plan_changed,     // The znodes are no longer those that the user has reviewed.
  less_guarded,     // Grants guard the source of a copy or a move better than its destination.
  upgrade_pending,  // The operation has to wait until the cluster's upgrade is complete.
};

template <class T>
[[nodiscard]] zk::Result<void> outcome_of(const zk::Result<T>& result) {
  return result ? zk::Result<void>() : std::unexpected(result.error());
}

template <class T>
[[nodiscard]] zk::Code code_of(const zk::Result<T>& result) {
  return result ? zk::Code::ok : result.error().code;
}

// The state that all stages of one subtree operation share: the session, the host, and what is known about the server.
// Destroying the Context cancels all callbacks of the operation.
class Context {
 public:
  template <class T>
  using Call = std::function<void(zk::Callback<T>)>;
  template <class T>
  using CallAt = std::function<void(std::size_t, zk::Callback<T>)>;
  template <class T>
  using TakeAt = std::function<zk::Result<void>(std::size_t, zk::Result<T>)>;
  using BytesAt = std::function<std::size_t(std::size_t)>;

  Context(client::Session& session, Host& host);

  [[nodiscard]] client::Scope& scope() { return scope_; }
  [[nodiscard]] Host& host() { return host_; }
  [[nodiscard]] std::size_t chroot_bytes() const { return chroot_bytes_; }

  // Makes an idempotent call, and retries it a few times after transient errors.
  template <class T>
  void read(Call<T> call, zk::Callback<T> done, std::uint32_t attempt = 0) {
    const Call<T> first = call;
    first([this, call = std::move(call), done = std::move(done), attempt](zk::Result<T> result) mutable {
      if (result || !is_worth_repeating(result.error(), attempt)) {
        done(std::move(result));
        return;
      }
      scope_.after(pause_before(attempt), [this, call = std::move(call), done = std::move(done), attempt]() mutable {
        read<T>(std::move(call), std::move(done), attempt + 1);
      });
    });
  }

  // Runs `call` for each index below `count`, with at most `depth` in flight, and passes each result to `take`. No
  // call begins after `take` has returned an error. `done` gets the first error once no call is in flight. With
  // `value_bytes`, the calls in flight also keep to pipeline_value_bytes_max, unless there is only one.
  template <class T>
  static void each(std::size_t count, std::size_t depth, CallAt<T> call, TakeAt<T> take, zk::Callback<void> done,
                   BytesAt value_bytes = {}) {
    run_pipeline(
        count, depth,
        [call = std::move(call), take = std::move(take)](std::size_t at, zk::Callback<void> taken) {
          call(at, [&take, at, taken = std::move(taken)](zk::Result<T> result) mutable {
            taken(take(at, std::move(result)));
          });
        },
        std::move(done), std::move(value_bytes));
  }
  // Like each(), for idempotent calls, which are retried as in read().
  template <class T>
  void read_each(std::size_t count, CallAt<T> call, TakeAt<T> take, zk::Callback<void> done, BytesAt value_bytes = {}) {
    each<T>(
        count, pipeline_depth,
        [this, call = std::move(call)](std::size_t at, zk::Callback<T> one) {
          read<T>([&call, at](zk::Callback<T> attempt) { call(at, std::move(attempt)); }, std::move(one));
        },
        std::move(take), std::move(done), std::move(value_bytes));
  }

  // Reads a znode's data, ACL and kind, without retries. If the server lacks getZnode, containers and TTL znodes appear
  // as persistent, and knows_kinds() becomes false. The stat is read no later than the data and the ACL, so a later
  // version check detects any change to them.
  void read_znode(const std::string& path, bool with_acl, zk::Callback<client::WholeZnode> done);
  [[nodiscard]] bool knows_kinds() const { return knows_kinds_; }

  // Sends a sync, so that later reads see all writes acknowledged so far. Also fetches the server's capabilities for
  // facts().
  void prepare(zk::Callback<void> done);
  [[nodiscard]] const client::ServerFacts& facts() const { return facts_; }
  // The lower of the server's and the session's request size limits. If the server reports none, the default is
  // assumed.
  [[nodiscard]] std::size_t request_bytes_max() const;
  // The size of the largest test request that the server has accepted. This stands in for the request size limit if the
  // server does not report that limit.
  [[nodiscard]] std::size_t proven_request_bytes() const { return proven_request_bytes_; }
  void set_proven_request_bytes(std::size_t bytes) { proven_request_bytes_ = bytes; }

  // Whether the server can raise sequence counters, and whether it has guards, which check a znode's stat inside a
  // multi. ZooKeeper has neither.
  [[nodiscard]] bool has_counters() const { return facts_.is_quorate; }
  [[nodiscard]] bool has_guards() const { return facts_.is_quorate; }
  // Fails with unimplemented if the cluster's upgrade is not complete (U-204). An operation that uses Quorate's own
  // writes calls this after prepare() and before its first write, so that it is not refused halfway.
  [[nodiscard]] zk::Result<void> check_upgraded();

  // Sets an ACL, and checks the czxid in the same write unless it is -1. Another czxid is no_node. ZooKeeper cannot
  // check the czxid, so the caller must have compared it before.
  void set_acl(const client::Guard& znode, const zk::Acl& acl, zk::Callback<zk::Stat> done);
  // Warns once that a czxid is compared before the write and not with it. `remedy` follows "An atomic check ".
  void note_separate_check(std::string_view remedy);
  [[nodiscard]] bool are_checks_atomic() const { return are_checks_atomic_; }

  // Returns an error, and remembers its cause.
  [[nodiscard]] std::unexpected<zk::Error> refuse(Cause cause, zk::Code code, std::string message);
  [[nodiscard]] std::unexpected<zk::Error> refuse_recreated(std::string_view path);
  [[nodiscard]] Cause cause() const { return cause_; }

 private:
  static void run_pipeline(std::size_t count, std::size_t depth, CallAt<void> call, zk::Callback<void> done,
                           BytesAt value_bytes = {});
  [[nodiscard]] bool is_worth_repeating(const zk::Error& error, std::uint32_t attempt) const;
  [[nodiscard]] static zk::Duration pause_before(std::uint32_t attempt) { return zk::Duration(20 << attempt); }
  void read_znode_in_parts(const std::string& path, bool with_acl, zk::Callback<client::WholeZnode> done);

  client::Scope scope_;
  Host& host_;
  std::size_t chroot_bytes_;
  bool knows_kinds_ = true;
  bool are_checks_atomic_ = true;
  client::ServerFacts facts_;
  std::size_t proven_request_bytes_ = 0;
  Cause cause_ = Cause::other;
};

// The base class of an asynchronous operation, or of one of its stages. The operation calls `done_` exactly once, with
// a T or an error. That callback may destroy the object.
template <class T>
class Machine {
 public:
  Machine(const Machine&) = delete;
  Machine& operator=(const Machine&) = delete;

 protected:
  explicit Machine(Context& context) : context_(context) {}
  ~Machine() = default;

  void finish(zk::Result<T> result) { std::exchange(done_, {})(std::move(result)); }

  // Returns a callback that finishes the machine on an error. On success it calls `next`, with the value if `next`
  // takes one.
  template <class Next>
  auto then(Next next) {
    return [this, next = std::move(next)]<class Value>(zk::Result<Value> result) mutable {
      if (!result) {
        finish(std::unexpected(std::move(result.error())));
      } else if constexpr (std::is_invocable_v<Next>) {
        next();
      } else {
        next(std::move(*result));
      }
    };
  }

  Context& context_;
  zk::Callback<T> done_;
};

}  // namespace quorate::subtree
