#pragma once

// The watches of a session. It routes events to handlers, and decides which watches to set or remove on the server.
//
// A watch is registered when its request is submitted, and armed when the reply arrives. Only armed watches get events.
//
// ZooKeeper up to 3.8 keeps one mode for each path and connection, so a one-shot watch would replace a persistent one.
// A one-shot watch is therefore not sent to the server while a persistent one there reports the same events, and a
// path's watches are removed from the server only when the last of them is gone.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/client/request.hpp"

namespace quorate::client {

class WatchSet {
 public:
  // Registers the request's watch, and moves the handler out of the request.
  void add(Request& request);
  // Call just before a request with a watch is sent. Sets the request's watch flag if the server needs it.
  void on_send(Request& request);
  void arm(Registration key, bool znode_is_missing);
  // Forgets a watch without telling its handler. `tell_server` is false if the server refused to set it.
  void cancel(Registration key, bool tell_server = true);
  void cancel_owner(std::uint64_t owner);

  // Passes an event from the server to the matching watches.
  void fire(zk::EventType type, std::string_view path);
  // Call on_send_removal() just before a user's removeWatches is sent, and remove() when it is answered. remove()
  // returns whether any watch matched.
  void on_send_removal(std::string_view path, zk::WatchType type);
  bool remove(std::string_view path, zk::WatchType type);
  // Ends the armed watches with a last event.
  void end_all(zk::EventType type, bool keep_persistent);

  void on_disconnect();
  // Returns the requests that restore all armed watches on a new connection. The server then sends the events missed
  // since `seen`.
  [[nodiscard]] std::vector<Request> restore(Zxid seen);
  // Tells the persistent watches that they may have missed events.
  void announce_resync();
  // Returns the requests that restore the child watch on `path`. On ZooKeeper up to 3.8, a recursive watch replaces a
  // child watch on the same path.
  [[nodiscard]] std::vector<Request> restore_child_watch(std::string_view path, Zxid seen) const;
  // The paths whose watches should be removed from the server.
  [[nodiscard]] std::vector<std::string> take_abandoned();

  [[nodiscard]] bool contains(Registration key) const { return watches_.contains(key); }
  [[nodiscard]] bool has_abandoned() const { return !abandoned_.empty(); }
  [[nodiscard]] std::size_t size() const { return watches_.size(); }

 private:
  struct Watch {
    std::string path{};
    std::size_t chroot_bytes = 0;
    WatchKind kind{};
    bool is_armed = false;
    bool was_sent = false;
    std::shared_ptr<EventHandler> on_event{};  // Shared, because a handler may cancel its own watch.
  };
  struct Path {
    std::vector<Registration> watches{};
    // The kinds of watch that were requested on the current connection.
    bool has_one_shot = false;
    bool has_persistent = false;
    bool has_recursive = false;
  };

  template <class Wanted>
  void select(std::string_view path, Wanted wanted, std::vector<Registration>& into) const;
  void notify(Registration key, zk::EventType type, std::string_view path, bool is_last);

  std::map<Registration, Watch> watches_;
  std::map<std::string, Path, std::less<>> paths_;
  std::vector<std::string> abandoned_;
};

}  // namespace quorate::client
