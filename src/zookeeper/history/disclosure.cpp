#include "zookeeper/history/disclosure.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <utility>

#include "zookeeper/history/paths.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/access_requests.hpp"

namespace quorate::history {
namespace {

namespace may = tree::permission;

// Evaluates one caller's permissions, and caches the results that many changes share.
class Viewer {
 public:
  Viewer(const wire::ChangesRequest& request, tree::CredentialsView credentials, const tree::Tree& tree,
         const Recorder& recorder)
      : request_(request),
        credentials_(credentials),
        tree_(tree),
        recorder_(recorder),
        sees_all_(tree.switches().skip_acl || tree.access().is_operator(credentials)) {}

  // The permissions that the present grants leave at `path`.
  [[nodiscard]] std::int32_t left_by_grants(std::string_view path) const {
    const auto has = [&](tree::Right right) { return tree_.access().permits(credentials_, path, right); };
    return has(tree::Right::write) ? may::all : has(tree::Right::read) ? may::read : 0;
  }

  [[nodiscard]] std::int32_t granted_by(const zk::Acl& acl) const {
    std::int32_t granted = sees_all_ ? may::all : 0;
    for (const zk::AclEntry& entry : acl) {
      const auto is_named = [&entry](const tree::Identity& own) {
        return tree::matches({entry.scheme, entry.id}, own);
      };
      if ((entry.scheme == "world" && entry.id == "anyone") || std::ranges::any_of(credentials_, is_named)) {
        granted |= entry.permissions;
      }
    }
    return granted & may::all;
  }

  // Whether the caller may list all existing ancestors of `path` (H-411). Ancestors above the request's path are not
  // checked, because the caller already knows that path.
  [[nodiscard]] bool may_know_of(std::string_view path) {
    if (is_within_any(path, recorder_.excluded())) {
      return false;
    }
    if (sees_all_ || path.size() == request_.path.size()) {
      return true;
    }
    const auto [known, is_new] = listable_.try_emplace(std::string(tree::parent_of(path)), true);
    for (std::size_t end = request_.path.size(); is_new && known->second && end != std::string_view::npos;) {
      const std::optional<tree::ZnodeView> above = tree_.find(path.substr(0, end));
      known->second = !above || (granted_now(above->acl) & may::read) != 0;
      end = above ? path.find('/', end + 1) : std::string_view::npos;
    }
    return known->second;
  }

  // Checks the ancestors of the changed znode that have since been deleted. Returns whether their last ACLs all let the
  // caller list them (H-411), or nullopt if one of those ACLs is unknown.
  [[nodiscard]] std::optional<bool> might_list(const zk::Change& change) {
    const std::int64_t zxid = change.position.zxid;
    const FinalAcls& acls = recorder_.final_acls();
    for (std::string_view above = change.path; !sees_all_ && above.size() > request_.path.size();) {
      above = tree::parent_of(above);
      if (const std::optional<tree::ZnodeView> present = tree_.find(above);
          present && raw(present->stat.czxid) <= zxid) {
        break;  // This ancestor has existed since the change, and so have all above it.
      }
      const zk::Acl* last = acls.find_at(above, zxid);
      if (last == nullptr && zxid <= acls.unknown_through()) {
        return std::nullopt;
      }
      if (last != nullptr && (granted_finally(*last) & may::read) == 0) {
        return false;
      }
    }
    return true;
  }

  // The changed znode may since have been deleted, and another one created at its path. Returns the permissions that
  // both the deleted znode's last ACL and the present znode's ACL grant (H-412), or nullopt if the last ACL is unknown.
  [[nodiscard]] std::optional<std::int32_t> granted_later(const zk::Change& change) {
    if (sees_all_) {
      return may::all;
    }
    const std::optional<tree::ZnodeView> present = tree_.find(change.path);
    const std::int32_t granted = present ? granted_now(present->acl) : may::all;
    if (!change.after || (present && raw(present->stat.czxid) == change.after->czxid)) {
      return granted;
    }
    if (const zk::Acl* last = recorder_.final_acls().find(change.path, change.after->czxid)) {
      return granted & granted_finally(*last);
    }
    return change.position.zxid <= recorder_.final_acls().unknown_through() ? std::nullopt : std::optional(granted);
  }

 private:
  std::int32_t granted_finally(const zk::Acl& last) {
    const auto [known, is_new] = by_final_acl_.try_emplace(&last, 0);
    known->second = is_new ? granted_by(last) : known->second;
    return known->second;
  }

  std::int32_t granted_now(tree::AclId acl) {
    const auto [known, is_new] = by_present_acl_.try_emplace(acl, 0);
    for (const std::int32_t permission : {may::read, may::admin}) {
      known->second |= is_new && tree_.allows(acl, permission, credentials_) ? permission : 0;
    }
    return known->second;
  }

