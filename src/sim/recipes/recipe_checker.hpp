#pragma once

// Holds what the recipes tell their users against the committed log and against each other. It knows the znode layouts
// of docs/internals/spec/recipes.md and nothing of the recipes' code. Violations carry the ids of that page.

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

// Where the simulated clients keep their recipes.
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

// A client's belief that it may work: from its grant until it releases, or has been told of a loss and its deadline has
// ended. A client that cannot act, because it is paused or has crashed, is ended at that deadline by its watchdog.
struct Right {
  unsigned client = 0;
  std::string resource;  // A lock's path, or an item's name.
  std::string znode;
  std::int64_t fence = 0;
  bool is_shared = false;
  std::uint32_t slots = 0;  // Of a semaphore.
  MonoTime end_at{};
  std::function<bool()> is_unaware;  // It runs, and has not been told of a loss. Empty: no longer.
};

class RecipeChecker {
 public:
  using RightId = std::uint64_t;

  RecipeChecker(const Surroundings& around, const Chronicle& chronicle) : around_(around), chronicle_(chronicle) {}

  // Each entry of the log, when it is committed.
  void committed(const Written& written);

  RightId granted(Right right);
  // `seen`: the newest zxid that the client has been told of.
  void moved_deadline(RightId id, MonoTime stop_at, MonoTime end_at, std::int64_t seen);
  // It was told of its loss, or has crashed: the right ends with its deadline.
  void stops(RightId id) { rights_.at(id).is_unaware = nullptr; }
  void released(RightId id) { rights_.erase(id); }

  // An observer's report, and the fence of its last one.
  void saw_leader(const std::string& znode, std::int64_t fence, std::int64_t earlier_fence);
  // The fence of the election's first contender; 0 if there is none.
  [[nodiscard]] std::int64_t leader_fence() const;

  // Items are known by their data, which is unique.
  void put_item(const std::string& data, bool is_added);
  void took_item(const std::string& name, const std::string& data);
  void completes_item(const std::string& data, std::int64_t session);
  void completed_item(const std::string& data, std::int64_t session, bool is_completed);
  [[nodiscard]] std::size_t queued_items() const { return queued_.size(); }
  [[nodiscard]] std::uint64_t items_set_aside() const { return items_set_aside_; }

  [[nodiscard]] bool is_barrier_open() const { return !exists(recipe_paths::barrier); }
  // For a wait that begins now, a mark to pass to passed_barrier().
  [[nodiscard]] std::uint64_t barrier_mark() const { return barrier_openings_ - (is_barrier_open() ? 1U : 0U); }
  void passed_barrier(std::uint64_t mark);

  // Returns the znodes of the round that this session has entered.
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
    std::optional<std::int64_t> completed_by;  // 0: it was set aside.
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
  std::map<std::string, Item> items_;          // All that were ever added, by data.
  std::map<std::string, std::string> queued_;  // The data of those in the queue, by name.
  std::uint64_t items_set_aside_ = 0;
  std::set<std::string> refused_items_;
  std::uint64_t barrier_openings_ = 1;
  std::uint32_t barrier_entries_ = 0;                        // Into the double barrier, since its last round began.
  std::map<std::int64_t, std::vector<std::string>> rounds_;  // The last round of each session.
};

}  // namespace quorate::sim
