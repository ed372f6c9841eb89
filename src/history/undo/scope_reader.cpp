#include "history/undo/scope_reader.hpp"

#include <algorithm>
#include <iterator>
#include <ranges>

#include "base/text.hpp"
#include "history/undo/moves.hpp"
#include "tree/common/path.hpp"
#include "wire/zookeeper/client/changes.hpp"

namespace quorate::history {
namespace {

// Whether a change from `query.from` up to the zxid `through` may be hidden. A page says that it hides changes, but not
// where. If such a page extends beyond `through`, its range is therefore read again in smaller pages.
zk::Result<bool> hides_changes(const PageSource& pages, const std::string& path, zk::ChangeQuery query,
                               std::int64_t through) {
  while (query.from->zxid <= through) {
    const zk::Result<zk::ChangePage> page = pages(path, query);
    if (!page) {
      return std::unexpected(page.error());
    }
    if (page->state == zk::ChangePage::State::not_kept || page->next == query.from) {
      return true;
    }
    if (!page->is_incomplete) {
      query.from = page->next;
    } else if (page->next <= zk::Position{through + 1}) {
      return true;
    } else if (query.max_bytes > 1) {
      query.max_bytes = std::max(query.max_bytes / 16, 1);
    } else {
      // The page covers a single change, which lies after `through`. If that change is visible, the page is incomplete
      // because of history.exclude, which may hide changes in our range too.
      return !page->changes.empty();
    }
  }
  return false;
}

// Whether the selected changes created a znode that still exists and that no proven move explains. A move explains its
// destination subtree and the empty parents above it.
bool has_unproven_create(const NetChanges& changes) {
  std::set<std::string_view, PathOrder> copies;
  for (const ProvenMove& move : find_moves(changes)) {
    copies.insert(move.to);
  }
  return std::ranges::any_of(changes.paths(), [&copies](const auto& each) {
    const auto& [path, net] = each;
    const auto next = copies.upper_bound(path);
    const bool is_copy = next != copies.begin() && is_within(path, *std::prev(next));
    const bool is_parent = next != copies.end() && is_within(*next, path);
    return is_net_create(net) && net.after && !is_copy && (!is_parent || !net.after->data.empty());
  });
}

// Returns the zxid of the first selected delete, or 0.
std::int64_t first_delete_of(const NetChanges& changes) {
  std::int64_t first = 0;
  for (const NetChange& net : std::views::values(changes.paths())) {
    if (is_net_delete(net) && (first == 0 || net.last_zxid < first)) {
      first = net.last_zxid;
    }
  }
  return first;
}

}  // namespace

zk::Result<bool> ScopeReader::scan(const std::string& path, zk::ChangeQuery& query, std::int64_t through,
                                   const Visit& visit, const std::function<bool()>& is_enough) const {
  bool is_incomplete = false;
  while (query.from->zxid <= through && !(is_enough && is_enough())) {
    zk::Result<zk::ChangePage> page = pages_(path, query);
    if (!page) {
      return std::unexpected(page.error());
    }
    if (page->state == zk::ChangePage::State::not_kept || page->next == query.from) {
      return zk::error(zk::Code::history_gap, "the history has a gap up to " + hex_id(page->next.zxid - 1));
    }
    for (zk::Change& change : page->changes) {
      if (change.position.zxid <= through) {
        visit(change);
      }
    }
    if (changes_.bytes() > limits_.memory_bytes_max) {
      return zk::error(zk::Code::limit_reached, path + ": its changes take more than " +
                                                    std::to_string(limits_.memory_bytes_max >> 20U) + " MiB");
    }
    is_incomplete = is_incomplete || page->is_incomplete;
    query.from = page->next;
  }
  return is_incomplete;
}

zk::Result<void> ScopeReader::add(const std::string& path, bool is_recursive, zk::Position from, bool may_narrow) {
  zk::ChangeQuery query{.recursive = is_recursive, .with_data = true, .from = from};
  std::size_t later_bytes = 0;
  // A move is proven by comparing the source with the destination as it was when the source's deletion began (H-511).
  // Until that zxid, other sessions' writes to the destination are therefore selected too, as uncertain.
  const std::int64_t copied_before = path == scope_.moved_to ? first_delete_of(changes_) : 0;
  const auto visit = [&](zk::Change& change) {
    later_bytes += change.position.zxid > scope_.through.value_or(now_) ? wire::reply_bytes_of(change) : 0;
    Selected selected = scope_.selects(change);
    if (selected == Selected::no && change.position.zxid < copied_before && change.cause == zk::ChangeCause::request &&
        differs(change.before, change.after)) {
      selected = Selected::uncertain;
    }
    changes_.add(std::move(change), selected);
  };
  const zk::Result<bool> is_incomplete =
      scan(path, query, now_, visit, [&] { return may_narrow && later_bytes > limits_.memory_bytes_max / 16; });
  if (!is_incomplete) {
    return std::unexpected(is_incomplete.error());
  }
  has_hidden_ = has_hidden_ || (*is_incomplete && scope_.has_path(path));
  if (query.from->zxid <= now_) {
    narrowed_at_ = query.from;
  }
  return {};
}

zk::Result<void> ScopeReader::read(std::int64_t now) {
  now_ = now;
  zk::Result<void> result;
  for (const std::string& top : scope_.tops()) {
    areas_[top] = true;
    result = result ? add(top, /*is_recursive=*/true, {scope_.to + 1}, scope_.moved_to.empty()) : result;
  }
  if (result && narrowed_at_) {
    const Areas whole = std::exchange(areas_, areas_of([](const NetChange& net) { return net.is_selected; }));
    for (const auto& [path, is_recursive] : areas_) {
      result = result ? add(path, is_recursive, *narrowed_at_, /*may_narrow=*/false) : result;
    }
    if (areas_ == whole) {
      narrowed_at_.reset();
    }
  }
  return result;
}

// Returns a few disjoint paths and subtrees that together cover every changed path for which `fits` is true. A znode
// that was created or deleted is covered along with its whole subtree.
ScopeReader::Areas ScopeReader::areas_of(bool (*fits)(const NetChange&)) const {
  constexpr std::size_t areas_max = 16;  // Each area costs the server one pass over its journal.
  Areas areas;
  const auto append = [&areas](std::string_view path, bool is_recursive) {
    if (!areas.empty() && is_within(path, areas.rbegin()->first)) {
      areas.rbegin()->second = true;
    } else {
      areas.emplace_hint(areas.end(), path, is_recursive);
    }
  };
  for (const auto& [path, net] : changes_.paths()) {
    if (fits(net)) {
      append(path, !net.before || net.left() == nullptr || net.before->czxid != net.left()->czxid);
    }
  }
  while (areas.size() > areas_max) {
    const auto depth_of = [](std::string_view path) { return std::ranges::count(path, '/'); };
    const auto deepest = std::ranges::max(std::views::keys(areas) | std::views::transform(depth_of));
    for (const auto& [path, is_recursive] : std::exchange(areas, {})) {
      const bool rises = depth_of(path) == deepest;
      append(rises ? tree::parent_of(path) : path, rises || is_recursive);
    }
  }
  return areas;
}

zk::Result<void> ScopeReader::read_surroundings() {
  const zk::Result<void> result = read_ancestors();
  return result ? examine_hidden() : result;
}

zk::Result<void> ScopeReader::read_ancestors() {
  const auto is_absent = [this](std::string_view path) {
    const auto net = changes_.paths().find(path);
    return net != changes_.paths().end() && !net->second.after;
  };
  std::set<std::string_view> known;
  for (std::string_view path : std::views::keys(areas_)) {
    while (path.rfind('/') > 0 && is_absent(path) && known.insert(tree::parent_of(path)).second) {
      path = tree::parent_of(path);
      const zk::Position from = narrowed_at_ && scope_.has_path(path) ? *narrowed_at_ : zk::Position{scope_.to + 1};
      if (zk::Result<void> added = add(std::string(path), /*is_recursive=*/false, from, /*may_narrow=*/false); !added) {
        return added;
      }
    }
  }
  return {};
}

// Tests whether history.exclude overlaps `path` by requesting an empty page. No ACL can hide anything in an empty page,
// so only an exclusion can mark it as incomplete.
bool ScopeReader::may_have_exclusion(const std::string& path) const {
  const zk::Result<zk::ChangePage> page =
      pages_(path, {.recursive = true, .from = zk::Position{scope_.to + 1}, .max_bytes = 0});
  return !page || page->is_incomplete;
}

// Whether a transaction that created a znode also has a hidden change. That change could be the deletion of a move's
// source, anywhere in the tree. But a query that overlaps history.exclude always reports hidden changes, so this
// searches only the largest subtree that contains the scope and no excluded path.
zk::Result<bool> ScopeReader::creates_beside_hidden_change() const {
  constexpr std::size_t searches_max = 16;  // Each search costs the server one pass over its journal.
  std::set<std::int64_t> creates;
  for (const NetChange& net : std::views::values(changes_.paths())) {
    if (is_net_create(net) && net.after) {
      creates.insert(net.left()->czxid);
    }
  }
  std::string top = "/";
  while (may_have_exclusion(top)) {
    if (top == scope_.path) {
      return false;
    }
    top = scope_.path.substr(0, scope_.path.find('/', top.size() + 1));
  }
  const bool is_one_range = creates.size() > searches_max;
  for (const std::int64_t zxid : creates) {
    zk::Result<bool> hides = hides_changes(pages_, top, {.recursive = true, .from = zk::Position{zxid}},
                                           is_one_range ? *creates.rbegin() : zxid);
    if (!hides || *hides || is_one_range) {
      return hides;
    }
  }
  return false;
}

zk::Result<void> ScopeReader::examine_hidden() {
  Areas sources = has_hidden_ ? areas_of(is_net_delete) : Areas();
  // A new znode may have been moved here from a source whose delete is hidden. If the scope's root is itself new, look
  // for the source under its parent. Skip this if the parent is "/", because any exclusion would then affect every
  // top-level znode.
  const auto own = changes_.paths().find(scope_.path);
  const bool is_new = own != changes_.paths().end() && is_net_create(own->second);
  if (scope_.moved_to.empty() && has_unproven_create(changes_)) {
    if (is_new ? scope_.path.rfind('/') > 0 : has_hidden_) {
      sources = {{is_new ? std::string(tree::parent_of(scope_.path)) : scope_.path, true}};
    }
    const zk::Result<bool> may_be_moved = creates_beside_hidden_change();
    if (!may_be_moved) {
      return std::unexpected(may_be_moved.error());
    }
    has_hidden_deletes_ = *may_be_moved;
  }
  for (const auto& [path, is_recursive] : sources) {
    const zk::Result<bool> is_incomplete =
        hides_changes(pages_, path, {.recursive = is_recursive, .from = zk::Position{scope_.to + 1}},
                      std::min(now_, scope_.through.value_or(now_)));
    if (!is_incomplete) {
      return std::unexpected(is_incomplete.error());
    }
    has_hidden_deletes_ = has_hidden_deletes_ || *is_incomplete;
  }
  has_exclusion_ = has_hidden_ && std::ranges::any_of(scope_.tops(), [this](const std::string& top) {
                     return may_have_exclusion(top);
                   });
  std::string_view clear;  // The last subtree that was found to have no exclusion.
  std::set<std::string_view> asked_parents;
  for (const auto& [path, net] : changes_.paths()) {
    if (!has_exclusion_ || !is_net_create(net) || !net.after || (!clear.empty() && is_within(path, clear))) {
      continue;
    }
    const std::string_view parent = tree::parent_of(path);
    if (asked_parents.insert(parent).second && !may_have_exclusion(std::string(parent))) {
      clear = parent;
    } else if (may_have_exclusion(path)) {
      above_exclusions_.insert(path);
    } else {
      clear = path;
    }
  }
  return {};
}

zk::Result<void> ScopeReader::read_on(std::int64_t later, const Visit& visit) const {
  for (const std::string& top : scope_.tops()) {
    zk::ChangeQuery query{.recursive = true, .with_data = true, .from = zk::Position{now_ + 1}};
    if (const zk::Result<bool> scanned = scan(top, query, later, visit); !scanned) {
      return std::unexpected(scanned.error());
    }
  }
  return {};
}

}  // namespace quorate::history
