#include "simulation/sim/recipes/recipe_checker.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <utility>

#include "zookeeper/tree/common/path.hpp"

namespace quorate::sim {
namespace {

bool is_below(std::string_view path, std::string_view recipe, std::string_view folder) {
  const std::string_view parent = tree::parent_of(path);
  return parent.starts_with(recipe) && parent.substr(recipe.size()) == folder;
}

}  // namespace

void RecipeChecker::violate(std::string_view rule, const std::string& words) const {
  around_.judges.violate(std::string(rule), words);
}

bool RecipeChecker::exists(const std::string& path) const {
  const ZnodeVersion* znode = chronicle_.find(path, chronicle_.last());
  return znode != nullptr && znode->exists;
}

void RecipeChecker::committed(const Written& written) {
  if (!written.changes.empty()) {
    changed_at_.emplace(raw(chronicle_.last()), around_.scheduler.now());
  }
  for (const ZnodeChange& change : written.changes) {
    if (change.type == tree::EventType::created && exists(change.path)) {
      created(change.path);
    } else if (change.type == tree::EventType::deleted) {
      deleted(change.path, written);
    }
  }
}

void RecipeChecker::created(const std::string& path) {
  const ZnodeVersion& znode = *chronicle_.find(path, chronicle_.last());
  if (chronicle_.sessions().contains(znode.stat.ephemeral_owner)) {
    ephemerals_.insert(path);
    barrier_entries_ += is_below(path, recipe_paths::double_barrier, "") ? 1U : 0U;
  } else if (is_below(path, recipe_paths::queue, "/entries")) {
    if (around_.judges.checks("T-12") &&
        (!items_.emplace(znode.data, Item{}).second || refused_items_.contains(znode.data))) {
      violate("T-12", fmt::format("item {} is added twice, or after its put had failed for certain", znode.data));
    }
    queued_[std::string(tree::name_of(path))] = znode.data;
  } else if (is_below(path, recipe_paths::double_barrier, "")) {
    began_round();
  }
}

// Checks that no client still relies on the deleted znode for a resource that it holds. The recipes can guarantee this
// here, because the simulated clients never delete each other's znodes.
void RecipeChecker::deleted(const std::string& path, const Written& written) {
  ephemerals_.erase(path);
  for (const auto& [id, right] : rights_) {
    if (right.znode == path && around_.judges.checks("G-2", unless("past-deadline", !is_live(right)))) {
      violate("G-2", fmt::format("{} is deleted while client {} may still be working; its deadline ends at {} ms", path,
                                 right.client, raw(right.end_at) / 1000));
    }
  }
  if (is_below(path, recipe_paths::queue, "/entries")) {
    deleted_item(std::string(tree::name_of(path)), written);
  } else if (path == recipe_paths::barrier) {
    ++barrier_openings_;
  }
}

bool RecipeChecker::is_live(const Right& right) const {
  return around_.scheduler.now() < right.end_at || (right.is_unaware && right.is_unaware());
}

RecipeChecker::RightId RecipeChecker::granted(Right right) {
  around_.judges.checks("G-1");
  std::uint32_t others = 0;
  for (const auto& [id, other] : rights_) {
    if (other.resource != right.resource || around_.judges.excuses("G-1", unless("past-deadline", !is_live(other)))) {
      continue;
    }
    ++others;
    if ((right.slots != 0 ? others >= right.slots : !(right.is_shared && other.is_shared))) {
      violate("G-1", fmt::format("client {} is granted {} while client {} holds it", right.client, right.resource,
                                 other.client));
    }
  }
  if (around_.judges.checks("G-2") &&
      (!exists(right.znode) || raw(chronicle_.find(right.znode, chronicle_.last())->stat.czxid) != right.fence)) {
    violate("G-2", fmt::format("client {} is granted {}, but its znode is gone", right.client, right.resource));
  }
  Fences& fences = fences_[right.resource];
  const std::int64_t floor = right.is_shared ? fences.newest_exclusive : fences.newest;
  if (around_.judges.checks("G-6") && right.fence <= floor) {
    violate("G-6", fmt::format("client {} is granted {} with fence {}, after fence {}", right.client, right.resource,
                               right.fence, floor));
  }
  fences.newest = std::max(fences.newest, right.fence);
  fences.newest_exclusive = right.is_shared ? fences.newest_exclusive : right.fence;
  rights_.emplace(++last_right_, std::move(right));
  return last_right_;
}

// T-22: a reply may extend a holder's deadline only if the replying server was up to date. That server must have had
// every entry that was committed before the request was sent.
void RecipeChecker::moved_deadline(RightId id, MonoTime stop_at, MonoTime end_at, std::int64_t seen) {
  constexpr std::int64_t rounding_us = 10;
  Right& right = rights_.at(id);
  right.end_at = end_at;
  const MonoTime sent_at = after_us(stop_at, -3 * elapsed_us(stop_at, end_at) - rounding_us);
  if (const auto missed = changed_at_.upper_bound(seen);
      around_.judges.checks("T-22") && missed != changed_at_.end() && missed->second < sent_at) {
    violate("T-22", fmt::format("client {} extends its deadline after a reply from a server that lacks entry {}",
                                right.client, missed->first));
  }
}

void RecipeChecker::saw_leader(const std::string& znode, std::int64_t fence, std::int64_t earlier_fence) {
  const ZnodeVersion* version = chronicle_.find(znode, Zxid{fence});
  if (around_.judges.checks("G-6") && (fence <= earlier_fence || version == nullptr || raw(version->since) != fence)) {
    violate("G-6",
            fmt::format("an observer sees leader {} with fence {}, after fence {}", znode, fence, earlier_fence));
  }
  if (const std::int64_t first = leader_fence(); first != 0 && around_.judges.checks("G-1") && first < fence) {
    violate("G-1", fmt::format("an observer takes {} for the leader, and an earlier candidate is still there", znode));
  }
}

std::int64_t RecipeChecker::leader_fence() const {
  std::int64_t first = 0;
  for (const std::string& path : ephemerals_) {
    if (is_below(path, recipe_paths::election, "")) {
      const std::int64_t fence = raw(chronicle_.find(path, chronicle_.last())->stat.czxid);
      first = first == 0 ? fence : std::min(first, fence);
    }
  }
  return first;
}

void RecipeChecker::put_item(const std::string& data, bool is_added) {
  if (around_.judges.checks("T-12") && items_.contains(data) != is_added) {
    violate("T-12", fmt::format("the put of item {} reports the opposite of what the log says", data));
  }
  if (!is_added) {
    refused_items_.insert(data);
  }
}

void RecipeChecker::took_item(const std::string& name, const std::string& data) {
  if (const auto item = queued_.find(name);
      around_.judges.checks("T-16") && (item == queued_.end() || item->second != data)) {
    violate("T-16", fmt::format("{} is delivered with the data {}, which is not in the queue", name, data));
  }
}

void RecipeChecker::completes_item(const std::string& data, std::int64_t session) {
  items_[data].completing.insert(session);
}

void RecipeChecker::completed_item(const std::string& data, std::int64_t session, bool is_completed) {
  Item& item = items_[data];
  if (around_.judges.checks("T-12") && (item.completed_by == session) != is_completed) {
    violate("T-12", fmt::format("the completion of item {} reports the opposite of what the log says", data));
  }
  item.completing.erase(session);
}

// An item may leave the queue only if its consumer has completed it, or if it has used up its delivery attempts and is
// moved to /failed/entries.
void RecipeChecker::deleted_item(const std::string& name, const Written& written) {
  const std::string data = queued_[name];
  queued_.erase(name);
  const bool is_set_aside = std::ranges::any_of(written.changes, [&](const ZnodeChange& change) {
    return is_below(change.path, recipe_paths::queue, "/failed/entries") &&
           chronicle_.find(change.path, chronicle_.last())->data == data;
  });
  const std::string path = fmt::format("{}/entries/{}", recipe_paths::queue, name);
  const auto attempts = chronicle_.find(path, Zxid{raw(chronicle_.last()) - 1})->stat.version;
  Item& item = items_[data];
  if (around_.judges.checks("T-16") &&
      (is_set_aside ? std::cmp_less(attempts, queue_attempts_max) : !item.completing.contains(raw(written.session)))) {
    violate("T-16", fmt::format("item {} is lost: it leaves the queue before anybody has completed it", data));
  }
  item.completed_by = is_set_aside ? 0 : raw(written.session);
  items_set_aside_ += is_set_aside ? 1U : 0U;
}

void RecipeChecker::passed_barrier(std::uint64_t mark) {
  if (around_.judges.checks("T-11") && barrier_openings_ == mark) {
    violate("T-11", "a client passes a barrier that was closed for all of its wait");
  }
}

void RecipeChecker::began_round() {
  std::vector<std::string> members;
  std::ranges::copy_if(ephemerals_, std::back_inserter(members),
                       [](const std::string& path) { return is_below(path, recipe_paths::double_barrier, ""); });
  // Count the arrivals instead of the current members, because a member may die just before the round starts.
  if (around_.judges.checks("T-18") && std::exchange(barrier_entries_, 0) < double_barrier_members) {
    violate("T-18", "a round of the double barrier begins with too few members");
  }
  for (const std::string& member : members) {
    rounds_[chronicle_.find(member, chronicle_.last())->stat.ephemeral_owner] = members;
  }
}

std::vector<std::string> RecipeChecker::entered_round(std::int64_t session) {
  const auto round = rounds_.extract(session);
  if (around_.judges.checks("T-18") && round.empty()) {
    violate("T-18", "a client enters the double barrier, and no round has begun with it");
    return {};
  }
  return round.mapped();
}

void RecipeChecker::left_round(const std::vector<std::string>& members) {
  for (const std::string& member : members) {
    if (around_.judges.checks("T-18") && exists(member)) {
      violate("T-18", fmt::format("a client leaves the double barrier while {} is still in it", member));
    }
  }
}

}  // namespace quorate::sim
