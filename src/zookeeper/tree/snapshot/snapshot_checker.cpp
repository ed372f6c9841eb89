#include "zookeeper/tree/snapshot/snapshot_checker.hpp"

#include <algorithm>
#include <array>
#include <bitset>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "zookeeper/tree/digest.hpp"
#include "zookeeper/tree/state.hpp"

namespace quorate::tree {

// The data that the first pass collects for each slot. The table is paged, because slot numbers come in dense clusters
// with gaps between them.
class SlotFacts {
 public:
  // Returns false if the slot was taken.
  bool add(Slot slot, std::uint64_t key) {
    Page& page = page_of(slot);
    page.keys.at(place_of(slot)) = key;
    const bool was_free = !page.is_used[place_of(slot)];
    page.is_used.set(place_of(slot));
    return was_free;
  }
  void add_child_of(Slot slot) { page_of(slot).has_children.set(place_of(slot)); }

  [[nodiscard]] std::optional<std::uint64_t> key_of(Slot slot) {
    const Page& page = page_of(slot);
    return page.is_used[place_of(slot)] ? std::optional(page.keys.at(place_of(slot))) : std::nullopt;
  }
  [[nodiscard]] bool has_children(Slot slot) { return page_of(slot).has_children[place_of(slot)]; }

  // Sorts a sixteenth of the keys at a time, so that their copy stays small.
  [[nodiscard]] std::set<std::uint64_t> repeated_keys() const {
    constexpr std::uint64_t parts = 16;
    std::set<std::uint64_t> repeated;
    std::vector<std::uint64_t> keys;
    for (std::uint64_t part = 0; part < parts; ++part) {
      keys.clear();
      for (const std::unique_ptr<Page>& page : pages_) {
        for (std::size_t place = 0; page != nullptr && place < page_slots; ++place) {
          if (page->keys.at(place) % parts == part && page->is_used[place]) {
            keys.push_back(page->keys.at(place));
          }
        }
      }
      std::ranges::sort(keys);
      for (auto twin = keys.begin(); (twin = std::adjacent_find(twin, keys.end())) != keys.end(); ++twin) {
        repeated.insert(*twin);
      }
    }
    return repeated;
  }

 private:
  static constexpr std::size_t page_slots = 1024;
  struct Page {
    std::array<std::uint64_t, page_slots> keys{};
    std::bitset<page_slots> is_used;
    std::bitset<page_slots> has_children;
  };

  static std::size_t place_of(Slot slot) { return std::to_underlying(slot) % page_slots; }
  Page& page_of(Slot slot) {
    const std::size_t number = std::to_underlying(slot) / page_slots;
    pages_.resize(std::max(pages_.size(), number + 1));
    if (pages_[number] == nullptr) {
      pages_[number] = std::make_unique<Page>();
    }
    return *pages_[number];
  }

  std::vector<std::unique_ptr<Page>> pages_;
};

class SnapshotChecker::Passes {
 public:
  Result<void> take(const SnapshotItem& item) {
    const auto* znode = std::get_if<ZnodeImage>(&item);
    if (is_second_) {
      return znode == nullptr ? Result<void>{} : judge(*znode);
    }
    return znode == nullptr ? rest_.load(item) : note(*znode);
  }

  Result<bool> end_pass() {
    const bool is_first = !std::exchange(is_second_, true);
    const Result<void> ended = is_first ? end_first_pass() : end_second_pass();
    return ended ? Result<bool>(is_first) : std::unexpected(ended.error());
  }

  [[nodiscard]] std::uint64_t znode_count() const { return znodes_; }
  [[nodiscard]] const Tree& rest() const { return rest_; }

 private:
  struct Parent {
    Slot slot{};
    Slot parent{};
    Slot first_reached_from{};
    bool is_reached = false;
  };

  Result<void> note(const ZnodeImage& znode) {
    if (Result<void> possible = check_shape(znode); !possible) {
      return possible;
    }
    if (!slots_.add(znode.slot, znode.key)) {
      return corrupt("two znodes have one slot");
    }
    ++znodes_;
    if (znode.slot == znode.parent) {
      ++roots_;
    } else {
      slots_.add_child_of(znode.parent);
    }
    return {};
  }

