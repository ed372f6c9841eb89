#include "history/undo/only_copies.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <ranges>
#include <set>

#include "base/checksum.hpp"
#include "history/entries.hpp"
#include "tree/common/path.hpp"

namespace quorate::history {
namespace {

// Hashes of the things that a copy may share with its original. An empty value says nothing, and has the hash 0.
enum Trait : std::uint8_t { name_trait, value_trait, transaction_trait };
using Traits = std::array<std::uint64_t, 3>;

std::uint64_t hash_of_value(const zk::ZnodeImage& image) {
  return image.data.empty() ? 0 : checksum(image.data, value_trait);
}

// `zxid` is the transaction that has created the copy, or deleted the original.
Traits traits_of(std::string_view path, const zk::ZnodeImage& image, std::int64_t zxid) {
  return {checksum(tree::name_of(path), name_trait), hash_of_value(image), static_cast<std::uint64_t>(zxid)};
}

// Compares the znodes that a plan deletes with those that their sessions have deleted.
class CopyFinder {
 public:
  CopyFinder(const ScopeReader& reader, const UndoPlan& plan) : reader_(reader), plan_(plan) {
    for (const UndoAction& removal : plan.removals) {
      const NetChange& net = reader.changes().paths().find(removal.path)->second;
      if (net.left() != nullptr && (!net.before || is_ephemeral_image(&*net.before))) {
        copies_.push_back({removal.path, traits_of(removal.path, *net.left(), net.left()->czxid)});
        for (const std::uint64_t trait : copies_.back().traits) {
          written_[trait] = std::max(written_[trait], net.left()->mzxid);
        }
      }
    }
    written_.erase(0);
    for (const UndoAction& write : plan.writes) {
      if (write.present == nullptr && has_copies()) {
        restored_values_.insert(hash_of_value(*write.target));
      }
    }
  }

  [[nodiscard]] bool has_copies() const { return !copies_.empty(); }

  void add_delete(const zk::Change& change) {
    const UndoScope& scope = reader_.scope();
    const bool is_selected = change.before && scope.selects(change) != Selected::no;
    const std::string_view path = change.path;
    // A stated move is a request to delete its other end. An earlier delete within the path is not elsewhere.
    const bool is_settled = is_selected
                                ? is_restored(change)
                                : !scope.moved_to.empty() || (scope.has_path(path) && change.position.zxid <= scope.to);
    if (is_settled) {
      return;
    }
    if (!change.before || !change.before->has_data) {
      has_unseen_ = true;
      return;
    }
    Traits traits = traits_of(path, *change.before, is_selected ? 0 : change.position.zxid);
    // If siblings have equal values, one that is skipped must not keep the copies of all the others.
    if (is_selected && restored_values_.contains(traits[value_trait])) {
      traits[value_trait] = 0;
    }
    for (const Trait trait : {name_trait, value_trait, transaction_trait}) {
      // A copy cannot be older than its original.
      const std::int64_t since = trait == value_trait ? change.before->mzxid : change.before->czxid;
      const auto copy = written_.find(traits[trait]);
      traits[trait] = copy != written_.end() && copy->second >= since ? traits[trait] : 0;
    }
    if (traits != Traits{}) {
      originals_[change.path].push_back(
          {.deleted = change.position, .traits = traits, .is_listed = !is_selected && scope.has_path(path)});
    }
  }

  // With `may_lack_deletes`, any new znode may be a copy.
  zk::Result<OnlyCopies> finish(bool may_lack_deletes) {
    if (const zk::Result<void> followed = follow_originals(); !followed) {
      return std::unexpected(followed.error());
    }
    OnlyCopies found;
    std::set<std::uint64_t> lost{0};
    for (const auto& [path, originals] : originals_) {
      const Fate& fate = fates_[path];
      for (const Original& original : originals) {
        const auto had = fate.last_with_value.find(original.traits[value_trait]);
        const bool had_value = had != fate.last_with_value.end() && had->second > original.deleted;
        if (original.is_listed ? !had_value : fate.value != original.traits[value_trait]) {
          lost.insert(original.traits[value_trait]);
        }
        if (original.is_listed ? fate.last_existing < original.deleted : !fate.value) {
          lost.insert({original.traits[name_trait], original.traits[transaction_trait]});
        }
      }
      found.original = found.original.empty() && lost.size() > 1 ? path : found.original;
    }
    lost.erase(0);
    for (const Copy& copy : copies_) {
      if (has_unseen_ || may_lack_deletes ||
          std::ranges::any_of(copy.traits, [&lost](std::uint64_t trait) { return lost.contains(trait); })) {
        found.paths.push_back(copy.path);
      }
    }
    return found;
  }

