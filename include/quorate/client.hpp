#pragma once

// A client for Quorate and Apache ZooKeeper (3.6 and later).
//
//   auto client = quorate::zk::Client::connect({.servers = "a:2181,b:2181,c:2181/app"});
//   if (!client) { std::cerr << to_string(client.error()) << '\n'; return 1; }
//   auto created = client->create("/greeting", "hello");

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>
#include <quorate/error.hpp>
#include <quorate/options.hpp>
#include <quorate/types.hpp>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace quorate::client {
class ChildCursor;
class ClientCalls;
class Runtime;
}  // namespace quorate::client

namespace quorate::zk {

// A function that receives watch events. A lambda converts to it; keep a copy to cancel it with Client::unwatch().
class Watcher {
 public:
  Watcher() = default;  // Sets no watch.
  template <std::invocable<const Event&> Function>
  Watcher(Function function) : shared_(share(std::move(function))) {}

 private:
  friend class client::ClientCalls;
  struct Shared;
  static std::shared_ptr<Shared> share(std::move_only_function<void(const Event&)> function);

  std::shared_ptr<Shared> shared_;
};

// A listing of a znode's children in pages, for Client::next_children(). It is not a snapshot: a child that exists
// throughout is listed exactly once, and one that is created or deleted meanwhile at most once. It keeps the names in
// memory until it is complete. Do not use it while one of its calls is pending; a callback may ask for the next page.
class ChildListing {
 public:
  // A page has about `page_bytes` of names, within the limits of the client and the server.
  explicit ChildListing(std::string_view path, std::size_t page_bytes = 128U << 10);

  [[nodiscard]] bool is_complete() const;

 private:
  friend class Client;
  std::shared_ptr<client::ChildCursor> cursor_;  // Copies share it.
};

enum class ListenerId : std::uint64_t {};

// One session with a cluster, kept alive across broken connections and failed servers.
//
// Threads. Every method may be called from any thread. The client has an I/O thread, which runs no code of yours, and
// a callback thread, which runs callbacks, watchers and listeners one at a time, in the order of the server's
// messages. A callback may block and may make blocking calls: that delays other callbacks, but not pings. It must not
// throw. A blocking call can return before an earlier callback has run.
//
// Order. Calls are executed in the order in which they were made. When a connection breaks, every pending call fails
// with connection_loss and none is repeated; Error::outcome says whether it may have been executed. Calls made without
// a connection wait for the next one until their deadline.
//
// Fork. In a child process every call fails with Code::forked, and the connection is not kept open.
class Client {
 public:
  // Opens a session and waits for it. Errors: bad_arguments (options), deadline_exceeded (the message names the last
  // cause), auth_failed, session_expired (Options::session_id).
  [[nodiscard]] static Result<Client> connect(const Options& options);
  // Returns at once and connects in the background. Errors: bad_arguments.
  [[nodiscard]] static Result<Client> start(const Options& options);

  Client(Client&& other) noexcept;  // `other` may then only be destroyed or assigned to.
  Client& operator=(Client&& other) noexcept;
  ~Client();  // Calls close().

  // Ends the session after the calls already made, which deletes its ephemeral znodes, and runs the remaining
  // callbacks. It waits for the server for two seconds at most; without an answer the session is left to expire.
  void close();

  // Blocking calls. Besides the errors named, each can fail with no_auth, bad_arguments (an invalid path),
  // session_expired, closed, and those for which Error::is_transient() holds.

