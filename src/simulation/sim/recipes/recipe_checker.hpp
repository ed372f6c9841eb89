#pragma once

// Checks the results that the recipes report against the committed log and against each other. It relies on the znode
// layouts in docs/internals/spec/recipes.md, not on the recipes' code. Violations carry the rule ids of that page.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/zookeeper/chronicle.hpp"

namespace quorate::sim {

// The root paths of the recipes that the simulated clients use.
namespace recipe_paths {
inline constexpr const char* lock = "/lock";
inline constexpr const char* election = "/election";
inline constexpr const char* semaphore = "/semaphore";
inline constexpr const char* queue = "/queue";
inline constexpr const char* barrier = "/barrier";
inline constexpr const char* double_barrier = "/double";
}  // namespace recipe_paths

inline constexpr std::uint32_t semaphore_slots = 2;
inline constexpr std::uint32_t double_barrier_members = 3;
inline constexpr std::uint32_t queue_attempts_max = 3;

// A Right records that a client believes it holds a resource, such as a lock. It begins with the grant and normally
// ends with the release. It also ends at the deadline `end_at` if the client has been told that it lost the resource,
// has crashed, or is paused. (A watchdog would kill a paused process at the deadline.)
struct Right {
  unsigned client = 0;
  std::string resource;  // The path of a lock, or the name of a queue item.
  std::string znode;
  std::int64_t fence = 0;
  bool is_shared = false;
  std::uint32_t slots = 0;  // The semaphore's number of slots, or 0 for other resources.
  MonoTime end_at{};
  // Returns whether the client is still acting as the holder, which it does unless it is paused. The function is null
  // once the client has crashed or has been told that it lost the resource.
  std::function<bool()> is_unaware;
};

class RecipeChecker {
 public:
  using RightId = std::uint64_t;

  RecipeChecker(const Surroundings& around, const Chronicle& chronicle) : around_(around), chronicle_(chronicle) {}

  // Must be called for each log entry when that entry is committed.
  void committed(const Written& written);

  RightId granted(Right right);
  // Records and checks a holder's new deadline. `seen` is the newest zxid that the client has seen.
  void moved_deadline(RightId id, MonoTime stop_at, MonoTime end_at, std::int64_t seen);
  void extended(RightId id, MonoTime end_at) { rights_.at(id).end_at = end_at; }
  // Records that the client has crashed, or was told that it lost the resource. The Right now ends at its deadline.
  void stops(RightId id) { rights_.at(id).is_unaware = nullptr; }
  void released(RightId id) { rights_.erase(id); }

  // Checks the leader that an election observer reports. `fence` is that leader's fencing token, and `earlier_fence` is
  // the token of the previous leader that the observer reported.
  void saw_leader(const std::string& znode, std::int64_t fence, std::int64_t earlier_fence);
  // Returns the fencing token of the true leader, which is the oldest contender, or 0 if there is no contender.
  [[nodiscard]] std::int64_t leader_fence() const;

  // Queue items are identified by their data, which is unique.
  void put_item(const std::string& data, bool is_added);
  void took_item(const std::string& name, const std::string& data);
  void completes_item(const std::string& data, std::int64_t session);
  void completed_item(const std::string& data, std::int64_t session, bool is_completed);
  [[nodiscard]] std::size_t queued_items() const { return queued_.size(); }
  [[nodiscard]] std::uint64_t items_set_aside() const { return items_set_aside_; }

  [[nodiscard]] bool is_barrier_open() const { return !exists(recipe_paths::barrier); }
  // Returns a token to take when a client starts waiting at the barrier. passed_barrier() uses the token to check that
  // the barrier was open at some time during the wait.
  [[nodiscard]] std::uint64_t barrier_mark() const { return barrier_openings_ - (is_barrier_open() ? 1U : 0U); }
  void passed_barrier(std::uint64_t mark);

  // Checks that this session is part of a round of the double barrier, and returns the znodes of that round's members.
  [[nodiscard]] std::vector<std::string> entered_round(std::int64_t session);
  void left_round(const std::vector<std::string>& members);

  // One of the ephemeral znodes that exist; empty if there is none.
  [[nodiscard]] std::string any_ephemeral() const { return ephemerals_.empty() ? "" : *ephemerals_.begin(); }

 private:
  struct Fences {
    std::int64_t newest = 0;
    std::int64_t newest_exclusive = 0;
  };
  struct Item {
    std::set<std::int64_t> completing;         // The sessions that have asked to complete the item.
    std::optional<std::int64_t> completed_by;  // The completing session, or 0 if the item was set aside as failed.
  };

  void created(const std::string& path);
  void deleted(const std::string& path, const Written& written);
  void deleted_item(const std::string& name, const Written& written);
  void began_round();
  [[nodiscard]] bool is_live(const Right& right) const;
  [[nodiscard]] bool exists(const std::string& path) const;
  void violate(std::string_view rule, const std::string& words) const;

  Surroundings around_;
  const Chronicle& chronicle_;
  std::set<std::string> ephemerals_;
  std::map<std::int64_t, MonoTime> changed_at_;  // When each change of the tree was committed, by zxid.
  std::map<RightId, Right> rights_;
  RightId last_right_ = 0;
  std::map<std::string, Fences> fences_;       // The newest fencing tokens granted for each resource.
  std::map<std::string, Item> items_;          // All items that were ever added, keyed by their data.
  std::map<std::string, std::string> queued_;  // Maps the name of each queued item to its data.
  std::uint64_t items_set_aside_ = 0;
  std::set<std::string> refused_items_;
  std::uint64_t barrier_openings_ = 1;
  std::uint32_t barrier_entries_ = 0;  // Arrivals at the double barrier since its last round began.
  // For each session, the members' znodes in its latest round of the double barrier.
  std::map<std::int64_t, std::vector<std::string>> rounds_;
};

}  // namespace quorate::sim
