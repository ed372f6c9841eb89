#include "zookeeper/client/inherited_acl.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "zookeeper/wire/zookeeper/parent_acl.hpp"

namespace quorate::client {
namespace {

// The ACLs that a multi's new znodes inherit, by the path of their parent.
using AclsByParent = std::map<std::string, zk::Acl>;

// A malformed path is left for the create to refuse.
std::string acl_source_of(std::string_view path) {
  const std::size_t slash = path.rfind('/');
  return std::string(slash == 0 || slash == std::string_view::npos ? "/" : path.substr(0, slash));
}

// Only the server can copy an ACL that the client may not read in full. If the server lacks that feature, the znode
// gets the open ACL, as in ZooKeeper's own recipes, because a partial copy would lock the other users out.
void leave_acl_to_server(Scope& scope, zk::Acl wanted, zk::Callback<zk::Acl> done) {
  scope.server_facts(
      [wanted = std::move(wanted), done = std::move(done)](const zk::Result<ServerFacts>& facts) mutable {
        if (facts) {
          done(facts->copies_parent_acls ? std::move(wanted) : zk::Acl{zk::AclEntry{}});
        } else {
          done(std::unexpected(facts.error()));
        }
      });
}

// The client cannot tell which entries are its own. If it has a login, `world:anyone` is compared with all of them, so
// that a stranger never gains by its recipe.
void add_recipe_permissions(zk::Acl& acl, std::int32_t added, const zk::Options& options) {
  const bool has_login = !options.credentials.empty() || options.sasl.mechanism != zk::SaslOptions::Mechanism::none ||
                         !options.tls.key_store.empty();
  std::int32_t most = 0;
  for (const zk::AclEntry& entry : acl) {
    most |= has_login ? entry.permissions : 0;
  }
  for (zk::AclEntry& entry : acl) {
    entry.permissions = wire::inherited_permissions(entry.permissions, added, entry.scheme == "world" ? most : 0);
  }
}

void resolve_acls_from(Scope& scope, std::vector<zk::Op> operations, std::size_t at, AclsByParent known,
                       zk::Callback<std::vector<zk::Op>> done, zk::CallOptions call) {
  for (; at < operations.size(); ++at) {
    zk::Op& operation = operations[at];
    if (is_inherited(operation.options.acl)) {
      const auto found = known.find(acl_source_of(operation.path));
      if (found == known.end()) {
        break;
      }
      operation.options.acl = found->second;
      known.emplace(operation.path, operation.options.acl);
    }
  }
  if (at == operations.size()) {
    done(std::move(operations));
    return;
  }
  const std::string path = operations[at].path;
  const zk::Acl wanted = operations[at].options.acl;
  auto go_on = [&scope, operations = std::move(operations), at, known = std::move(known), done = std::move(done),
                call](zk::Result<zk::Acl> acl) mutable {
    if (!acl) {
      acl.error().failed_operation = at;
      done(std::unexpected(std::move(acl.error())));
      return;
    }
    known.emplace(acl_source_of(operations[at].path), std::move(*acl));
    resolve_acls_from(scope, std::move(operations), at, std::move(known), std::move(done), call);
  };
  resolve_acl(scope, path, wanted, std::move(go_on), call);
}

}  // namespace

zk::Acl parent_acl() {
  return {{.permissions = 0, .scheme = std::string(wire::parent_acl_scheme), .id = ""}};
}

zk::Acl recipe_acl() {
  zk::Acl acl = parent_acl();
  acl.front().permissions = zk::permission::write | zk::permission::create | zk::permission::remove;
  return acl;
}

bool is_inherited(const zk::Acl& acl) {
  return acl.size() == 1 && acl.front().scheme == wire::parent_acl_scheme;
}

bool has_hidden_hash(const zk::Acl& acl) {
  return std::ranges::any_of(
      acl, [](const zk::AclEntry& entry) { return entry.scheme == "digest" && entry.id.ends_with(":x"); });
}

void resolve_acl(Scope& scope, std::string_view path, const zk::Acl& wanted, zk::Callback<zk::Acl> done,
                 zk::CallOptions call) {
  if (const zk::Acl& chosen = scope.session().options().default_acl; !chosen.empty()) {
    done(chosen);
    return;
  }
  if (path == "/") {
    leave_acl_to_server(scope, wanted, std::move(done));  // The parent of a chroot is out of reach.
    return;
  }
  auto on_read = [&scope, asked = wanted, done = std::move(done)](zk::Result<zk::NodeAcl> parent) mutable {
    if (parent ? has_hidden_hash(parent->acl) : parent.error().code == zk::Code::no_auth) {
      leave_acl_to_server(scope, std::move(asked), std::move(done));
    } else if (!parent) {
      done(std::unexpected(std::move(parent.error())));
    } else {
      add_recipe_permissions(parent->acl, asked.front().permissions, scope.session().options());
      done(std::move(parent->acl));
    }
  };
  scope.get_acl(acl_source_of(path), std::move(on_read), call);
}

void resolve_acls(Scope& scope, std::vector<zk::Op> operations, zk::Callback<std::vector<zk::Op>> done,
                  zk::CallOptions call) {
  resolve_acls_from(scope, std::move(operations), 0, {}, std::move(done), call);
}

}  // namespace quorate::client
