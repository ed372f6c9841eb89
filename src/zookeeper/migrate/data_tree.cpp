#include "zookeeper/migrate/data_tree.hpp"

#include <algorithm>
#include <utility>

#include "support/base/checksum.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::migrate {

namespace {

constexpr std::size_t chunk_bytes = 64U << 10;

bool is_child_path(std::string_view path) {
  return path.starts_with('/') && !path.ends_with('/') && !path.contains("//");
}

std::string_view parent_path(std::string_view path) {
  return path.substr(0, path.rfind('/'));
}

}  // namespace

ByteView DataTree::adopt(std::string&& bytes) {
  return storage_.emplace_back(std::move(bytes));
}

ByteView DataTree::keep(ByteView bytes) {
  if (bytes.empty()) {
    return is_null(bytes) ? null_bytes : empty_bytes;
  }
  if (bytes.size() > chunk_bytes / 8) {
    return adopt(std::string(bytes));
  }
  if (chunk_ == nullptr || chunk_->size() + bytes.size() > chunk_bytes) {
    chunk_ = &storage_.emplace_back();
    chunk_->reserve(chunk_bytes);
  }
  const std::size_t offset = chunk_->size();
  return ByteView(chunk_->append(bytes)).substr(offset);
}

tree::AclId DataTree::read_acl(wire::Reader& reader) {
  wire::read_stored_acl(reader, acl_scratch_);
  return reader.ok() ? intern(acl_scratch_) : tree::open_acl;
}

DataTree::Child DataTree::child(std::uint32_t parent, std::string_view name) const {
  return {.name = name, .parent = parent, .hash = keyed_hash(name, secret_ + parent)};
}

std::optional<std::uint32_t> DataTree::position_of(std::string_view path) const {
  if (znodes_.empty() || (path.size() > 1 && !is_child_path(path)) || (path.size() == 1 && path != "/")) {
    return std::nullopt;
  }
  std::uint32_t position = 0;
  for (std::string_view rest = path.substr(path.empty() ? 0 : 1); !rest.empty();) {
    const auto found = children_.find(child(position, take_field(rest, '/')));
    if (found == children_.end()) {
      return std::nullopt;
    }
    position = found->second;
  }
  return position;
}

Znode* DataTree::find(std::string_view path) {
  const std::optional<std::uint32_t> position = position_of(path);
  return position ? &znodes_[*position] : nullptr;
}

// False if the parent has a child of this name already.
bool DataTree::append(const Znode& znode) {
  const auto position = static_cast<std::uint32_t>(znodes_.size());
  if (position > 0 && !children_.emplace(child(znode.parent, tree::name_of(znode.path)), position).second) {
    return false;
  }
  znodes_.push_back(znode);
  if (znode.stat.owner != 0 && position > 0) {
    owned_[znode.stat.owner].push_back(position);
  }
  return true;
}

Result<void> DataTree::add(std::string_view path, ByteView data, tree::AclId acl, const StoredStat& stat) {
  std::optional<std::uint32_t> parent = 0;
  if (znodes_.empty() ? !path.empty() : !is_child_path(path)) {
    return failure(ErrorCode::corrupt, "a znode has an invalid path");
  }
  if (!znodes_.empty()) {
    // ZooKeeper writes depth first, so the parent is the previous znode or one of its ancestors.
    const std::string_view wanted = parent_path(path);
    auto ancestor = static_cast<std::uint32_t>(znodes_.size() - 1);
    while (znodes_[ancestor].path.size() > wanted.size()) {
      ancestor = znodes_[ancestor].parent;
    }
    parent = znodes_[ancestor].path == wanted ? ancestor : position_of(wanted);
  }
  if (!parent || !append({.path = path, .data = data, .stat = stat, .acl = acl, .parent = *parent})) {
    return failure(ErrorCode::corrupt, parent ? "a znode occurs twice" : "a znode has no parent");
  }
  return {};
}

