#include "zookeeper/recovery/carried_acls.hpp"

#include <algorithm>
#include <optional>
#include <utility>
#include <variant>

#include "zookeeper/history/tree_images.hpp"

namespace quorate::recovery {
namespace {

zk::Acl copy_of_acl(tree::AclView acl) {
  return history::image_of_state({.acl = acl}).acl;
}

bool denies_something(const zk::Acl& later, const zk::Acl& earlier) {
  return std::ranges::any_of(earlier, [&later](const zk::AclEntry& before) {
    std::int32_t left = 0;
    for (const zk::AclEntry& entry : later) {
      const bool applies = entry.scheme == "world" || (entry.scheme == before.scheme && entry.id == before.id);
      left |= applies ? entry.permissions : 0;
    }
    return (before.permissions & ~left) != 0;
  });
}

}  // namespace

void LatestAcls::add(const Znode& znode, const Version& version) {
  if (const auto [known, is_new] = all_.try_emplace(znode, version); known->second.aversion < version.aversion) {
    known->second = version;
  }
}

void LatestAcls::add(const tree::ZnodeChange& change) {
  if (change.type == tree::ChangeType::acl) {
    add({.path = std::string(change.path), .czxid = raw(change.znode.czxid), .ctime = raw(change.znode.ctime)},
        {.aversion = static_cast<std::int32_t>(change.number), .acl = copy_of_acl(change.acl)});
  }
}

void LatestAcls::add(const LatestAcls& more) {
  for (const auto& [znode, version] : more.all_) {
    add(znode, version);
  }
}

void LatestAcls::add(journal::Journal& journal, std::int64_t zxid) {
  const std::int64_t last = journal.end().value_or(wire::JournalSpan{}).last;
  wire::ChangesRequest request{.path = "/", .query = {.recursive = true, .from = zk::Position{zxid + 1}}};
  for (bool has_more = zxid < last; has_more;) {
    const zk::ChangePage page = journal.find(request, {.applied = last, .resumes = last + 1});
    for (const zk::Change& change : page.changes) {
      // Any change shows the znode's ACL, also if the one that has set it lies in a gap.
      const std::optional<zk::ZnodeImage>& image = change.after ? change.after : change.before;
      if (change.before && image && image->aversion != 0) {
        add({.path = change.path, .czxid = change.before->czxid, .ctime = change.before->ctime},
            {.aversion = image->aversion, .acl = image->acl});
      }
    }
    has_more = page.next.zxid <= last && std::exchange(request.query.from, page.next) != page.next;
  }
}

void SnapshotAcls::add(const tree::SnapshotItem& item) {
  if (const auto* acl = std::get_if<tree::AclImage>(&item)) {
    acls_[acl->id] = copy_of_acl(acl->acl);
  } else if (const auto* znode = std::get_if<tree::ZnodeImage>(&item)) {
    names_.push_back({.slot = znode->slot, .parent = znode->parent, .text = std::string(znode->name)});
    if (znode->aversion != 0) {
      changed_.push_back(*znode);
      changed_.back().name = {};
      changed_.back().data = {};
    }
  }
}

LatestAcls SnapshotAcls::finish() {
  LatestAcls found;
  if (!changed_.empty()) {
    std::ranges::sort(names_, {}, &Name::slot);
  }
  for (const tree::ZnodeImage& znode : changed_) {
    const auto acl = acls_.find(znode.acl);
    found.add({.path = path_of(znode.slot), .czxid = raw(znode.czxid), .ctime = raw(znode.ctime)},
              {.aversion = znode.aversion, .acl = acl == acls_.end() ? copy_of_acl({}) : acl->second});
  }
  return found;
}

// Returns an empty path if the snapshot's znodes form no tree.
std::string SnapshotAcls::path_of(tree::Slot slot) const {
  std::string reversed;
  for (std::size_t depth = 0; depth < names_.size(); ++depth) {
    const auto name = std::ranges::lower_bound(names_, slot, {}, &Name::slot);
    if (name == names_.end() || name->slot != slot) {
      break;
    }
    if (name->parent == slot) {
      return reversed.empty() ? "/" : std::string(reversed.rbegin(), reversed.rend());
    }
    reversed.append(name->text.rbegin(), name->text.rend()).push_back('/');
    slot = name->parent;
  }
  return {};
}

LatestAcls tightened_acls(const tree::Tree& kept, const LatestAcls& latest) {
  LatestAcls tightened;
  for (const auto& [znode, version] : latest.all()) {
    const std::optional<tree::ZnodeState> state = znode.path.empty() ? std::nullopt : kept.state_of(znode.path);
    if (state && raw(state->czxid) == znode.czxid && raw(state->ctime) == znode.ctime &&
        state->aversion < version.aversion && denies_something(version.acl, copy_of_acl(state->acl))) {
      tightened.add(znode, version);
    }
  }
  return tightened;
}

}  // namespace quorate::recovery
