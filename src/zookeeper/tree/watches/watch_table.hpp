#pragma once

// The watches of one client loop (protocol 7). The loop's Front adds and removes them, and the thread that writes the
// tree fires them. Watches are not replicated, and end with their connection rather than their session.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/ids.hpp"
#include "zookeeper/tree/acl/acl.hpp"
#include "zookeeper/tree/common/access_rule.hpp"
#include "zookeeper/tree/common/operation.hpp"
#include "zookeeper/tree/common/types.hpp"

namespace quorate::tree {

// Identifies a connection of the Front that owns the table. The Front keeps the ids small and dense.
enum class WatcherId : std::uint32_t {};

// Limits on watch registrations (S-202).
struct WatchLimits {
  std::size_t registrations_max = 1'000'000;  // Per watcher.
  std::size_t path_bytes_max = 64U << 20;     // Per watcher. A path counts once for each registration.
  std::size_t all_bytes_max = 4UL << 30;      // The memory of all registrations and paths in the table.
};

// One applied change. Protocol 7.4 defines which watches it fires.
struct Change {
  EventType type{};  // created, deleted or data_changed. The parent's children_changed is implied.
  std::string_view path;
  std::string_view parent;  // Set only for created and deleted.
  AclId acl{};              // The znode's ACL, or its last ACL if it was deleted.
  AclId parent_acl{};
  Zxid zxid{};
};

// Events in firing order. Each lists all its recipients, so that its frame is encoded only once. The buffers are handed
// over by swapping, and reused.
struct WatchEvents {
  struct Event {
    EventType type{};
    Zxid zxid{};
    std::size_t path_offset = 0;  // Into `paths`.
    std::uint32_t path_length = 0;
    std::uint32_t first = 0;  // Into `watchers`.
    std::uint32_t count = 0;
  };
  std::vector<Event> events;
  std::vector<WatcherId> watchers;
  std::string paths;

  [[nodiscard]] bool empty() const { return events.empty(); }
  void clear();
  [[nodiscard]] std::string_view path_of(const Event& event) const;
  [[nodiscard]] std::span<const WatcherId> watchers_of(const Event& event) const;
};

// The first event that access rules have kept from a registration.
struct WithheldEvent {
  // As the type, this says that a persistent watch may have missed events on an earlier connection.
  static constexpr EventType presumed{0xFF};

  std::string path;
  WatchKind kind{};
  EventType type{};
};

// Returns the right that the events of a watch need.
[[nodiscard]] constexpr Right right_for(WatchKind kind) {
  return kind == WatchKind::data ? Right::exists : Right::read;
}

class AccessTable;
class WatchRegistry;

class WatchTable {
 public:
  // `hash_secret` keys the hash of paths that clients choose (S-205); no result depends on it.
  explicit WatchTable(std::uint64_t hash_secret = 0);
  ~WatchTable();
  WatchTable(WatchTable&&) noexcept;
  WatchTable& operator=(WatchTable&&) noexcept;

  // Copies the watcher's credentials, which determine the events that it may see. A connection only ever gains
  // credentials. A watcher exists from this call or its first registration until drop().
  void set_credentials(WatcherId watcher, CredentialsView credentials);
  // Removes up to `limit` of the watcher's registrations, in time proportional to their number. Returns true when none
  // is left. The watcher is then also removed from pending events, so its id may be reused.
  bool drop(WatcherId watcher, std::size_t limit = SIZE_MAX);

  void set_limits(const WatchLimits& limits) { limits_ = limits; }
  // Returns false and changes nothing if a limit would be exceeded. Repeating an existing registration always succeeds.
  bool add(WatcherId watcher, std::string_view path, WatchKind kind);
  // Whether this watcher has a registration of the type for exactly this path. `data` and `children` mean one-shot
  // registrations; `any` means all kinds (protocol 3.11).
  [[nodiscard]] bool has(WatcherId watcher, std::string_view path, WatcherType type) const;
  // Removes the matching registrations. Returns false if there were none.
  bool remove(WatcherId watcher, std::string_view path, WatcherType type);

  // The tree calls this for each change. It runs the steps of protocol 7.4 in order, and a watcher gets at most one
  // event per step. Within a step, one-shot watches fire first, then persistent ones, then recursive ones from the root
  // down, each in registration order. A one-shot watch is consumed even if the ACL hides its event, but it stays if
  // the access rules do. `skip_acl` is Switches::skip_acl. `access` is null if there are no access rules.
  void fire(const Change& change, const AclTable& acls, bool skip_acl, const AccessTable* access = nullptr);

  // Notes that access rules have kept an event from this existing registration.
  void withhold(WatcherId watcher, std::string_view path, WatchKind kind, EventType type);
  // Returns the watcher's registrations that have a withheld event.
  [[nodiscard]] std::vector<WithheldEvent> withheld_from(WatcherId watcher);
  // Moves the events fired since the last call to `into`, whose old buffers are reused.
  void take_events(WatchEvents& into);
  [[nodiscard]] bool has_events() const { return !events_.empty(); }

  // The tree checks this first, to avoid building a Change when nothing is watched.
  [[nodiscard]] bool empty() const { return registrations_ == 0; }

  // Counts for wchs, wchc, wchp and mntr. The data_ functions cover only the data registry (operations 2.8). A
  // (watcher, path) pair counts once per registry, however many kinds of watch it has there.
  [[nodiscard]] std::size_t watch_count() const;                   // Both registries.
  [[nodiscard]] std::size_t watch_count(WatcherId watcher) const;  // One watcher's registrations (S-202).
  [[nodiscard]] std::size_t data_watch_count() const;
  [[nodiscard]] std::size_t data_path_count() const;
  [[nodiscard]] std::size_t data_watcher_count() const;
  // Visits each (path, watcher) pair of the data registry once, over several calls so as not to stall the event loop.
  // Start with cursor 0, and pass each result to the next call until it is 0 again. A call finishes the current path
  // after reaching `limit` pairs. Changes between calls may or may not be seen.
  std::uint32_t walk_data_watches(std::uint32_t cursor, std::size_t limit,
                                  const std::function<void(std::string_view path, WatcherId)>& visit) const;
  // Visits all registrations of one watcher, until `visit` returns false.
  void for_each_watch(WatcherId watcher, const std::function<bool(std::string_view path, WatchKind)>& visit) const;
  [[nodiscard]] std::size_t bytes() const;

 private:
  // The state of delivering one event, which is one step of protocol 7.4.
  struct Step;

  void deliver(Step& step, std::uint32_t watcher);
  void fire_kind(Step& step, std::uint32_t path, WatchKind kind);
  void consume(const Step& step, std::uint32_t path, WatchKind kind);
  void mark_withheld(std::uint32_t watcher, std::uint32_t path, WatchKind kind, EventType type);
  void fire_data(Step& step);
  void fire_child(Step& step);

  [[nodiscard]] bool has_room(WatcherId watcher, std::size_t path_bytes) const;

  std::unique_ptr<WatchRegistry> registry_;
  WatchLimits limits_;
  std::size_t registrations_ = 0;
  std::uint64_t steps_ = 0;
  WatchEvents events_;
};

}  // namespace quorate::tree