  // Errors: node_exists, no_node (the parent), no_children_for_ephemerals, invalid_acl, quota_exceeded.
  Result<Created> create(std::string_view path, std::string_view data = {}, const CreateOptions& how = {},
                         CallOptions call = {});
  // Errors: no_node, bad_version, not_empty.
  Result<void> remove(std::string_view path, std::int32_t version = any_version, CallOptions call = {});
  // Errors: no_node, bad_version, quota_exceeded.
  Result<Stat> set(std::string_view path, std::string_view data, std::int32_t version = any_version,
                   CallOptions call = {});
  // The watcher is called once, when the znode is set or deleted. A call that fails sets no watch. Errors: no_node.
  Result<Data> get(std::string_view path, const Watcher& watcher = {}, CallOptions call = {});
  // nullopt if there is no such znode. The watcher is called once, when it is created, set or deleted.
  Result<std::optional<Stat>> exists(std::string_view path, const Watcher& watcher = {}, CallOptions call = {});
  // The children at one moment, in one reply. The watcher is called once, when a child comes or goes or the znode is
  // deleted. Errors: no_node; reply_too_large or marshalling_error if they exceed the client's or the server's limit.
  Result<Children> children(std::string_view path, const Watcher& watcher = {}, CallOptions call = {});
  // The next page, which may be empty, and the parent's present stat. A server that cannot page, such as ZooKeeper,
  // gives all children as one page. After an error the call can be repeated, also on another connection. Pass a watcher
  // with the first page to hear of every change that the listing may lack. Errors: those of children(), and
  // bad_arguments if the listing is complete.
  Result<Children> next_children(ChildListing& listing, const Watcher& watcher = {}, CallOptions call = {});
  // All pages of a new ChildListing. The stat and the watch are those of the first, and the watch stays if a later one
  // fails. The timeout applies to each page.
  Result<Children> all_children(std::string_view path, const Watcher& watcher = {}, CallOptions call = {});
  // Errors: no_node.
  Result<NodeAcl> get_acl(std::string_view path, CallOptions call = {});
  // `version` is compared with Stat::aversion. Errors: no_node, bad_version, invalid_acl.
  Result<Stat> set_acl(std::string_view path, const Acl& acl, std::int32_t version = any_version,
                       CallOptions call = {});
  // Applies all operations or none. The error is that of the operation that Error::failed_operation names.
  Result<std::vector<OpResult>> multi(const std::vector<Op>& operations, CallOptions call = {});
  // Several reads in one request, each with a result of its own.
  Result<std::vector<Result<ReadResult>>> multi_read(const std::vector<ReadOp>& operations, CallOptions call = {});
  // Waits until the server has everything that the leader had committed, so that later reads see it.
  Result<void> sync(std::string_view path = "/", CallOptions call = {});
  // The number of znodes below `path`, at any depth (getAllChildrenNumber). Errors: no_node.
  Result<std::int32_t> count_descendants(std::string_view path, CallOptions call = {});
  // The paths of this session's ephemeral znodes that start with `prefix` (getEphemerals).
  Result<std::vector<std::string>> ephemerals(std::string_view prefix = "/", CallOptions call = {});
  // The identities of this connection. Needs ZooKeeper 3.7.
  Result<std::vector<Identity>> who_am_i(CallOptions call = {});
  // Sends a credential now and on every later connection. A refusal (auth_failed) ends the client.
  Result<void> add_auth(const Credential& credential, CallOptions call = {});
  // The text of /zookeeper/config, whatever the chroot.
  Result<Data> get_config(const Watcher& watcher = {}, CallOptions call = {});
  // Returns the new configuration. Errors: reconfig_disabled, reconfig_in_progress, new_config_no_quorum, bad_version.
  Result<Data> reconfig(const Reconfig& change, CallOptions call = {});
  // Sets a watch that stays until it is cancelled. The znode need not exist. Changes made while the client is
  // disconnected are not reported; the watcher gets EventType::resync instead.
  Result<void> add_watch(std::string_view path, WatchMode mode, const Watcher& watcher, CallOptions call = {});
  // Whether the server has such a watch of this session.
  Result<bool> check_watches(std::string_view path, WatchType type = WatchType::any, CallOptions call = {});
  // Removes all such watches; their watchers get EventType::removed. Errors: no_watcher.
  Result<void> remove_watches(std::string_view path, WatchType type = WatchType::any, CallOptions call = {});

  // Quorate's own calls. The client first asks each server whether it has them, so on ZooKeeper they fail
  // with unimplemented, and the connection stays.

  // One page of the history of `path`, which need not exist. ChangeFeed (feed.hpp) follows it. Errors: unimplemented
  // (also if the server's history is off), operation_timeout (too many such requests are waiting).
  Result<ChangePage> changes(std::string_view path, const ChangeQuery& query, CallOptions call = {});
  // Makes the next sequential child of `path` get at least the number `counter`. It needs the admin permission.
  // Errors: no_node, unimplemented (also while a member holds back the cluster's upgrade).
  Result<void> raise_counter(std::string_view path, std::int64_t counter, CallOptions call = {});

  // Cancels every watch of this watcher for good. On return it is not running, unless it is the caller.
  void unwatch(const Watcher& watcher);