 private:
  struct Copy {
    std::string_view path{};
    Traits traits{};
  };
  // A deleted znode that resembles a copy.
  struct Original {
    zk::Position deleted{};
    Traits traits{};  // Those that it shares with a copy. The others are 0.
    // A newer entry within the scope's path has deleted it. It need only have come back once, because the undo of yet
    // another entry may rightly have deleted it again.
    bool is_listed = false;
  };
  // What has become of an original's path.
  struct Fate {
    std::optional<std::uint64_t> value{};  // The hash of the present value. Empty if a client has deleted the znode.
    zk::Position last_existing{};
    std::map<std::uint64_t, zk::Position> last_with_value{};  // Only for the values of copies.
  };

  // Whether the plan brings back what a selected delete has removed, unless that arose within the scope's range. The
  // plan may restore a later value instead, which another session has written to the same path.
  [[nodiscard]] bool is_restored(const zk::Change& change) const {
    const auto net = reader_.changes().paths().find(change.path);
    const bool is_target = net != reader_.changes().paths().end() && net->second.before &&
                           !has_other_data(*net->second.before, *change.before);
    return (is_target || change.before->mzxid > reader_.scope().to) &&
           !std::ranges::binary_search(plan_.unrestored, std::string_view(change.path), PathOrder());
  }

  // An original is not lost if it has come back, for example by an earlier undo.
  zk::Result<void> follow_originals() {
    Areas areas;
    Range range{.after = reader_.now(), .through = reader_.now()};
    for (const auto& [path, originals] : originals_) {
      areas[path] = false;
      range.after = std::min(range.after, originals.front().deleted.zxid - 1);
    }
    zk::Result<void> read = reader_.visit_all(fewer_areas(areas), range, [this](const zk::Change& change) {
      if (!originals_.contains(change.path) || change.cause != zk::ChangeCause::request ||
          is_ephemeral_change(change)) {
        return;
      }
      Fate& fate = fates_[change.path];
      fate.value = change.after ? std::optional(hash_of_value(*change.after)) : std::nullopt;
      fate.last_existing = change.after ? change.position : fate.last_existing;
      if (written_.contains(fate.value.value_or(0))) {
        fate.last_with_value[*fate.value] = change.position;
      }
    });
    // Without that part of the history, the originals count as lost.
    return !read && read.error().code == zk::Code::history_gap ? zk::Result<void>() : read;
  }

  const ScopeReader& reader_;
  const UndoPlan& plan_;
  std::vector<Copy> copies_;
  std::map<std::uint64_t, std::int64_t> written_;  // For each trait of a copy, the newest mzxid among those copies.
  std::map<std::string, std::vector<Original>, PathOrder> originals_;
  std::map<std::string, Fate> fates_;
  std::set<std::uint64_t> restored_values_;
  bool has_unseen_ = false;
};

}  // namespace

zk::Result<OnlyCopies> find_only_copies(const ScopeReader& reader, const SessionReader& sessions,
                                        const UndoPlan& plan) {
  CopyFinder finder(reader, plan);
  SessionSpans creators = reader.sessions();
  std::erase_if(creators, [](const auto& each) { return !each.second.has_created; });
  if (!finder.has_copies() || creators.empty()) {
    return OnlyCopies{};
  }
  const SessionSpan oldest = std::ranges::min(std::views::values(creators), {}, &SessionSpan::first);
  const zk::Result<SessionReader::Coverage> coverage =
      sessions.read(creators, oldest.first_ms - copy_delay_ms_max, reader.now(), /*only_deletes=*/true,
                    [&finder](const zk::Change& change) { finder.add_delete(change); });
  if (!coverage) {
    return std::unexpected(coverage.error());
  }
  return finder.finish(coverage->is_cut || coverage->gap_end > oldest.first ||
                       (coverage->is_blind && reader.scope().moved_to.empty()));
}

}  // namespace quorate::history