  const wire::ChangesRequest& request_;
  tree::CredentialsView credentials_;
  const tree::Tree& tree_;
  const Recorder& recorder_;
  bool sees_all_;
  std::map<std::string, bool> listable_;
  std::map<tree::AclId, std::int32_t> by_present_acl_;
  std::map<const zk::Acl*, std::int32_t> by_final_acl_;
};

// Removes the parts of a change that the caller may not see. Returns whether the caller may read the znode's data both
// before and after the change.
bool withhold_from(zk::Change& change, std::int32_t granted_later) {
  std::int32_t by_all = may::all;
  for (std::optional<zk::ZnodeImage>* side : {&change.before, &change.after}) {
    if (!*side) {
      continue;
    }
    zk::ZnodeImage& image = **side;
    const std::int32_t granted = image.granted & granted_later;
    by_all &= granted;
    if ((granted & may::read) == 0) {
      image.data.clear();
      image.has_data = image.is_null = false;
      image.data_length = 0;
    }
    if ((granted & (may::read | may::admin)) == 0) {
      image.acl.clear();  // getACL would also refuse this caller.
    }
    for (zk::AclEntry& entry : image.acl) {
      if ((granted & may::admin) == 0 && entry.scheme == "digest") {
        entry.id = entry.id.substr(0, entry.id.find(':')) + ":x";
      }
    }
  }
  if ((by_all & may::admin) == 0) {
    change.author.reset();
  }
  return (by_all & may::read) != 0;
}

// Only operators see the changes of rules, and nobody sees the password hashes in them.
void disclose_rules(zk::ChangePage& page, bool is_operator) {
  if (!is_operator) {
    page.changes.clear();
    page.is_incomplete = true;
  }
  for (zk::Change& change : page.changes) {
    std::string& data = (change.after ? change.after : change.before)->data;
    if (std::optional<tree::AccessChange> step = wire::decode_access_change(data)) {
      step->rule.identity.id = public_id(step->rule.identity);
      data = wire::encode_access_change(*step);
    }
  }
}

}  // namespace

// Erased changes are older than all others, so they come first in a forward page and last in a backward page.
void hide_erased(zk::ChangePage& page, bool is_backwards, const wire::Erasure& erasure) {
  const auto is_erased = [&](const auto& change) { return erasure.covers(change.position.zxid, change.time_ms); };
  std::erase_if(page.unseen, is_erased);
  const auto kept = std::ranges::partition_point(
      page.changes, [&](const zk::Change& change) { return is_erased(change) != is_backwards; });
  if (is_backwards && kept != page.changes.end()) {
    const zk::Position end{kept->position.zxid + 1};
    page.state = end < page.start ? zk::ChangePage::State::more : zk::ChangePage::State::not_kept;
    page.next = end < page.start ? end : zk::Position{};
    page.changes.erase(kept, page.changes.end());
  } else if (!is_backwards && kept != page.changes.begin()) {
    page.state = zk::ChangePage::State::not_kept;
    page.next = {std::prev(kept)->position.zxid + 1};
    page.changes.clear();
  }
}

void disclose(zk::ChangePage& page, const wire::ChangesRequest& request, tree::CredentialsView credentials,
              const tree::Tree& tree, const Recorder& recorder) {
  if (request.path == wire::rules_path) {
    disclose_rules(page, tree.access().is_operator(credentials));
    return;
  }
  const zk::ChangeQuery& query = request.query;
  for (const std::string& top : recorder.excluded()) {
    page.is_incomplete = page.is_incomplete || overlaps(request.path, query.recursive, top);
  }
  const auto hide = [&](const zk::Change& change) {
    page.is_incomplete = true;
    if (!query.only_tokens.empty()) {
      add_unseen(page, change);
    }
  };
  Viewer viewer(request, credentials, tree, recorder);
  for (zk::Change& change : std::exchange(page.changes, {})) {
    const std::int32_t left = viewer.left_by_grants(change.path);
    std::int32_t granted_then = 0;
    for (std::optional<zk::ZnodeImage>* side : {&change.before, &change.after}) {
      if (*side) {
        granted_then |= (*side)->granted = viewer.granted_by((*side)->acl) & left;
      }
    }
    if ((granted_then & may::read) == 0 || !viewer.may_know_of(change.path)) {
      hide(change);
      continue;
    }
    const std::optional<std::int32_t> later = viewer.granted_later(change);
    const std::optional<bool> is_listed = viewer.might_list(change);
    if (((!later && query.with_data) || !is_listed) && !query.backwards) {
      const bool is_first = change.position == page.start;
      page.state = is_first ? zk::ChangePage::State::not_kept : zk::ChangePage::State::more;
      page.next = is_first ? zk::Position{recorder.final_acls().unknown_through() + 1} : change.position;
      std::erase_if(page.unseen, [&](const zk::UnseenChange& each) { return each.position >= change.position; });
      return;
    }
    if (!is_listed.value_or(false)) {
      hide(change);
      continue;
    }
    page.is_incomplete = (!withhold_from(change, later.value_or(0)) && query.with_data) || page.is_incomplete;
    page.changes.push_back(std::move(change));
  }
}

}  // namespace quorate::history
