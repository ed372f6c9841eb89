#include "zookeeper/history/undo/moved_copies.hpp"

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <vector>

#include "support/base/checksum.hpp"
#include "zookeeper/history/entries.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/client/lock_line.hpp"

namespace quorate::history {
namespace {

// A name or a value is common if this many more deleted znodes have had it than the plan has copies with it.
constexpr std::size_t common_surplus = 8;
// A value of up to this length, such as "true", is also common if a znode that stays has it.
constexpr std::size_t short_value_bytes_max = 8;

// Whether a znode has only served as a parent.
bool is_folder(const zk::ZnodeImage& image) {
  return image.data_length == 0 && image.wide_counter() != 0;
}

// The hashes of what a copy may have in common with its original. A hash of 0 is never compared.
struct Signs {
  std::uint64_t name = 0;
  std::uint64_t value = 0;
  std::uint64_t both = 0;
  std::uint64_t place = 0;  // The name together with that of the parent.

  [[nodiscard]] static Signs of(std::string_view path, const zk::ZnodeImage& image) {
    return of(path, image.has_data ? std::optional<std::string_view>(image.data) : std::nullopt);
  }
  [[nodiscard]] static Signs of(std::string_view path, std::optional<std::string_view> data) {
    Signs signs{.name = checksum(tree::name_of(path), 1)};
    signs.value = data.value_or("").empty() ? 0 : checksum(data.value_or(""), 2);
    signs.both = data ? checksum(tree::name_of(path), signs.value + 3) : 0;
    signs.place = path == "/" ? 0 : checksum(tree::name_of(tree::parent_of(path)), signs.name);
    return signs;
  }
  [[nodiscard]] std::array<std::uint64_t, 4> all() const { return {name, value, both, place}; }
};

// Compares the znodes that a plan deletes or overwrites with the deleted ones, and then discards each deleted one that
// is not lost.
class MoveFinder {
 public:
  MoveFinder(const ScopeReader& reader, const UndoPlan& plan) : reader_(reader) {
    std::unordered_set<std::uint64_t> restored;
    for (const UndoAction& write : plan.writes) {
      if (const NetChange& net = net_of(write.path); net.is_selected && net.before) {
        const Signs signs = Signs::of(write.path, *write.target);
        restored.insert({is_net_delete(net) ? signs.name : 0, signs.value});
      }
    }
    restored.erase(0);
    for (const std::vector<UndoAction>* actions : {&plan.removals, &plan.writes}) {
      for (const UndoAction& action : *actions) {
        if (action.target == nullptr || action.sets_data) {
          add_copy(action.path, restored);
        }
      }
    }
  }

  [[nodiscard]] bool has_copies() const { return !copies_.empty(); }
  [[nodiscard]] bool has_originals() const { return !originals_.empty(); }

  void add_delete(const zk::Change& change) {
    if (!change.before || reader_.scope().selects(change) != Selected::no || is_made_by_scope(change)) {
      return;
    }
    note_former(change);
    Original original = original_of(change);
    if (copies_.contains(change.path)) {
      original.signs.name = original.signs.place = 0;  // A znode is no copy of its predecessor at the same path.
    }
    if (resembles_copy(original)) {
      // Of several znodes at one path, the youngest one that a copy can stem from counts.
      const auto known = originals_.try_emplace(change.path, original).first;
      known->second = known->second.deleted < original.deleted ? original : known->second;
    }
  }

  // Call it after the last delete. Afterwards, thousands of finished jobs with one value need not be traced.
  void drop_common() {
    std::unordered_map<std::uint64_t, std::size_t> counts;
    for (const Original& original : std::views::values(originals_)) {
      for (const std::uint64_t sign : original.signs.all()) {
        ++counts[sign];
      }
    }
    const auto is_common = [&](std::uint64_t sign) {
      const auto copies = shared_.find(sign);
      return copies != shared_.end() && counts[sign] >= copies->second.count + common_surplus;
    };
    for (Original& original : std::views::values(originals_)) {
      original.has_common_name = original.has_common_name || is_common(original.signs.name);
      original.has_common_value = is_common(original.signs.value);
    }
    drop_unlike();
  }

