#include "zookeeper/client/recipes/common/counter_reset.hpp"

#include <utility>
#include <vector>

#include "zookeeper/client/inherited_acl.hpp"

namespace quorate::client::recipes {
namespace {

// With `has_guards`, the multi also fails if the ACL has changed since it was read, which ZooKeeper cannot check.
void replace_by_copy(Scope& scope, const std::string& path, const WholeZnode& znode, bool has_guards,
                     zk::Callback<void> done) {
  const zk::Stat& stat = znode.data.stat;
  if (stat.num_children > 0) {
    done(zk::error(zk::Code::not_empty, path + " has children"));
    return;
  }
  if (has_hidden_hash(znode.acl)) {
    done(zk::error(zk::Code::no_auth, path + ": reading the whole ACL needs the admin permission"));
    return;
  }
  const zk::CreateOptions how{.mode = znode.is_container ? zk::CreateMode::container
                                      : znode.ttl_ms > 0 ? zk::CreateMode::persistent_ttl
                                                         : zk::CreateMode::persistent,
                              .acl = znode.acl,
                              .ttl = zk::Duration(znode.ttl_ms),
                              .null_data = znode.data.is_null};
  std::vector<Guard> guards;
  if (has_guards) {
    guards.push_back({.path = path, .czxid = stat.czxid, .aversion = stat.aversion});
  }
  scope.guarded_multi(guards, {zk::Op::remove(path, stat.version), zk::Op::create(path, znode.data.bytes, how)},
                      [done = std::move(done)](const zk::Result<std::vector<zk::OpResult>>& replaced) mutable {
                        done(replaced ? zk::Result<void>() : std::unexpected(replaced.error()));
                      });
}

// ZooKeeper does not show a znode's kind, so the copy is persistent. The ACL is read last, because the multi can check
// only the version of the data.
void reset_counter_on_zookeeper(Scope& scope, const std::string& path, zk::Callback<void> done) {
  scope.get(path, [&scope, path, done = std::move(done)](zk::Result<zk::Data> read) mutable {
    if (!read) {
      done(std::unexpected(read.error()));
      return;
    }
    scope.get_acl(path, [&scope, path, data = std::move(*read),
                         done = std::move(done)](const zk::Result<zk::NodeAcl>& found) mutable {
      if (found) {
        replace_by_copy(scope, path, {.data = std::move(data), .acl = found->acl}, /*has_guards=*/false,
                        std::move(done));
      } else {
        done(std::unexpected(found.error()));
      }
    });
  });
}

}  // namespace

void reset_counter(Scope& scope, const std::string& path, zk::Callback<void> done) {
  scope.whole_znode(path, [&scope, path, done = std::move(done)](const zk::Result<WholeZnode>& znode) mutable {
    if (znode) {
      replace_by_copy(scope, path, *znode, /*has_guards=*/true, std::move(done));
    } else if (znode.error().code == zk::Code::unimplemented) {
      reset_counter_on_zookeeper(scope, path, std::move(done));
    } else {
      done(std::unexpected(znode.error()));
    }
  });
}

}  // namespace quorate::client::recipes
