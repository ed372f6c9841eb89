#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <quorate/changes.hpp>
#include <string>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/http_api/reads/read_gate.hpp"
#include "zookeeper/http_api/routes/api_call.hpp"

namespace quorate::http_api {

// Says when the wait of a request ends: after its wait_ms, or once its server has been stale for a second (W-502).
class WaitLimit {
 public:
  WaitLimit(MonoTime now, const ApiCall& call) : until_(after_ms(now, call.integer("wait_ms"))) {}

  void note_state(MonoTime now, bool is_stale);
  [[nodiscard]] MonoTime end() const;

 private:
  const MonoTime until_;
  std::optional<MonoTime> stale_since_;
};

// Holds the HTTP feed requests that wait for a change (H-604). One shared query on the main loop lists the changed
// paths. Only the affected requests are then woken, and each runs its own query with its own permissions. Only a few of
// these queries run at a time, so a change that wakes all waiters does not delay other requests. The reads that wait
// for a znode or a list have an alarm in place of the query. HTTP thread only.
class FeedWaiters {
 public:
  // A place (the right to wait) or a turn (the right to run a query). Destroy the token, on any thread, to release it.
  using Token = std::shared_ptr<void>;

  // A request that has read all changes so far, and waits for more.
  struct Sleeper {
    std::string path{};
    bool is_recursive = false;
    std::string cluster_id{};
    zk::Position from{};
    MonoTime until;
    bool is_stale = false;                                // It already knows that this server has no leader.
    std::shared_ptr<const std::atomic<bool>> has_rung{};  // If it is set, the sleeper needs no path and no position.
    std::function<bool()> has_hung_up;
    // Resumes the request at `from`. No change between the request's old position and `from` affects it.
    std::function<void(zk::Position from)> wake;
    bool is_covered = false;  // The shared query in progress includes this request.
  };

  explicit FeedWaiters(ReadGate& gate) : gate_(gate), host_(gate.host()) {}

  // Reserves a place to wait, or returns null if all are taken. Sleepers whose clients have hung up are dropped first.
  [[nodiscard]] Token take_place();
  // Does so for a read with wait_ms, and returns a null token for one without. Returns nullopt after refusing the call.
  [[nodiscard]] std::optional<Token> place_for(const ApiCall& call);

  // Calls `ask` as soon as a query may run. `ask` makes one query, and passes the token to end_turn() when it has the
  // page.
  void in_turn(std::function<void(Token)> ask);
  void end_turn(Token turn);

  // Wakes the sleeper at its deadline, when its path may have changed, when the server cannot tell whether it has, or
  // when the server loses its leader.
  void sleep(Sleeper sleeper);
  // Wakes the sleepers whose alarms have rung. Any thread may call it.
  void hear_alarms();

 private:
  struct Turn {
    std::weak_ptr<void> token;
    MonoTime lapses;
  };

  void give_turns();
  void keep_ticking();
  void ask_for_all();
  // `page` is nullopt if the query failed.
  void on_shared_page(const std::optional<zk::ChangePage>& page);
  void wake_if(const std::function<bool(const Sleeper&)>& is_due);

  ReadGate& gate_;
  Host& host_;
  // Each waiting request holds a copy, so the use count gives their number.
  const Token places_ = std::make_shared<char>();
  std::vector<Sleeper> sleepers_;
  std::deque<std::function<void(Token)>> queue_;
  std::vector<Turn> turns_;
  // Expires when the shared query finishes, or is dropped because the main loop ends.
  std::weak_ptr<void> shared_query_;
  std::shared_ptr<const tree::AccessTable> logins_ = host_.logins();
  bool is_ticking_ = false;
  std::atomic<bool> has_unheard_alarms_ = false;
};

}  // namespace quorate::http_api
