#include "zookeeper/recovery/exposure.hpp"

#include <fmt/format.h>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "support/base/display/visible.hpp"
#include "zookeeper/tree/access/access_table.hpp"
#include "zookeeper/tree/acl/acl.hpp"

namespace quorate::recovery {
namespace {

// Describes the first ACL entry at or below `top` that gives somebody more than the rules do.
std::optional<std::string> find_open_znode(const tree::Tree& tree, std::string_view top) {
  for (std::vector<std::string> paths{std::string(top)}; !paths.empty();) {
    const std::string path = std::move(paths.back());
    paths.pop_back();
    const std::optional<tree::ZnodeView> znode = tree.find(path);
    if (!znode) {
      continue;
    }
    for (const tree::AclEntry& entry : tree.acls().entries(znode->acl)) {
      const tree::Right right = entry.permissions == tree::permission::read ? tree::Right::read : tree::Right::write;
      if (entry.permissions != 0 && !tree.access().permits({&entry.identity, 1}, path, right)) {
        return fmt::format("{} is guarded, but the ACL of {} admits {}", top, path, tree::public_name(entry.identity));
      }
    }
    tree.for_each_child(
        path, [&](std::string_view name) { paths.push_back(fmt::format("{}/{}", path == "/" ? "" : path, name)); });
  }
  return std::nullopt;
}

}  // namespace

std::vector<std::string> find_exposures(const tree::Tree& tree) {
  std::vector<std::string> found;
  std::set<std::string_view> tops;
  tree.access().for_each([&](const tree::AccessRule& rule) {
    if (rule.kind == tree::AccessRule::Kind::revoked) {
      found.push_back(visible_text(tree::public_name(rule.identity)) + " is revoked, but could log in again");
    } else if (rule.kind != tree::AccessRule::Kind::operates) {
      tops.insert(tree.access().guard_of(rule.target));
    }
  });
  for (const std::string_view top : tops) {
    if (const std::optional<std::string> open = find_open_znode(tree, top)) {
      found.push_back(visible_text(*open));
    }
  }
  return found;
}

}  // namespace quorate::recovery
