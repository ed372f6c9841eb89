#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <utility>

#include "zookeeper/http_api/host.hpp"
#include "zookeeper/http_api/reads/loop_scans.hpp"
#include "zookeeper/http_api/reads/tree_walk.hpp"
#include "zookeeper/http_api/routes/api_call.hpp"

namespace quorate::http_api {

class FeedWaiters;

// Where a read stands in the order of changes. It shows everything up to `zxid`. One that takes several slices may also
// show later changes.
struct ReadPoint {
  [[nodiscard]] static ReadPoint of(MainLoop& loop);
  // Writes the keys of the schema ReadPoint.
  void write(JsonWriter& json) const;

  Zxid zxid{};
  bool is_stale = false;
};

// How recent the tree must be. Level `session` needs no quorum, and the others wait for a read barrier.
enum class ReadLevel : std::uint8_t { session, lease, linearizable };

// The one way to this server's tree. Nothing that passes it sees an incomplete tree, or one that is older than
// its read level allows. A request also passes the caps, and counts in the traffic.
class ReadGate {
 public:
  // The main loop, which is not null, or why its tree may not be read. A refusal has the code Unavailable.
  using Entry = std::expected<MainLoop*, HttpRefusal>;
  using Visitor = std::move_only_function<void(Entry)>;

  explicit ReadGate(Host& host) : host_(host), scans_(host) {}

  // Runs `handler` on the HTTP thread once the call may read, or refuses the call.
  void admit(const ApiRoute& route, const ApiCall& call, const Handler& handler);
  // The last step of admit(), which waits for the read barrier that the parameter read_level asks for. The first of
  // these is for the HTTP thread, and the second for the main loop.
  void at_read_level(const ApiCall& call, const Handler& handler);
  void at_read_level(MainLoop& loop, const ApiCall& call, const Handler& handler);

  // These two serve the server's own questions, which no cap delays. Any thread may call them.
  // Calls `visit` once, unless the main loop ends first: on the main loop, or at once if there is none.
  void enter(ReadLevel level, Visitor visit);
  // Runs `look` on the main loop, and calls `done` on the HTTP thread with a std::expected of its result or the
  // refusal.
  template <class Look, class Done>
  void ask(ReadLevel level, Look look, Done done) {
    enter(level, [this, look = std::move(look), done = std::move(done)](Entry entry) mutable {
      auto found = std::move(entry).transform([&look](MainLoop* loop) { return look(*loop); });
      host_.post([back = std::move(done), result = std::move(found)]() mutable { back(std::move(result)); });
    });
  }
  // Like enter(), for a task that is on the main loop already. `visit` runs there, possibly before this returns.
  static void enter_from(MainLoop& loop, ReadLevel level, Visitor visit);

  // Any thread may call these two. They answer with status 503 if the main loop cannot take the work, or if its tree is
  // incomplete.
  void on_loop(const ApiCall& call, std::move_only_function<void(MainLoop&)> task);
  // Runs long work in slices. Clients are served between slices, so the tree may change in between.
  // `slice` returns true to be called again. Its point is that of the first slice.
  void in_slices(const ApiCall& call, std::function<bool(MainLoop&, SliceTimer&, const ReadPoint&)> slice);

  [[nodiscard]] Host& host() const { return host_; }
  [[nodiscard]] LoopScans& scans() { return scans_; }

 private:
  Host& host_;
  LoopScans scans_;
  std::shared_ptr<void> capped_calls_ = std::make_shared<char>();  // Each call that waits for a rate cap holds a copy.
};

// Returns true if the tree is complete and may be shown. Otherwise it refuses the call. It is for the routes
// about the cluster, some of which answer without the tree.
[[nodiscard]] bool require_complete_tree(const replica::Replica& replica, const ApiCall& call);

// ---- The routes that only read, each group in a file of its own.

// GET access and access/check.
void add_access_routes(Handlers& routes, ReadGate& gate);
// GET znode, children and search.
void add_znode_reads(Handlers& routes, ReadGate& gate, FeedWaiters& waiters);
// GET locks.
void add_lock_listing(Handlers& routes, ReadGate& gate);
// GET changes.
void add_feed_route(Handlers& routes, ReadGate& gate, FeedWaiters& waiters);

}  // namespace quorate::http_api
