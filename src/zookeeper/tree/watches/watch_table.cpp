#include "zookeeper/tree/watches/watch_table.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "support/base/scratch.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/tree/watches/watch_registry.hpp"

namespace quorate::tree {
namespace {

constexpr std::array all_kinds{WatchKind::data, WatchKind::child, WatchKind::persistent,
                               WatchKind::persistent_recursive};

// Returns whether `type` selects watches of this kind (protocol 3.11). As in ZooKeeper 3.9, `children` and `data`
// select only one-shot watches.
constexpr bool is_meant(WatcherType type, WatchKind kind) {
  switch (type) {
    case WatcherType::any:
      return true;
    case WatcherType::children:
      return kind == WatchKind::child;
    case WatcherType::data:
      return kind == WatchKind::data;
    case WatcherType::persistent:
      return kind == WatchKind::persistent;
    case WatcherType::persistent_recursive:
      return kind == WatchKind::persistent_recursive;
  }
  return false;
}

CredentialsView credentials_of(const WatchRegistry::Watcher& watcher) {
  return watcher.credentials == nullptr ? CredentialsView{} : CredentialsView{watcher.credentials->list};
}

}  // namespace

void WatchEvents::clear() {
  clear_scratch(events);
  clear_scratch(watchers);
  clear_scratch(paths);
}

std::string_view WatchEvents::path_of(const Event& event) const {
  return std::string_view{paths}.substr(event.path_offset, event.path_length);
}

std::span<const WatcherId> WatchEvents::watchers_of(const Event& event) const {
  return std::span{watchers}.subspan(event.first, event.count);
}

struct WatchTable::Step {
  EventType type{};
  std::string_view path;
  std::uint64_t hash = 0;  // The path's hash. It is computed only if non-recursive watches exist.
  Zxid zxid{};
  std::uint64_t number = 0;  // Stored in each watcher that this step handles, to prevent duplicate events.
  const AclTable& acls;
  const AccessTable* access = nullptr;
  AclId acl{};
  bool open_to_all = false;  // The ACL lets anyone read the znode.
  bool announced = false;    // The event is in events_. It is added for its first recipient.
};

WatchTable::WatchTable(std::uint64_t hash_secret) : registry_(std::make_unique<WatchRegistry>(hash_secret)) {}
WatchTable::~WatchTable() = default;
WatchTable::WatchTable(WatchTable&&) noexcept = default;
WatchTable& WatchTable::operator=(WatchTable&&) noexcept = default;

void WatchTable::set_credentials(WatcherId watcher, CredentialsView credentials) {
  registry_->set_credentials(std::to_underlying(watcher), credentials);
}

bool WatchTable::drop(WatcherId watcher, std::size_t limit) {
  registrations_ -= registry_->drop(std::to_underlying(watcher), limit);
  if (watch_count(watcher) > 0) {
    return false;
  }
  for (WatchEvents::Event& event : events_.events) {
    const auto first = events_.watchers.begin() + event.first;
    const auto kept = std::remove(first, first + event.count, watcher);
    event.count = static_cast<std::uint32_t>(kept - first);
  }
  return true;
}

bool WatchTable::add(WatcherId watcher, std::string_view path, WatchKind kind) {
  if (!has_room(watcher, path.size())) {
    return registry_->contains(std::to_underlying(watcher), path, kind);
  }
  registrations_ += registry_->add(std::to_underlying(watcher), path, kind) ? 1U : 0U;
  return true;
}

bool WatchTable::has_room(WatcherId watcher, std::size_t path_bytes) const {
  if (registry_->live_bytes() + path_bytes + WatchRegistry::cost_bytes > limits_.all_bytes_max) {
    return false;
  }
  const WatchRegistry::Watcher* own = registry_->find_watcher(std::to_underlying(watcher));
  return own == nullptr ||
         (own->registrations < limits_.registrations_max && own->path_bytes + path_bytes <= limits_.path_bytes_max);
}

bool WatchTable::has(WatcherId watcher, std::string_view path, WatcherType type) const {
  return std::ranges::any_of(all_kinds, [&](WatchKind kind) {
    return is_meant(type, kind) && registry_->contains(std::to_underlying(watcher), path, kind);
  });
}

bool WatchTable::remove(WatcherId watcher, std::string_view path, WatcherType type) {
  const std::size_t before = registrations_;
  for (const WatchKind kind : all_kinds) {
    if (is_meant(type, kind) && registry_->erase(std::to_underlying(watcher), path, kind)) {
      --registrations_;
    }
  }
  return registrations_ < before;
}

void WatchTable::fire(const Change& change, const AclTable& acls, bool skip_acl, const AccessTable* access) {
  if (empty()) {
    return;
  }
  const auto step_for = [&](EventType type, std::string_view path, AclId acl) {
    return Step{.type = type,
                .path = path,
                .hash = registry_->has_exact() ? registry_->hash_of(path) : 0,
                .zxid = change.zxid,
                .number = ++steps_,
                .acls = acls,
                .access = access,
                .acl = acl,
                .open_to_all = skip_acl || acls.allows(acl, permission::read, {}),
                .announced = false};
  };
  Step own = step_for(change.type, change.path, change.acl);
  fire_data(own);
  if (change.type == EventType::data_changed) {
    return;
  }
  if (change.type == EventType::deleted) {
    // Reuses the step, so a watcher that got NodeDeleted from the data registry does not get it again.
    fire_child(own);
  }
  if (!registry_->has_child()) {
    return;
  }
  Step parent = step_for(EventType::children_changed, change.parent, change.parent_acl);
  fire_child(parent);
}

void WatchTable::take_events(WatchEvents& into) {
  into.clear();
  std::swap(into, events_);
}

std::size_t WatchTable::watch_count() const {
  return registry_->data_watches() + registry_->child_watches();
}

std::size_t WatchTable::watch_count(WatcherId watcher) const {
  const auto* found = registry_->find_watcher(std::to_underlying(watcher));
  return found == nullptr ? 0 : found->registrations;
}

std::size_t WatchTable::data_watch_count() const {
  return registry_->data_watches();
}

std::size_t WatchTable::data_path_count() const {
  return registry_->data_paths();
}

std::size_t WatchTable::data_watcher_count() const {
  return registry_->data_watchers();
}

std::uint32_t WatchTable::walk_data_watches(std::uint32_t cursor, std::size_t limit,
                                            const std::function<void(std::string_view, WatcherId)>& visit) const {
  std::size_t visited = 0;
  for (std::uint32_t path = cursor; path < registry_->paths_end(); ++path) {
    if (visited >= limit) {
      return path;
    }
    if (!registry_->is_path(path)) {
      ++visited;  // Skipping a free slot takes time too, so it counts towards the limit.
      continue;
    }
    for (const WatchKind kind : all_kinds) {
      registry_->for_each(path, kind, [&](std::uint32_t watcher) {
        if (registry_->is_first_in_data(watcher, path, kind)) {
          visit(registry_->text_of(path), WatcherId{watcher});
          ++visited;
        }
      });
    }
  }
  return 0;
}

void WatchTable::for_each_watch(WatcherId watcher,
                                const std::function<bool(std::string_view, WatchKind)>& visit) const {
  if (const auto* found = registry_->find_watcher(std::to_underlying(watcher)); found != nullptr) {
    registry_->for_each_watch(*found, visit);
  }
}

std::size_t WatchTable::bytes() const {
  return sizeof(WatchRegistry) + registry_->bytes() + (events_.events.capacity() * sizeof(WatchEvents::Event)) +
         (events_.watchers.capacity() * sizeof(WatcherId)) + events_.paths.capacity();
}

void WatchTable::deliver(Step& step, std::uint32_t watcher) {
  auto& receiver = registry_->watcher(watcher);
  if (receiver.step == step.number) {
    return;
  }
  receiver.step = step.number;
  if (!step.open_to_all && !step.acls.allows(step.acl, permission::read, credentials_of(receiver)) &&
      (step.access == nullptr || !step.access->is_operator(credentials_of(receiver)))) {
    return;
  }
  if (!step.announced) {
    events_.events.push_back({.type = step.type,
                              .zxid = step.zxid,
                              .path_offset = events_.paths.size(),
                              .path_length = static_cast<std::uint32_t>(step.path.size()),
                              .first = static_cast<std::uint32_t>(events_.watchers.size()),
                              .count = 0});
    events_.paths.append(step.path);
    step.announced = true;
  }
  events_.watchers.push_back(WatcherId{watcher});
  ++events_.events.back().count;
}

void WatchTable::fire_kind(Step& step, std::uint32_t path, WatchKind kind) {
  if (step.access == nullptr) {
    registry_->for_each(path, kind, [&](std::uint32_t watcher) { deliver(step, watcher); });
    return;
  }
  registry_->for_each(path, kind, [&](std::uint32_t watcher) {
    const WatchRegistry::Watcher& receiver = registry_->watcher(watcher);
    if (!step.access->permits(credentials_of(receiver), step.path, right_for(kind))) {
      mark_withheld(watcher, path, kind, step.type);
      return;
    }
    if (receiver.has_withheld && (kind == WatchKind::data || kind == WatchKind::child)) {
      registry_->registration(watcher, path, kind).withheld = 0;  // This event replaces the withheld one.
    }
    deliver(step, watcher);
  });
}

void WatchTable::consume(const Step& step, std::uint32_t path, WatchKind kind) {
  registrations_ -= step.access == nullptr ? registry_->consume(path, kind) : registry_->consume_delivered(path, kind);
}

void WatchTable::mark_withheld(std::uint32_t watcher, std::uint32_t path, WatchKind kind, EventType type) {
  std::uint8_t& first = registry_->registration(watcher, path, kind).withheld;
  first = first == 0 || EventType{first} == WithheldEvent::presumed ? static_cast<std::uint8_t>(type) : first;
  registry_->watcher(watcher).has_withheld = true;
}

void WatchTable::withhold(WatcherId watcher, std::string_view path, WatchKind kind, EventType type) {
  mark_withheld(std::to_underlying(watcher), registry_->find_path(path, registry_->hash_of(path)), kind, type);
}

std::vector<WithheldEvent> WatchTable::withheld_from(WatcherId watcher) {
  std::vector<WithheldEvent> events;
  const std::uint32_t id = std::to_underlying(watcher);
  if (!registry_->watcher(id).has_withheld) {
    return events;
  }
  for_each_watch(watcher, [&](std::string_view path, WatchKind kind) {
    const std::uint32_t slot = registry_->find_path(path, registry_->hash_of(path));
    if (const std::uint8_t type = registry_->registration(id, slot, kind).withheld; type != 0) {
      events.push_back({.path = std::string(path), .kind = kind, .type = EventType{type}});
    }
    return true;
  });
  registry_->watcher(id).has_withheld = !events.empty();
  return events;
}

// Implements data(p) of protocol 7.4: fires the watches on exactly this path, and then the recursive watches on it and
// its ancestors.
void WatchTable::fire_data(Step& step) {
  if (registry_->has_exact()) {
    const std::uint32_t path = registry_->find_path(step.path, step.hash);
    if (path != no_watch) {
      fire_kind(step, path, WatchKind::data);
      fire_kind(step, path, WatchKind::persistent);
      consume(step, path, WatchKind::data);
    }
  }
  if (!registry_->has_recursive()) {
    return;
  }
  PathHasher ancestor{step.path, registry_->secret()};
  while (ancestor.advance()) {
    // The empty prefix before the first '/' is the root, which is an ancestor of every path.
    const bool is_root = ancestor.prefix().empty();
    const std::uint32_t path = is_root ? registry_->find_recursive("/", PathHasher::whole("/", registry_->secret()))
                                       : registry_->find_recursive(ancestor.prefix(), ancestor.hash());
    if (path != no_watch) {
      fire_kind(step, path, WatchKind::persistent_recursive);
    }
  }
}

// Implements child(p) of protocol 7.4: fires the child and persistent watches on this path.
void WatchTable::fire_child(Step& step) {
  if (!registry_->has_child()) {
    return;
  }
  const std::uint32_t path = registry_->find_path(step.path, step.hash);
  if (path == no_watch) {
    return;
  }
  fire_kind(step, path, WatchKind::child);
  fire_kind(step, path, WatchKind::persistent);
  consume(step, path, WatchKind::child);
}

}  // namespace quorate::tree