  // An original is not lost if it is back, for example by an earlier undo.
  zk::Result<void> drop_returned() {
    Areas areas;
    Range range{.after = reader_.now(), .through = reader_.now()};
    for (const auto& [path, original] : originals_) {
      areas[path] = false;
      range.after = std::min(range.after, original.deleted.zxid - 1);
    }
    const zk::Result<void> read = reader_.visit_all(fewer_areas(areas), range, [this](const zk::Change& change) {
      const auto found = originals_.find(change.path);
      if (found != originals_.end() && change.position > found->second.deleted && !is_ephemeral_change(change) &&
          change.cause == zk::ChangeCause::request) {
        Original& original = found->second;
        original.has_successor = change.after.has_value();
        original.has_returned = change.after && (original.has_returned ||
                                                 Signs::of(change.path, *change.after).value == original.signs.value);
      }
    });
    std::erase_if(originals_, [](const auto& each) { return each.second.has_returned; });
    drop_unlike();
    // Without that part of the history, the other originals count as lost.
    const bool is_hidden =
        !read && (read.error().code == zk::Code::history_gap || read.error().code == zk::Code::no_auth);
    return is_hidden ? zk::Result<void>() : read;
  }

  // An original is not lost if the session that deleted it has put it elsewhere, as `mv` and the undo of a move do.
  zk::Result<void> drop_relocated(const SessionReader& sessions) {
    std::unordered_set<std::uint64_t> seen_paths;
    std::unordered_set<std::uint64_t> staying_values;
    struct Write {
      std::int64_t zxid = 0;
      std::int64_t time_ms = 0;
    };
    std::map<std::pair<std::uint64_t, std::uint64_t>, Write> written;  // By session and sign.
    const auto visit = [&](const zk::Change& change) {
      note_former(change);
      // The newest change of a path comes first, and shows what the path has now.
      const bool is_write = change.type == zk::ChangeType::created || change.type == zk::ChangeType::data_changed;
      if ((is_write || !change.after) && seen_paths.insert(checksum(change.path, 0)).second && change.after &&
          !is_ephemeral_change(change) && !copies_.contains(change.path)) {
        const Signs signs = Signs::of(change.path, *change.after);
        staying_values.insert(signs.value);
        for (const std::uint64_t sign : {signs.value, signs.both}) {
          written.try_emplace({Session::of(change).key(), sign}, Write{change.position.zxid, change.time_ms});
        }
      }
    };
    if (const auto read = sessions.read_back(reader_.now(), /*only_deletes=*/false, visit); !read) {
      return std::unexpected(read.error());
    }
    staying_values.erase(0);
    std::erase_if(originals_, [&written](const auto& each) {
      const Original& original = each.second;
      const auto found =
          written.find({original.session, original.is_short ? original.signs.both : original.signs.value});
      return original.session != 0 && original.signs.both != 0 && found != written.end() &&
             found->second.zxid > original.mzxid &&
             std::abs(found->second.time_ms - original.time_ms) <= copy_delay_ms_max;
    });
    for (Original& original : std::views::values(originals_)) {
      original.has_common_value =
          original.has_common_value || (original.is_short && staying_values.contains(original.signs.value));
    }
    drop_unlike();
    return {};
  }

  // If the search was cut within a large move, the other znodes of the plan are probably copies too.
  [[nodiscard]] OnlyCopies finish(bool is_cut) const {
    // An empty parent is never the copy of another one. If it was moved, its children keep it from being deleted.
    const NewestBySign of_all = newest_by_sign(/*with_folders=*/true);
    const NewestBySign of_others = newest_by_sign(/*with_folders=*/false);
    OnlyCopies found;
    for (const auto& [path, copy] : copies_) {
      const NewestBySign& newest = is_folder(*net_of(path).left()) ? of_others : of_all;
      const auto matches = [&](std::uint64_t sign) {
        const auto original = newest.find(sign);
        if (original == newest.end() || !may_stem_from(copy, original->second->second, sign)) {
          return false;
        }
        found.original = found.original.empty() ? original->second->first : found.original;
        return true;
      };
      if (std::ranges::any_of(copy.last.all(), matches) || std::ranges::any_of(copy.first.all(), matches)) {
        found.paths.push_back(path);
      }
    }
    if (is_cut && !found.paths.empty()) {
      found.paths = std::views::keys(copies_) | std::ranges::to<std::vector>();
    }
    return found;
  }

