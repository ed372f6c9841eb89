// The last step of loading a snapshot links the separately loaded znodes into a tree. It rejects an inconsistent
// snapshot (I-303): unknown parents, wrong keys, duplicate names, cycles, ephemerals without a session, unknown ACLs or
// a wrong digest. SnapshotChecker must reject the same snapshots. For a large tree the time goes into cache misses and
// hashing, so the work is split into parallel tasks on disjoint memory.

#include <algorithm>
#include <cstddef>
#include <functional>
#include <vector>

#include "support/base/ensure.hpp"
#include "zookeeper/tree/state.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::tree {

namespace {

constexpr std::size_t stretch_znodes = 1U << 13;  // Znodes per task: about half a millisecond of work.

// Maps a snapshot's slot numbers to indexes of loaded znodes. The table is paged, because slot numbers come in dense
// clusters with gaps between them.
class SlotTable {
 public:
  static constexpr std::uint32_t nowhere = 0xFFFFFFFF;

  // Returns false if the slot is already present.
  bool insert(std::uint32_t slot, std::uint32_t place) {
    const std::size_t page = slot / page_entries;
    if (page >= pages_.size()) {
      pages_.resize(page + 1);
    }
    if (pages_[page].empty()) {
      pages_[page].assign(page_entries, nowhere);
    }
    std::uint32_t& entry = pages_[page][slot % page_entries];
    if (entry != nowhere) {
      return false;
    }
    entry = place;
    return true;
  }
  [[nodiscard]] std::uint32_t find(std::uint32_t slot) const {
    const std::size_t page = slot / page_entries;
    return page < pages_.size() && !pages_[page].empty() ? pages_[page][slot % page_entries] : nowhere;
  }

 private:
  static constexpr std::size_t page_entries = 4096;
  std::vector<std::vector<std::uint32_t>> pages_;
};

class Linker {
 public:
  Linker(TreeState& state, const Executor& executor)
      : state_(state), loaded_(state.loading.znodes), executor_(executor) {}

  Result<void> link() {
    if (Result<void> adopted = adopt_loaded_state(state_, loaded_.size()); !adopted) {
      return adopted;
    }
    if (Result<void> result = find_root(); !result) {
      return result;
    }
    if (Result<void> result = judge_all(); !result) {
      return result;
    }
    if (Result<void> result = join_all(); !result) {
      return result;
    }
    if (Result<void> result = count_descendants(); !result) {
      return result;
    }
    state_.acls.finish_restore();
    return {};
  }

 private:
  // The totals for one task's range of the loaded znodes.
  struct Sum {
    Result<void> fault;  // The first error, at which the task stops.
    std::uint64_t digest = 0;
    std::int64_t data_size = 0;
  };

  Result<void> find_root() {
    for (std::size_t i = 0; i < loaded_.size(); ++i) {
      if (!places_.insert(loaded_[i].image_slot, static_cast<std::uint32_t>(i))) {
        return corrupt("two znodes have one slot");
      }
      if (loaded_[i].image_slot == loaded_[i].image_parent) {
        if (state_.root != no_slot) {
          return corrupt("it has two roots");
        }
        state_.root = loaded_[i].slot;
      }
    }
    return state_.root == no_slot ? Result<void>(corrupt("it has no root")) : Result<void>{};
  }

  // Validates each znode on its own, in parallel tasks.
  Result<void> judge_all() {
    std::vector<Sum> sums((loaded_.size() + stretch_znodes - 1) / stretch_znodes);
    std::vector<std::function<void()>> tasks;
    tasks.reserve(sums.size());
    for (std::size_t i = 0; i < sums.size(); ++i) {
      tasks.emplace_back([this, i, &sum = sums[i]] {
        const std::size_t end = std::min(loaded_.size(), (i + 1) * stretch_znodes);
        for (std::size_t at = i * stretch_znodes; at < end && sum.fault; ++at) {
          sum.fault = judge(loaded_[at], sum);
        }
      });
    }
    run_tasks(executor_, tasks);
    for (const Sum& sum : sums) {
      if (!sum.fault) {
        return sum.fault;
      }
      state_.znode_digest += sum.digest;
      state_.data_size += sum.data_size;
    }
    state_.znode_count = loaded_.size();
    return {};
  }

  // Validates one znode and adds it to `sum`. The only write to the tree is to the znode's parent field.
  Result<void> judge(const LoadedZnode& loaded, Sum& sum) {
    Znode& znode = state_.znodes.at(loaded.slot);
    if (!state_.acls.contains(znode.acl)) {
      return corrupt("a znode has an unknown ACL");
    }
    const Extra* extra = state_.znodes.find_extra(loaded.slot);
    const Zxid pzxid = extra == nullptr ? znode.czxid : extra->pzxid;
    if (znode.czxid > znode.mzxid || znode.mzxid > state_.last_zxid || pzxid > state_.last_zxid) {
      return corrupt("a znode is newer than the snapshot");
    }
    const std::string_view name = state_.znodes.name(loaded.slot);
    if (loaded.slot == state_.root) {
      if (loaded.key != state_.root_path_key) {
        return corrupt("the root has a wrong key");
      }
      znode.parent = loaded.slot;
    } else {
      const std::uint32_t place = places_.find(loaded.image_parent);
      if (place == SlotTable::nowhere) {
        return corrupt("a znode has no parent");
      }
      if (loaded.key != child_key(loaded_[place].key, name)) {
        return corrupt("a znode has a wrong key");
      }
      znode.parent = loaded_[place].slot;
    }
    sum.digest += state_.terms_of(loaded.slot, loaded.key);
    sum.data_size += state_.znodes.data_length(loaded.slot) + static_cast<std::int64_t>(name.size() + 1);
    return {};
  }