  // Asynchronous calls: the same, with the result passed to `done` on the callback thread. Arguments are copied. A call
  // that is accepted runs `done` exactly once. One that is refused (queue_full, closed, forked) returns that error and
  // never runs `done`.

  Result<void> create_async(std::string_view path, std::string_view data, const CreateOptions& how,
                            Callback<Created> done, CallOptions call = {});
  Result<void> remove_async(std::string_view path, std::int32_t version, Callback<void> done, CallOptions call = {});
  Result<void> set_async(std::string_view path, std::string_view data, std::int32_t version, Callback<Stat> done,
                         CallOptions call = {});
  Result<void> get_async(std::string_view path, Callback<Data> done, const Watcher& watcher = {},
                         CallOptions call = {});
  Result<void> exists_async(std::string_view path, Callback<std::optional<Stat>> done, const Watcher& watcher = {},
                            CallOptions call = {});
  Result<void> children_async(std::string_view path, Callback<Children> done, const Watcher& watcher = {},
                              CallOptions call = {});
  Result<void> next_children_async(ChildListing& listing, Callback<Children> done, const Watcher& watcher = {},
                                   CallOptions call = {});
  Result<void> get_acl_async(std::string_view path, Callback<NodeAcl> done, CallOptions call = {});
  Result<void> set_acl_async(std::string_view path, const Acl& acl, std::int32_t version, Callback<Stat> done,
                             CallOptions call = {});
  Result<void> multi_async(const std::vector<Op>& operations, Callback<std::vector<OpResult>> done,
                           CallOptions call = {});
  Result<void> multi_read_async(const std::vector<ReadOp>& operations, Callback<std::vector<Result<ReadResult>>> done,
                                CallOptions call = {});
  Result<void> sync_async(std::string_view path, Callback<void> done, CallOptions call = {});
  Result<void> count_descendants_async(std::string_view path, Callback<std::int32_t> done, CallOptions call = {});
  Result<void> ephemerals_async(std::string_view prefix, Callback<std::vector<std::string>> done,
                                CallOptions call = {});
  Result<void> who_am_i_async(Callback<std::vector<Identity>> done, CallOptions call = {});
  Result<void> add_auth_async(const Credential& credential, Callback<void> done, CallOptions call = {});
  Result<void> get_config_async(Callback<Data> done, const Watcher& watcher = {}, CallOptions call = {});
  Result<void> reconfig_async(const Reconfig& change, Callback<Data> done, CallOptions call = {});
  Result<void> add_watch_async(std::string_view path, WatchMode mode, const Watcher& watcher, Callback<void> done,
                               CallOptions call = {});
  Result<void> check_watches_async(std::string_view path, WatchType type, Callback<bool> done, CallOptions call = {});
  Result<void> remove_watches_async(std::string_view path, WatchType type, Callback<void> done, CallOptions call = {});
  Result<void> changes_async(std::string_view path, const ChangeQuery& query, Callback<ChangePage> done,
                             CallOptions call = {});
  Result<void> raise_counter_async(std::string_view path, std::int64_t counter, Callback<void> done,
                                   CallOptions call = {});

  // Waits until the calls made so far have completed and their callbacks, and those of the events received so far,
  // have run. Errors: would_deadlock in a callback, deadline_exceeded.
  Result<void> flush(CallOptions call = {});

  // The session.

  // Calls `listener` with the present state, and then at every change.
  ListenerId add_listener(std::move_only_function<void(const StateChange&)> listener);
  // On return the listener is not running, unless it is the caller.
  void remove_listener(ListenerId id);
  // Waits until the state is `connected` or `read_only`. Errors: deadline_exceeded, or that of a final state.
  Result<void> wait_connected(CallOptions call = {});
  // Moves to a randomly chosen server, which may be the present one, once the calls in flight are answered.
  void rebalance();

  [[nodiscard]] State state() const;
  [[nodiscard]] std::int64_t session_id() const;  // 0 while there is no session.
  [[nodiscard]] std::string session_password() const;
  [[nodiscard]] Duration session_timeout() const;  // As granted by the server.
  [[nodiscard]] Statistics statistics() const;

 private:
  friend class client::Runtime;
  explicit Client(std::shared_ptr<client::Runtime> runtime);

  std::shared_ptr<client::Runtime> runtime_;
  std::unique_ptr<client::ClientCalls> calls_;
};

}  // namespace quorate::zk
