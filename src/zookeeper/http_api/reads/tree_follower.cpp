#include "zookeeper/http_api/reads/tree_follower.hpp"

#include <string_view>
#include <utility>

namespace quorate::http_api {
namespace {

void ring(const std::vector<std::weak_ptr<TreeFollower::Alarm>>& alarms) {
  for (const auto& alarm : alarms) {
    if (const auto alive = alarm.lock()) {
      (*alive)();
    }
  }
}

}  // namespace

TreeFollower::TreeFollower(replica::Replica& replica, tree::ChangeSink* history)
    : replica_(replica), history_(history), heard_zxid_(replica.tree().last_zxid()) {
  replica.record_changes(*this);
}

// Requests can outlive a main loop, and go on with the next one.
TreeFollower::~TreeFollower() {
  past_.lose_all();
  ring_all();
}

void TreeFollower::set_alarm(const ReadExtent& extent, std::weak_ptr<Alarm> alarm) {
  entry_for(waiters_, extent, &Waiters::extent, [&extent] {
    return Waiters{.extent = extent};
  }).alarms.push_back(std::move(alarm));
}

PastStates& TreeFollower::past() {
  if (const Zxid present = replica_.tree().last_zxid(); std::exchange(heard_zxid_, present) != present) {
    past_.lose_all();
  }
  return past_;
}

void TreeFollower::tick(MonoTime now) {
  past().tick(now);
  for (auto& [root, waiters] : waiters_) {
    std::erase_if(waiters.alarms, [](const std::weak_ptr<Alarm>& alarm) { return alarm.expired(); });
  }
  std::erase_if(waiters_, [](const auto& each) { return each.second.alarms.empty(); });
}

void TreeFollower::begin_entry(Zxid zxid, WallTime time) {
  heard_zxid_ = zxid;
  pass_on(&ChangeSink::begin_entry, zxid, time);
}

void TreeFollower::set_author(const tree::ChangeAuthor& author) {
  pass_on(&ChangeSink::set_author, author);
}

void TreeFollower::add(const tree::ZnodeChange& change) {
  past_.note(change, /*is_late=*/false);
  ring_for(change);
  pass_on(&ChangeSink::add, change);
}

// Past states do not include the grants, so a change of the access rules ends every listing.
void TreeFollower::add_rule(const tree::AccessChange& step) {
  past_.lose_all();
  ring_all();
  pass_on(&ChangeSink::add_rule, step);
}

void TreeFollower::drop_changes() {
  pass_on(&ChangeSink::drop_changes);
}

void TreeFollower::end_entry() {
  pass_on(&ChangeSink::end_entry);
}

void TreeFollower::separate_later_entries() {
  pass_on(&ChangeSink::separate_later_entries);
}

void TreeFollower::defer_changes() {
  pass_on(&ChangeSink::defer_changes);
}

void TreeFollower::add_deferred(const tree::ZnodeChange& change) {
  past_.note(change, /*is_late=*/true);
  ring_for(change);
  pass_on(&ChangeSink::add_deferred, change);
}

void TreeFollower::end_deferred() {
  pass_on(&ChangeSink::end_deferred);
}

void TreeFollower::skip_to(Zxid zxid, WallTime time) {
  past_.lose_all();
  ring_all();
  pass_on(&ChangeSink::skip_to, zxid, time);
}

void TreeFollower::ring_for(const tree::ZnodeChange& change) {
  if (waiters_.empty()) {
    return;
  }
  for_path_and_ancestors(change.path, [&](std::string_view root) {
    const std::string_view name = relative_name(root, change.path);
    for (auto [each, last] = waiters_.equal_range(root); each != last;) {
      if (each->second.extent.covers(name, change.type)) {
        ring(each->second.alarms);
        each = waiters_.erase(each);
      } else {
        ++each;
      }
    }
  });
}

void TreeFollower::ring_all() {
  for (const auto& [root, waiters] : std::exchange(waiters_, {})) {
    ring(waiters.alarms);
  }
}

}  // namespace quorate::http_api