 private:
  // A deleted znode.
  struct Original {
    Signs signs{};
    zk::Position deleted{};
    std::int64_t time_ms = 0;
    std::uint64_t session = 0;  // The Session::key() of the session that deleted it.
    std::int64_t czxid = 0;
    std::int64_t mzxid = 0;
    bool is_short = false;
    bool is_folder = false;
    bool is_earlier = false;  // It was deleted before the scope.
    bool has_common_name = false;
    bool has_common_value = false;
    bool has_successor = false;  // Its path has a znode again.
    bool has_returned = false;   // That znode has had its value.
  };
  using Originals = std::map<std::string, Original, PathOrder>;
  using NewestBySign = std::unordered_map<std::uint64_t, const Originals::value_type*>;
  struct Copy {
    Signs last{};  // As the scope has left it.
    Signs first{};
    std::optional<Original> former{};  // The last state of its path before the scope that had the same value.
  };
  // The copies that have one sign.
  struct Sharers {
    std::size_t count = 0;
    std::int64_t mzxid = 0;  // The newest.
  };

  [[nodiscard]] const NetChange& net_of(std::string_view path) const {
    return reader_.changes().paths().find(path)->second;
  }

  [[nodiscard]] Original original_of(const zk::Change& change) const {
    const zk::ZnodeImage& image = change.before.value();
    return {.signs = Signs::of(change.path, image),
            .deleted = change.position,
            .time_ms = change.time_ms,
            .session = Session::of(change).key(),
            .czxid = image.czxid,
            .mzxid = image.mzxid,
            .is_short = image.data.size() <= short_value_bytes_max,
            .is_folder = is_folder(image),
            .is_earlier = change.position.zxid <= reader_.scope().to,
            // Every queue has the same numbers.
            .has_common_name = wire::sequence_number(tree::name_of(change.path)).has_value()};
  }

  // Notes a delete or a set before the scope that has removed a copy's value from the copy's own path.
  void note_former(const zk::Change& change) {
    const auto copy = copies_.find(change.path);
    if (copy == copies_.end() || !change.before || (change.after && change.type != zk::ChangeType::data_changed)) {
      return;
    }
    std::optional<Original>& former = copy->second.former;
    const Original removed = original_of(change);
    if (removed.is_earlier && removed.signs.both == copy->second.last.both &&
        (!former || former->deleted < removed.deleted)) {
      former = removed;
    }
  }

  // `restored` has the names and values that the undo brings back, and that therefore are not lost.
  void add_copy(std::string_view path, const std::unordered_set<std::uint64_t>& restored) {
    const NetChange& net = net_of(path);
    if (net.left() == nullptr) {
      return;
    }
    const bool is_new = !net.before || is_ephemeral_image(&*net.before);
    const auto telling = [&](Signs signs) {
      const bool is_name_kept = !is_new || restored.contains(signs.name);
      const Signs of_value = signs.value == 0 ? Signs() : Signs{.value = signs.value, .both = signs.both};
      return restored.contains(signs.value) ? Signs() : is_name_kept ? of_value : signs;
    };
    Copy copy{.last = telling(Signs::of(path, *net.left()))};
    if (net.first_value) {
      const Signs first = telling(Signs::of(path, std::string_view(*net.first_value)));
      copy.first = {.value = first.value, .both = first.both};
    }
    if (copy.last.both == 0 && copy.first.both == 0) {
      return;
    }
    copies_.emplace(path, copy);
    for (const Signs& signs : {copy.last, copy.first}) {
      for (const std::uint64_t sign : signs.all()) {
        Sharers& sharers = shared_[sign];
        ++sharers.count;
        sharers.mzxid = std::max(sharers.mzxid, net.left()->mzxid);
      }
    }
    shared_.erase(0);
  }

