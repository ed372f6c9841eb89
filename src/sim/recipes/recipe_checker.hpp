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

#include "sim/cluster/surroundings.hpp"
#include "sim/zookeeper/chronicle.hpp"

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

// A client's belief that it holds a resource. It lasts from the grant until the client releases the resource, or until
// the client has been told of a loss and its deadline has passed. For a paused or crashed client it ends at the
// deadline, when a watchdog would kill the process.
struct Right {
  unsigned client = 0;
  std::string resource;  // A lock's path, or an item's name.
  std::string znode;
  std::int64_t fence = 0;
  bool is_shared = false;
  std::uint32_t slots = 0;  // The semaphore's number of slots, or 0 for other resources.
  MonoTime end_at{};
  // Returns whether the client is running. It is reset when the client crashes or is told of a loss.
  std::function<bool()> is_unaware;
};

class RecipeChecker {
 public:
  using RightId = std::uint64_t;

  RecipeChecker(const Surroundings& around, const Chronicle& chronicle) : around_(around), chronicle_(chronicle) {}

  // Call it for each log entry when it is committed.
  void committed(const Written& written);

  RightId granted(Right right);
  // `seen` is the newest zxid that the client has seen.
  void moved_deadline(RightId id, MonoTime stop_at, MonoTime end_at, std::int64_t seen);
  // Call it when the client was told of its loss or has crashed. The right then ends at its deadline.
  void stops(RightId id) { rights_.at(id).is_unaware = nullptr; }
  void released(RightId id) { rights_.erase(id); }

  // Checks the leader that an election observer reports. `earlier_fence` is the fence of the previous leader it saw.
  void saw_leader(const std::string& znode, std::int64_t fence, std::int64_t earlier_fence);
  // The fence of the election's first contender; 0 if there is none.
  [[nodiscard]] std::int64_t leader_fence() const;

  // Queue items are identified by their data, which is unique.
  void put_item(const std::string& data, bool is_added);
  void took_item(const std::string& name, const std::string& data);
  void completes_item(const std::string& data, std::int64_t session);
  void completed_item(const std::string& data, std::int64_t session, bool is_completed);
  [[nodiscard]] std::size_t queued_items() const { return queued_.size(); }
  [[nodiscard]] std::uint64_t items_set_aside() const { return items_set_aside_; }

  [[nodiscard]] bool is_barrier_open() const { return !exists(recipe_paths::barrier); }
  // Call it when a wait at the barrier begins, and pass the result to passed_barrier().
  [[nodiscard]] std::uint64_t barrier_mark() const { return barrier_openings_ - (is_barrier_open() ? 1U : 0U); }
  void passed_barrier(std::uint64_t mark);

  // Returns the members' znodes of the double barrier round that this session has entered.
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
    std::set<std::int64_t> completing;         // The sessions that asked to complete it.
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
  std::map<std::string, Fences> fences_;       // By resource.
  std::map<std::string, Item> items_;          // All items that were ever added, keyed by their data.
  std::map<std::string, std::string> queued_;  // Maps the name of each queued item to its data.
  std::uint64_t items_set_aside_ = 0;
  std::set<std::string> refused_items_;
  std::uint64_t barrier_openings_ = 1;
  std::uint32_t barrier_entries_ = 0;  // Arrivals at the double barrier since its last round began.
  std::map<std::int64_t, std::vector<std::string>> rounds_;  // The last round of each session.
};

}  // namespace quorate::sim
