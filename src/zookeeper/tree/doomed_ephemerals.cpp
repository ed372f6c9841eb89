#include "zookeeper/tree/doomed_ephemerals.hpp"

#include <algorithm>

#include "support/base/ensure.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::tree {

DoomedEphemerals::DoomedEphemerals(const TreeState& state, SessionId session) {
  if (const auto list = state.ephemerals.find(raw(session)); list != state.ephemerals.end()) {
    gather(state, list->second);
  }
}

// Prefetches in three stages, because each stage follows pointers that the previous one has loaded.
void DoomedEphemerals::prefetch_beyond(const TreeState& state, std::size_t place) const {
  asm volatile("");  // GCC otherwise finds that the function has no effect, and removes calls to it.
  constexpr std::size_t stage = 4;
  if (place + 3 * stage >= items_.size()) {
    return;
  }
  const ZnodeStore& znodes = state.znodes;
  const Item& far = items_[place + 3 * stage];
  state.index.prefetch(far.key);
  znodes.prefetch(far.slot);
  __builtin_prefetch(&path(far).back());
  const SlotNumber middle = items_[place + 2 * stage].slot;
  const Extra* extra = znodes.find_extra(middle);
  __builtin_prefetch(extra);
  __builtin_prefetch(&extra->list_next);
  for (const SlotNumber sibling : {znodes.at(middle).previous, znodes.at(middle).next}) {
    if (sibling != no_slot) {
      __builtin_prefetch(&znodes.at(sibling).next);
    }
  }
  const Extra* near = znodes.find_extra(items_[place + stage].slot);
  for (const SlotNumber neighbour : {near->list_previous, near->list_next}) {
    if (neighbour != no_slot) {
      __builtin_prefetch(&znodes.find_extra(neighbour)->list_next);
    }
  }
}

void DoomedEphemerals::gather(const TreeState& state, const ZnodeList& list) {
  items_.resize(list.count);
  paths_.reserve(list.path_bytes);
  Located parent;
  std::string parent_path;
  std::size_t place = list.count;  // The list begins with the newest.
  for (SlotNumber slot = list.first; slot != no_slot; slot = state.znodes.find_extra(slot)->list_next) {
    if (const SlotNumber above = state.znodes.at(slot).parent; above != parent.slot) {
      parent_path = state.path_of(above);
      parent = state.find(parent_path);
      ensure(parent.slot == above, "a path leads to its znode's parent");
      if (above != state.root) {
        parent_path += '/';
      }
      has_system_znodes_ = has_system_znodes_ || parent_path.starts_with("/zookeeper/");
    }
    const std::string_view name = state.znodes.name(slot);
    Item& item = items_.at(--place);
    item = {.key = child_key(parent.key, name),
            .path_offset = paths_.size(),
            .path_bytes = static_cast<std::uint32_t>(parent_path.size() + name.size()),
            .slot = slot,
            .parent = parent};
    paths_.append(parent_path).append(name);
    const std::string_view shared(paths_.data(), item.path_offset == 0 ? item.path_bytes : shared_bytes_);
    shared_bytes_ = static_cast<std::size_t>(std::ranges::mismatch(shared, path(item)).in1 - shared.begin());
  }
}

void DoomedEphemerals::sort(std::size_t first, std::size_t end) {
  const std::span<Item> run = std::span(items_).subspan(first, end - first);
  for (Item& item : run) {
    const std::string_view rest = path(item).substr(shared_bytes_);
    item.order = 0;
    for (std::size_t place = 0; place < sizeof(item.order); ++place) {
      item.order = item.order << 8U | (place < rest.size() ? static_cast<unsigned char>(rest[place]) : 0U);
    }
  }
  const auto is_earlier = [this](const Item& a, const Item& b) { return precedes(a, b); };
  if (!std::ranges::is_sorted(run, is_earlier)) {  // Sequential znodes are already sorted.
    std::ranges::sort(run, is_earlier);
  }
}

}  // namespace quorate::tree