  Result<void> end_first_pass() {
    if (Result<void> adopted = adopt_loaded_state(state_of(rest_), znodes_); !adopted) {
      return adopted;
    }
    if (roots_ != 1) {
      return corrupt(roots_ == 0 ? "it has no root" : "it has two roots");
    }
    repeated_keys_ = slots_.repeated_keys();
    return {};
  }

  Result<void> judge(const ZnodeImage& znode) {
    TreeState& state = state_of(rest_);
    const bool is_root = znode.slot == znode.parent;
    const std::optional<std::uint64_t> parent_key = slots_.key_of(znode.parent);
    if (!state.acls.contains(znode.acl)) {
      return corrupt("a znode has an unknown ACL");
    }
    if (znode.czxid > znode.mzxid || znode.mzxid > state.last_zxid || znode.pzxid > state.last_zxid) {
      return corrupt("a znode is newer than the snapshot");
    }
    if (!parent_key) {
      return corrupt("a znode has no parent");
    }
    if (znode.key != (is_root ? state.root_path_key : child_key(*parent_key, znode.name))) {
      return corrupt("a znode has a wrong key");
    }
    if (repeated_keys_.contains(znode.key) && !possible_twins_.emplace(znode.parent, znode.name).second) {
      return corrupt("two children have one name");
    }
    if (state.is_ephemeral(znode.owner) && !is_root && state.sessions.find(SessionId{znode.owner}) == nullptr) {
      return corrupt("an ephemeral has no session");
    }
    if (state.is_ephemeral(znode.owner) && slots_.has_children(znode.slot)) {
      return corrupt("an ephemeral has children");
    }
    if (slots_.has_children(znode.slot)) {
      parents_.push_back({.slot = znode.slot, .parent = znode.parent});
    }
    const DigestStat stat{.key = znode.key,
                          .czxid = znode.czxid,
                          .mzxid = znode.mzxid,
                          .pzxid = znode.pzxid,
                          .ctime = znode.ctime,
                          .mtime = znode.mtime,
                          .version = znode.version,
                          .aversion = znode.aversion,
                          .create_counter = znode.create_counter,
                          .owner = znode.owner,
                          .acl_hash = state.acls.content_hash(znode.acl)};
    state.znode_digest += stat_term(stat) + data_term(znode.key, znode.data);
    return {};
  }

  // Detects cycles. A walk up the parent links must reach the root or an earlier walk, and never one of its own znodes.
  Result<void> end_second_pass() {
    std::ranges::sort(parents_, {}, &Parent::slot);
    for (Parent& first : parents_) {
      auto* at = &first;
      while (!at->is_reached && at->slot != at->parent) {
        at->is_reached = true;
        at->first_reached_from = first.slot;
        const auto above = std::ranges::lower_bound(parents_, at->parent, {}, &Parent::slot);
        if (above == parents_.end() || (above->is_reached && above->first_reached_from == first.slot)) {
          return corrupt("znodes are each other's ancestors");
        }
        at = &*above;
      }
    }
    if (rest_.digest() != state_of(rest_).loading.state.digest) {
      return corrupt("its digest differs from that of its contents");
    }
    return {};
  }

  static TreeState& state_of(Tree& tree) { return *tree.state_; }

  Tree rest_ = Tree::for_loading();  // Everything but the znodes.
  bool is_second_ = false;
  SlotFacts slots_;
  std::uint64_t znodes_ = 0;
  std::uint64_t roots_ = 0;
  std::set<std::uint64_t> repeated_keys_;
  std::set<std::pair<Slot, std::string>> possible_twins_;  // Parent and name of each znode with a repeated key.
  std::vector<Parent> parents_;
};

SnapshotChecker::SnapshotChecker() : passes_(std::make_unique<Passes>()) {}
SnapshotChecker::~SnapshotChecker() = default;
SnapshotChecker::SnapshotChecker(SnapshotChecker&&) noexcept = default;
SnapshotChecker& SnapshotChecker::operator=(SnapshotChecker&&) noexcept = default;

Result<void> SnapshotChecker::take(const SnapshotItem& item) {
  return passes_->take(item);
}

Result<bool> SnapshotChecker::end_pass() {
  return passes_->end_pass();
}

std::uint64_t SnapshotChecker::znode_count() const {
  return passes_->znode_count();
}

WallTime SnapshotChecker::last_cluster_time() const {
  return passes_->rest().last_cluster_time();
}

}  // namespace quorate::tree