  // Builds the index and the child lists in parallel. Neither task writes what the other reads.
  Result<void> join_all() {
    Result<void> indexed;
    Result<void> joined;
    std::vector<std::function<void()>> tasks;
    tasks.emplace_back([&] { indexed = fill_index(); });
    tasks.emplace_back([&] { joined = join_families(); });
    run_tasks(executor_, tasks);
    return !indexed ? indexed : joined;
  }

  Result<void> fill_index() {
    state_.index.reserve(loaded_.size());
    constexpr std::size_t ahead = 16;  // Index accesses are random, so prefetch to overlap their cache misses.
    for (std::size_t i = 0; i < loaded_.size(); ++i) {
      if (i + ahead < loaded_.size()) {
        state_.index.prefetch(loaded_[i + ahead].key);
      }
      // The search for a duplicate reads a znode only if its hash matches.
      const SlotNumber slot = loaded_[i].slot;
      const auto is_twin = [this, slot](SlotNumber other) {
        return state_.znodes.at(other).parent == state_.znodes.at(slot).parent &&
               state_.znodes.name(other) == state_.znodes.name(slot);
      };
      if (state_.index.find(loaded_[i].key, is_twin) != no_slot) {
        return corrupt("two children have one name");
      }
      state_.index.insert(loaded_[i].key, slot);
    }
    return {};
  }

  Result<void> join_families() {
    for (const LoadedZnode& loaded : loaded_) {
      const Znode& znode = state_.znodes.at(loaded.slot);
      state_.acls.retain(znode.acl);
      if (loaded.slot == state_.root) {
        continue;
      }
      Extra& family = state_.znodes.extra(znode.parent);
      if (state_.is_ephemeral(family.owner)) {
        return corrupt("an ephemeral has children");
      }
      if (family.child_count == 0) {
        parents_.push_back(znode.parent);
      }
      state_.join_siblings(family, loaded.slot);
      family.child_count += 1;
      family.child_name_bytes += state_.znodes.name(loaded.slot).size();
      family.below_bytes += state_.znodes.data_length(loaded.slot);  // count_descendants() adds the deeper levels.
      if (Result<void> result = adopt_owner(loaded.slot); !result) {
        return result;
      }
    }
    return {};
  }

  Result<void> adopt_owner(SlotNumber slot) {
    const std::int64_t owner = state_.owner_of(slot);
    if (state_.is_ephemeral(owner) && state_.sessions.find(SessionId{owner}) == nullptr) {
      return corrupt("an ephemeral has no session");
    }
    if (owner != 0) {
      state_.enlist(slot, owner);
    }
    return {};
  }

  // Sums the subtree totals bottom-up. A parent is processed once all its non-leaf children are. A parent that is never
  // processed is part of a cycle.
  Result<void> count_descendants() {
    std::vector<std::uint32_t> waiting_for;  // The number of unprocessed non-leaf children, indexed by Znode::extra.
    const auto waiting = [&](SlotNumber slot) -> std::uint32_t& {
      const std::uint32_t number = state_.znodes.at(slot).extra;
      if (number >= waiting_for.size()) {
        waiting_for.resize(std::size_t{number} * 2 + 1);
      }
      return waiting_for[number];
    };
    for (const SlotNumber parent : parents_) {
      if (parent != state_.root) {
        waiting(state_.znodes.at(parent).parent) += 1;
      }
    }
    std::vector<SlotNumber> ready;
    std::ranges::copy_if(parents_, std::back_inserter(ready), [&](SlotNumber parent) { return waiting(parent) == 0; });
    std::size_t done = 0;
    for (; done < ready.size(); ++done) {
      const SlotNumber slot = ready[done];
      Extra& extra = state_.znodes.extra(slot);
      extra.descendants += extra.child_count;
      if (slot == state_.root) {
        continue;
      }
      // A znode's name also counts in the path length of each of its descendants.
      state_.data_size +=
          std::int64_t{extra.descendants} * static_cast<std::int64_t>(state_.znodes.name(slot).size() + 1);
      const SlotNumber parent = state_.znodes.at(slot).parent;
      state_.znodes.extra(parent).descendants += extra.descendants;
      state_.znodes.extra(parent).below_bytes += extra.below_bytes;
      if (--waiting(parent) == 0) {
        ready.push_back(parent);
      }
    }
    return done == parents_.size() ? Result<void>{} : Result<void>(corrupt("znodes are each other's ancestors"));
  }

  TreeState& state_;
  const std::vector<LoadedZnode>& loaded_;
  const Executor& executor_;
  SlotTable places_;
  std::vector<SlotNumber> parents_;  // Every znode that has children, listed once.
};

}  // namespace

Result<void> Tree::finish_loading(const Executor& executor) {
  ensure(state_->loading.active, "loading is finished once");
  if (Result<void> result = Linker(*state_, executor).link(); !result) {
    return result;
  }
  // Paths can be measured only now that the parents are known to have no cycle.
  for (auto& [owner, list] : state_->ephemerals) {
    for (SlotNumber slot = list.first; slot != no_slot; slot = state_->znodes.find_extra(slot)->list_next) {
      list.path_bytes += state_->path_length_of(slot);
    }
  }
  state_->rebuild_quota_roots();
  if (digest() != state_->loading.state.digest) {
    return corrupt("its digest differs from that of its contents");
  }
  state_->loading = Loading{};
  return {};
}

}  // namespace quorate::tree