  // The undo would delete this znode anyway, and an interrupted run of it may have done so.
  [[nodiscard]] bool is_made_by_scope(const zk::Change& change) const {
    const auto net = reader_.changes().paths().find(change.path);
    return net != reader_.changes().paths().end() && is_net_create(net->second) &&
           net->second.left()->czxid == change.before->czxid;
  }

  // The signs of an original that a copy has too, and that mean something.
  [[nodiscard]] Signs shared_signs(const Original& original) const {
    // A copy cannot be older than its original.
    const auto if_shared = [this](std::uint64_t sign, std::int64_t since, bool is_meaningless) -> std::uint64_t {
      const auto copies = shared_.find(sign);
      return !is_meaningless && copies != shared_.end() && copies->second.mzxid >= since ? sign : 0;
    };
    const Signs& signs = original.signs;
    // A name alone is weak evidence for a delete that may be a day older than the scope.
    const bool is_weak = original.is_earlier && (original.has_successor || original.has_common_value);
    return {.name = if_shared(signs.name, original.czxid, is_weak || original.has_common_name),
            .value = if_shared(signs.value, original.mzxid, original.has_common_value),
            .both = if_shared(signs.both, original.mzxid, signs.value == 0 && original.has_common_name),
            .place = if_shared(signs.place, original.czxid, is_weak)};
  }
  [[nodiscard]] bool resembles_copy(const Original& original) const {
    return shared_signs(original).all() != Signs().all();
  }
  [[nodiscard]] NewestBySign newest_by_sign(bool with_folders) const {
    NewestBySign newest;
    for (const auto& each : originals_) {
      const Signs signs = with_folders || !each.second.is_folder ? shared_signs(each.second) : Signs();
      for (const std::uint64_t sign : signs.all()) {
        const Originals::value_type*& known = newest[sign];
        known = known == nullptr || known->second.deleted < each.second.deleted ? &each : known;
      }
    }
    newest.erase(0);
    return newest;
  }
  void drop_unlike() {
    std::erase_if(originals_, [this](const auto& each) { return !resembles_copy(each.second); });
  }

  // A znode that is as it once was may have been restored by an undo, and it must be possible to take that back. It is
  // a copy only if it may have been moved away and back.
  [[nodiscard]] static bool may_stem_from(const Copy& copy, const Original& original, std::uint64_t sign) {
    return !copy.former ||
           ((sign == copy.last.value || sign == copy.last.both) && original.czxid > copy.former->czxid &&
            original.deleted > copy.former->deleted && original.session != copy.former->session);
  }

  const ScopeReader& reader_;
  std::map<std::string_view, Copy, PathOrder> copies_;
  std::unordered_map<std::uint64_t, Sharers> shared_;
  Originals originals_;
};

}  // namespace

zk::Result<MovedCopies> find_moved_copies(const ScopeReader& reader, const SessionReader& sessions,
                                          const UndoPlan& plan) {
  MoveFinder finder(reader, plan);
  if (!finder.has_copies()) {
    return MovedCopies{};
  }
  const auto add = [&finder](const zk::Change& change) { finder.add_delete(change); };
  const zk::Result<SessionReader::Coverage> earlier = sessions.read_back(reader.scope().to, /*only_deletes=*/true, add);
  if (!earlier) {
    return std::unexpected(earlier.error());
  }
  const zk::Result<SessionReader::Coverage> later = sessions.read_from(
      {{0, SessionSpan()}}, {.zxid = reader.scope().to + 1}, reader.now(), /*only_deletes=*/true, add);
  if (!later) {
    return std::unexpected(later.error());
  }
  finder.drop_common();
  if (const zk::Result<void> followed = finder.drop_returned(); !followed) {
    return std::unexpected(followed.error());
  }
  if (const zk::Result<void> followed = finder.has_originals() ? finder.drop_relocated(sessions) : zk::Result<void>();
      !followed) {
    return std::unexpected(followed.error());
  }
  const bool is_cut = earlier->is_cut || later->is_cut;
  return MovedCopies{.copies = finder.finish(is_cut), .is_cut = is_cut};
}

}  // namespace quorate::history
