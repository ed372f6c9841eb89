#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "net/http/service.hpp"
#include "server/admin/http/loop_link.hpp"

namespace quorate::server {

// The requests of the HTTP feed that wait for a change (H-604). They cost the main loop one query between them: it
// lists the paths that have changed, and only the requests that those concern are woken to ask for themselves, with
// their own permissions. A few ask at a time, so that a change which wakes all of them holds up no other request. HTTP
// thread only.
class FeedWaiters {
 public:
  // A place or a turn, which lasts until the token is destroyed on any thread.
  using Token = std::shared_ptr<void>;

  // A request that has read all that the server has.
  struct Sleeper {
    std::string path;
    bool is_recursive = false;
    std::string cluster_id;
    zk::Position from;
    MonoTime until;
    std::function<bool()> has_hung_up;
    // Nothing that concerns the request lies between its own position and the one that it is given.
    std::function<void(zk::Position from)> wake;
    bool is_covered = false;  // By the shared query in progress.
  };

  FeedWaiters(net::http::Service& service, LoopLink& loop) : service_(service), loop_(loop) {}

  // How many requests may wait.
  [[nodiscard]] std::size_t places() const;
  // Null if there is none. Sleepers whose clients have hung up are dropped to make room.
  [[nodiscard]] Token take_place();

  // Calls `ask`, now or later, which makes one query and passes the token to end_turn() when it has the page.
  void in_turn(std::function<void(Token)> ask);
  void end_turn(Token turn);

  // Wakes it at `until`, when its path may have changed, or when the server cannot tell.
  void sleep(Sleeper sleeper);

 private:
  struct Turn {
    std::weak_ptr<void> token;
    MonoTime lapses;
  };

  void give_turns();
  void keep_ticking();
  void ask_for_all();
  // nullopt: the query has failed.
  void on_shared_page(const std::optional<zk::ChangePage>& page);
  void wake_if(const std::function<bool(const Sleeper&)>& is_due);

  net::http::Service& service_;
  LoopLink& loop_;
  const Token places_ = std::make_shared<char>();  // Each place is a copy.
  std::vector<Sleeper> sleepers_;
  std::deque<std::function<void(Token)>> queue_;
  std::vector<Turn> turns_;
  std::weak_ptr<void> shared_query_;  // It expires with the query, also if the main loop ends.
  bool is_ticking_ = false;
};

}  // namespace quorate::server
