#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "support/base/generic/immovable.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/http_api/reads/past_states.hpp"
#include "zookeeper/http_api/reads/read_extent.hpp"
#include "zookeeper/replica/replica.hpp"
#include "zookeeper/tree/common/change_sink.hpp"

namespace quorate::http_api {

// Hears of every change as it is applied, whether or not the server keeps a history. It wakes the reads that wait, and
// preserves the states that listings have pinned. Without either, a change costs it nothing. Main loop only.
class TreeFollower final : public tree::ChangeSink, private Immovable {
 public:
  // It is called in the middle of an entry, so it must not look at the tree.
  using Alarm = std::function<void()>;

  // Takes the place of `history` as the replica's sink, and passes everything on to it, unless it is null. The replica
  // must apply no entry after this object is destroyed.
  TreeFollower(replica::Replica& replica, tree::ChangeSink* history);
  ~TreeFollower() override;

  // Calls `alarm` once, unless it has expired, when the extent may have changed.
  void set_alarm(const ReadExtent& extent, std::weak_ptr<Alarm> alarm);
  // A tree that mirrors ZooKeeper reports no changes, so no alarm rings, and any change loses the pinned states.
  [[nodiscard]] bool hears_changes() const { return !replica_.migration().is_mirroring(); }
  // Whether ephemerals have left the tree that are yet to be reported (S-213). No state may be pinned or read then.
  [[nodiscard]] bool is_behind() const { return replica_.tree().has_leftovers(); }
  // Ask for it anew in each task.
  [[nodiscard]] PastStates& past();
  // Call it once a second.
  void tick(MonoTime now);

 private:
  // The alarms of one extent. They are grouped, so that a change which does not concern them skips them all at once.
  struct Waiters {
    ReadExtent extent;
    std::vector<std::weak_ptr<Alarm>> alarms{};
  };

  void begin_entry(Zxid zxid, WallTime time) override;
  void set_author(const tree::ChangeAuthor& author) override;
  void add(const tree::ZnodeChange& change) override;
  void add_rule(const tree::AccessChange& step) override;
  void drop_changes() override;
  void end_entry() override;
  void separate_later_entries() override;
  void defer_changes() override;
  void add_deferred(const tree::ZnodeChange& change) override;
  void end_deferred() override;
  void skip_to(Zxid zxid, WallTime time) override;

  template <class... Parameters, class... Arguments>
  void pass_on(void (tree::ChangeSink::*method)(Parameters...), const Arguments&... arguments) {
    if (history_ != nullptr) {
      (history_->*method)(arguments...);
    }
  }
  void ring_for(const tree::ZnodeChange& change);
  void ring_all();

  replica::Replica& replica_;
  tree::ChangeSink* const history_;
  Zxid heard_zxid_;
  PastStates past_;
  std::multimap<std::string, Waiters, std::less<>> waiters_;  // By root.
};

}  // namespace quorate::http_api
