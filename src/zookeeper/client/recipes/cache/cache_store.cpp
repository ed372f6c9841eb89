#include "zookeeper/client/recipes/cache/cache_store.hpp"

#include <algorithm>
#include <utility>

#include "zookeeper/tree/common/path.hpp"

namespace quorate::client::recipes {

const CacheStore::Entry* CacheStore::find(std::string_view path) const {
  const auto slot = slots_.find(path);
  return slot == slots_.end() ? nullptr : &slot->second.entry;
}

CacheStore::Answer CacheStore::look_up(std::string_view path) {
  std::string_view below;
  for (std::string_view at = path;; below = tree::name_of(at), at = tree::parent_of(at)) {
    if (const auto slot = slots_.find(at); slot != slots_.end()) {
      const Entry& entry = slot->second.entry;
      if (at != path && (!entry.children || entry.children->contains(below))) {
        return {};
      }
      uses_.splice(uses_.end(), uses_, slot->second.use);
      return {.entry = &entry, .is_own = at == path};
    }
    if (at == "/") {
      return {};
    }
  }
}

void CacheStore::store(const std::string& path, std::optional<zk::Data> data, MonoTime read_at) {
  const auto [slot, is_new] = slots_.try_emplace(path);
  if (is_new) {
    slot->second.use = uses_.insert(uses_.end(), slot->first);
  }
  Entry& entry = slot->second.entry;
  if (!data || data->stat.num_children == 0) {
    entry.children.emplace();
  } else if (entry.unverified_since) {
    entry.children.reset();
  }
  entry.data = std::move(data);
  entry.read_at = read_at;
  entry.changed_at.reset();
  entry.unverified_since.reset();
  measure(slot);
  evict();
}

void CacheStore::store_children(const std::string& path, const std::vector<std::string>& names) {
  if (const auto slot = slots_.find(path); slot != slots_.end()) {
    slot->second.entry.children.emplace(names.begin(), names.end());
    measure(slot);
    evict();
  }
}

void CacheStore::forget_children(std::string_view path) {
  if (const auto slot = slots_.find(path); slot != slots_.end()) {
    slot->second.entry.children.reset();
    measure(slot);
  }
}

void CacheStore::forget(std::string_view path) {
  if (const auto slot = slots_.find(path); slot != slots_.end()) {
    bytes_ -= slot->second.bytes;
    uses_.erase(slot->second.use);
    slots_.erase(slot);
  }
}

void CacheStore::apply(const zk::Event& event, MonoTime now) {
  const auto slot = slots_.find(event.path);
  if (slot != slots_.end() && event.type == zk::EventType::deleted) {
    const Entry* parent = event.path == "/" ? nullptr : find(tree::parent_of(event.path));
    if (parent != nullptr && parent->children) {
      forget(event.path);  // The parent's list of children will show that the znode is missing.
    } else {
      store(event.path, std::nullopt, now);
    }
  } else if (slot != slots_.end()) {
    slot->second.entry.changed_at = slot->second.entry.changed_at.value_or(now);
  }
  if (event.type != zk::EventType::data_changed && event.path != "/") {
    list_child(event.path, event.type == zk::EventType::created);
  }
}

void CacheStore::list_child(const std::string& path, bool exists) {
  const auto parent = slots_.find(tree::parent_of(path));
  if (parent == slots_.end() || !parent->second.entry.children) {
    return;
  }
  Names& names = *parent->second.entry.children;
  const std::string name(tree::name_of(path));
  if (exists && names.insert(name).second) {
    parent->second.bytes += name.size();
    bytes_ += name.size();
    evict();
  } else if (!exists && names.erase(name) > 0) {
    parent->second.bytes -= name.size();
    bytes_ -= name.size();
  }
}

void CacheStore::mark_all_unverified(MonoTime since) {
  for (auto& [path, slot] : slots_) {
    slot.entry.unverified_since = slot.entry.unverified_since.value_or(since);
  }
}

void CacheStore::verify_all_but(const std::set<std::string>& paths) {
  for (auto& [path, slot] : slots_) {
    if (!slot.entry.changed_at && !paths.contains(path)) {
      slot.entry.unverified_since.reset();
    }
  }
}

bool CacheStore::has_unverified() const {
  return std::ranges::any_of(slots_, [](const auto& slot) { return slot.second.entry.unverified_since.has_value(); });
}

std::vector<std::string> CacheStore::unverified_paths() const {
  std::vector<std::string> paths;
  for (const auto& [path, slot] : slots_) {
    if (slot.entry.unverified_since) {
      paths.push_back(path);
    }
  }
  return paths;
}

void CacheStore::measure(Slots::iterator slot) {
  const Entry& entry = slot->second.entry;
  std::size_t bytes = slot->first.size() + (entry.data ? entry.data->bytes.size() : 0);
  if (entry.children) {
    for (const std::string& name : *entry.children) {
      bytes += name.size();
    }
  }
  bytes_ = bytes_ - std::exchange(slot->second.bytes, bytes) + bytes;
}

void CacheStore::evict() {
  while (!uses_.empty() && (slots_.size() > entries_max_ || bytes_ > bytes_max_)) {
    forget(uses_.front());
    ++evictions_;
  }
}

}  // namespace quorate::client::recipes