void DataTree::add_system_znodes() {
  for (const std::string_view path : {"", "/zookeeper", "/zookeeper/quota"}) {
    if (!position_of(path)) {
      (void)add(path, empty_bytes, tree::open_acl, {});
    }
  }
  if (!position_of(tree::members_path)) {
    const tree::AclEntry read{.permissions = tree::permission::read, .identity = {.scheme = "world", .id = "anyone"}};
    (void)add(tree::members_path, empty_bytes, acls_.intern({&read, 1}), {.aversion = -1});
  }
}

void DataTree::create(std::string_view path, ByteView data, tree::AclId acl, std::int64_t owner,
                      std::int32_t parent_cversion, Stamp stamp) {
  const std::optional<std::uint32_t> parent = is_child_path(path) ? position_of(parent_path(path)) : std::nullopt;
  if (!parent) {
    missing_parents_.emplace(parent_path(path));
    return;
  }
  StoredStat& above = znodes_[*parent].stat;
  // As in ZooKeeper, a counter that has reached its maximum stays there.
  const auto current = static_cast<std::uint32_t>(above.cversion);
  const std::uint32_t wanted = parent_cversion == -1 ? current + 1 : static_cast<std::uint32_t>(parent_cversion);
  if (static_cast<std::int32_t>(wanted) > above.cversion) {
    above.cversion = static_cast<std::int32_t>(wanted);
    above.pzxid = stamp.zxid;
  }
  if (const auto found = children_.find(child(*parent, tree::name_of(path))); found != children_.end()) {
    znodes_[found->second].acl = acl;
    return;
  }
  const StoredStat stat{.czxid = stamp.zxid,
                        .mzxid = stamp.zxid,
                        .ctime = stamp.time,
                        .mtime = stamp.time,
                        .owner = owner,
                        .pzxid = stamp.zxid};
  append({.path = keep(path), .data = keep(data), .stat = stat, .acl = acl, .parent = *parent});
}

void DataTree::remove(std::string_view path, std::int64_t zxid) {
  if (const auto missing = missing_parents_.find(path); missing != missing_parents_.end()) {
    missing_parents_.erase(missing);
  }
  const std::optional<std::uint32_t> parent = is_child_path(path) ? position_of(parent_path(path)) : std::nullopt;
  if (!parent) {
    return;
  }
  std::int64_t& pzxid = znodes_[*parent].stat.pzxid;
  pzxid = std::max(pzxid, zxid);
  if (const auto found = children_.find(child(*parent, tree::name_of(path))); found != children_.end()) {
    znodes_[found->second].is_deleted = true;
    children_.erase(found);
  }
}

void DataTree::set_data(std::string_view path, ByteView data, std::int32_t version, Stamp stamp) {
  if (Znode* znode = find(path)) {
    znode->data = keep(data);
    znode->stat.version = version;
    znode->stat.mzxid = stamp.zxid;
    znode->stat.mtime = stamp.time;
  }
}

void DataTree::set_acl(std::string_view path, tree::AclId acl, std::int32_t aversion) {
  if (Znode* znode = find(path)) {
    znode->acl = acl;
    znode->stat.aversion = aversion;
  }
}

void DataTree::close_session(std::int64_t id, std::int64_t zxid) {
  sessions_.erase(id);
  if (const auto owned = owned_.extract(id)) {
    for (const std::uint32_t position : owned.mapped()) {
      // Skip the path if it now belongs to a newer znode.
      if (!znodes_[position].is_deleted && position_of(znodes_[position].path) == position) {
        remove(znodes_[position].path, zxid);
      }
    }
  }
}

// Replaying a delete can leave children behind. If a znode was deleted and recreated while the fuzzy snapshot was being
// written, the snapshot may already hold the new znode's children.
void DataTree::prune() {
  for (Znode& znode : znodes_) {
    znode.is_deleted = znode.is_deleted || znodes_[znode.parent].is_deleted;
  }
}

std::uint64_t DataTree::digest(Charset charset) const {
  return total_of<std::uint64_t>(znodes_, [&](const Znode& znode) {
    return znode.is_deleted ? 0 : wire::znode_digest(znode.path, znode.data, znode.stat, charset);
  });
}

bool DataTree::has_only_ascii_paths() const {
  return std::ranges::all_of(znodes_,
                             [](const Znode& znode) { return znode.is_deleted || wire::is_ascii_path(znode.path); });
}

}  // namespace quorate::migrate
