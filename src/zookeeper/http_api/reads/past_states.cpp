#include "zookeeper/http_api/reads/past_states.hpp"

#include <algorithm>
#include <ranges>
#include <utility>

#include "zookeeper/history/tree_images.hpp"
#include "zookeeper/http_api/reads/name_index.hpp"

namespace quorate::http_api {
namespace {

std::size_t version_bytes(std::string_view name, const ExtentPast::Version& version) {
  constexpr std::size_t node_bytes = 128;
  std::size_t bytes = node_bytes + name.size() + sizeof(version);
  if (version.image) {
    bytes += version.image->data.size();
    for (const zk::AclEntry& entry : version.image->acl) {
      bytes += sizeof(entry) + entry.id.size();
    }
  }
  return bytes;
}

std::size_t extent_bytes(const ExtentPast& past) {
  constexpr std::size_t fixed_bytes = 1024;
  return past.is_lost ? 0
                      : fixed_bytes + (2 * past.extent.root.size()) + past.version_bytes +
                            (past.index ? past.index->bytes() : 0);
}

std::optional<zk::ZnodeImage> image_before(const tree::ZnodeChange& change, bool has_data) {
  if (change.type == tree::ChangeType::created) {
    return std::nullopt;
  }
  tree::ZnodeState state = change.znode;
  state.data = has_data ? state.data : ByteView();
  return history::image_of_state(state);
}

// Returns the bytes that it has added. The change of a multi that fails later does no harm, because the version that it
// leaves equals the znode in the tree.
std::size_t note_version(ExtentPast& past, std::string_view name, const tree::ZnodeChange& change, bool is_late) {
  const auto place = past.versions.try_emplace(std::string(name)).first;
  std::vector<ExtentPast::Version>& versions = place->second;
  if (versions.empty() || versions.back().at < past.pins.rbegin()->first) {
    versions.push_back({.at = past.last_pin, .image = image_before(change, past.extent.has_data)});
    past.order.push_back(place);
  } else if (is_late && !versions.back().image && change.znode.czxid <= versions.back().at) {
    // The znode was created again before its deletion was reported.
    past.version_bytes -= version_bytes(name, versions.back());
    versions.back().image = image_before(change, past.extent.has_data);
  } else {
    return 0;
  }
  const std::size_t bytes = version_bytes(name, versions.back());
  past.version_bytes += bytes;
  return bytes;
}

void lose(ExtentPast& past) {
  past.is_lost = true;
  past.order.clear();
  past.versions.clear();
  past.index.reset();
}

}  // namespace

const ExtentPast::Version* PinnedState::version_of(std::string_view name) const {
  const auto found = is_present() ? past->versions.end() : past->versions.find(name);
  if (found == past->versions.end()) {
    return nullptr;
  }
  const auto version = std::ranges::lower_bound(found->second, zxid, {}, &ExtentPast::Version::at);
  return version == found->second.end() ? nullptr : &*version;
}

PastStates::Pin PastStates::pin(const ReadExtent& extent, Zxid present) {
  const std::shared_ptr<ExtentPast>& shared = entry_for(
      extents_, extent, &ExtentPast::extent, [&extent] { return std::make_shared<ExtentPast>(ExtentPast{extent}); });
  ExtentPast& past = *shared;
  Pin made = past.pins[present].lock();
  if (!made) {
    made = std::make_shared<PinnedState>(shared, present, past.changes);
    past.pins[present] = made;
  }
  past.last_pin = present;
  return made;
}

void PastStates::release(Pin pin) {
  const std::shared_ptr<ExtentPast> past = pin->past;
  const auto place = past->pins.find(pin->zxid);
  pin.reset();
  if (place->second.expired()) {
    past->pins.erase(place);
    trim(past);
  }
}

void PastStates::keep(std::uint64_t listing, Pin pin, MonoTime now) {
  const auto [place, is_new] = kept_by_listing_.try_emplace(listing);
  if (!is_new) {
    kept_.erase(place->second);
  }
  place->second =
      kept_.insert(kept_.end(), {.listing = listing, .pin = std::move(pin), .until = after_ms(now, keep_ms)});
  if (kept_.size() > kept_max) {
    drop_oldest();
  }
}

PastStates::Pin PastStates::find(std::uint64_t listing) const {
  const auto found = kept_by_listing_.find(listing);
  return found == kept_by_listing_.end() ? nullptr : found->second->pin;
}

void PastStates::note(const tree::ZnodeChange& change, bool is_late) {
  if (extents_.empty()) {
    return;
  }
  for_path_and_ancestors(change.path, [&](std::string_view root) {
    const std::string_view name = relative_name(root, change.path);
    for (auto [each, last] = extents_.equal_range(root); each != last; ++each) {
      ExtentPast& past = *each->second;
      if (!past.extent.covers(name, change.type)) {
        continue;
      }
      ++past.changes;
      unchecked_bytes_ += note_version(past, name, change, is_late);
      if (past.index && !past.index->follow(name, change.type)) {
        past.index.reset();
      }
    }
  });
  if (unchecked_bytes_ > bytes_max / 32) {
    enforce_limit();
  }
}

void PastStates::lose_all() {
  for (const std::shared_ptr<ExtentPast>& past : std::views::values(extents_)) {
    lose(*past);
  }
  extents_.clear();
  kept_by_listing_.clear();
  kept_.clear();
}

void PastStates::tick(MonoTime now) {
  while (!kept_.empty() && kept_.front().until <= now) {
    drop_oldest();
  }
  for (auto each = extents_.begin(); each != extents_.end();) {
    const std::shared_ptr<ExtentPast> past = (each++)->second;
    std::erase_if(past->pins, [](const auto& pin) { return pin.second.expired(); });
    trim(past);
  }
  enforce_limit();
}

void PastStates::drop_oldest() {
  Pin pin = std::move(kept_.front().pin);
  kept_by_listing_.erase(kept_.front().listing);
  kept_.pop_front();
  release(std::move(pin));
}

// Frees the versions that no pin needs, and the whole extent after its last pin.
void PastStates::trim(const std::shared_ptr<ExtentPast>& past) {
  if (past->is_lost) {
    return;
  }
  if (past->pins.empty()) {
    const auto [first, last] = extents_.equal_range(past->extent.root);
    extents_.erase(std::ranges::find_if(first, last, [&past](const auto& each) { return each.second == past; }));
    lose(*past);
    return;
  }
  while (!past->order.empty() && past->order.front()->second.front().at < past->pins.begin()->first) {
    const auto place = past->order.front();
    past->order.pop_front();
    past->version_bytes -= version_bytes(place->first, place->second.front());
    place->second.erase(place->second.begin());
    if (place->second.empty()) {
      past->versions.erase(place);
    }
  }
}

void PastStates::enforce_limit() {
  unchecked_bytes_ = 0;
  std::size_t bytes = 0;
  for (const std::shared_ptr<ExtentPast>& past : std::views::values(extents_)) {
    bytes += extent_bytes(*past);
  }
  while (bytes > bytes_max && !kept_.empty()) {
    const std::shared_ptr<ExtentPast> past = kept_.front().pin->past;
    bytes -= extent_bytes(*past);
    drop_oldest();
    bytes += extent_bytes(*past);
  }
  if (bytes > bytes_max) {
    lose_all();
  }
}

}  // namespace quorate::http_api
