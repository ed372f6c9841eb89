#include "zookeeper/history/undo/scope_reader.hpp"

#include <algorithm>
#include <ranges>
#include <set>

#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/client/changes.hpp"

namespace quorate::history {
namespace {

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

Areas fewer_areas(const Areas& wanted) {
  constexpr std::size_t areas_max = 16;
  Areas areas;
  const auto append = [&areas](std::string_view path, bool is_recursive) {
    if (!areas.empty() && is_within(path, areas.rbegin()->first)) {
      areas.rbegin()->second = true;
    } else {
      areas.emplace_hint(areas.end(), path, is_recursive);
    }
  };
  for (const auto& [path, is_recursive] : wanted) {
    append(path, is_recursive);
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

zk::Result<bool> ScopeReader::scan(const std::string& path, zk::ChangeQuery& query, std::int64_t through,
                                   const Visit& visit, const std::function<bool()>& is_enough) const {
  bool is_incomplete = false;
  while (query.from->zxid <= through && !(is_enough && is_enough())) {
    zk::Result<zk::ChangePage> page = pages_(path, query);
    if (!page) {
      return std::unexpected(page.error());
    }
    if (const zk::Result<void> unbroken = check_unbroken(path, *query.from, *page); !unbroken) {
      return std::unexpected(unbroken.error());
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
  zk::ChangeQuery query{.recursive = is_recursive, .with_data = true, .from = from, .with_tokens = true};
  std::size_t later_bytes = 0;
  // A move is proven by comparing the source with the destination as it was when the source's deletion began (H-511).
  // Until that zxid, other sessions' writes to the destination are therefore selected too, as uncertain.
  const std::int64_t copied_before = path == scope_.moved_to ? first_delete_of(changes_) : 0;
  const auto visit = [&](zk::Change& change) {
    later_bytes += change.position.zxid > scope_.through.value_or(now_) ? wire::reply_bytes_of(change) : 0;
    Selected selected = scope_.selects(change);
    if (selected != Selected::no && change.cause == zk::ChangeCause::request && !is_ephemeral_change(change)) {
      note_session(change);
    }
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
  for (const std::string& top : scope_.tops()) {
    areas_[top] = true;
    if (auto added = add(top, /*is_recursive=*/true, {scope_.to + 1}, scope_.moved_to.empty()); !added) {
      return added;
    }
  }
  if (narrowed_at_) {
    const Areas whole = std::exchange(areas_, selected_areas());
    for (const auto& [path, is_recursive] : areas_) {
      if (auto added = add(path, is_recursive, *narrowed_at_, /*may_narrow=*/false); !added) {
        return added;
      }
    }
    if (areas_ == whole) {
      narrowed_at_.reset();
    }
  }
  has_exclusion_ = has_hidden_ && std::ranges::any_of(scope_.tops(), [this](const std::string& top) {
                     return may_have_exclusion(top);
                   });
  return read_ancestors();
}

void ScopeReader::note_session(const zk::Change& change) {
  const Session session = Session::of(change);
  const SessionSpan begun{.session = session, .first = change.position, .first_ms = change.time_ms};
  SessionSpan& span = sessions_.try_emplace(session.key(), begun).first->second;
  span.session.narrow(session);
  span.first = std::min(span.first, change.position);
  span.first_ms = std::min(span.first_ms, change.time_ms);
  span.last_zxid = std::max(span.last_zxid, change.position.zxid);
  span.last_ms = std::max(span.last_ms, change.time_ms);
  span.has_created = span.has_created || !change.before;
}

// A znode that was created or deleted is covered along with its whole subtree.
Areas ScopeReader::selected_areas() const {
  Areas areas;
  for (const auto& [path, net] : changes_.paths()) {
    if (net.is_selected) {
      areas[path] = !net.before || net.left() == nullptr || net.before->czxid != net.left()->czxid;
    }
  }
  return fewer_areas(areas);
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

std::vector<std::string_view> ScopeReader::above_exclusions() const {
  std::vector<std::string_view> above;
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
      above.emplace_back(path);
    } else {
      clear = path;
    }
  }
  return above;
}

zk::Result<void> ScopeReader::visit_all(const Areas& areas, Range range, const Visit& visit) const {
  for (const auto& [path, is_recursive] : areas) {
    zk::ChangeQuery query{
        .recursive = is_recursive, .with_data = true, .from = zk::Position{range.after + 1}, .with_tokens = true};
    if (const zk::Result<bool> scanned = scan(path, query, range.through, visit); !scanned) {
      return std::unexpected(scanned.error());
    }
  }
  return {};
}

}  // namespace quorate::history
