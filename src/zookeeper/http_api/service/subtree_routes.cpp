// The routes that export, import, copy and move a subtree, and those of the ACL editor.

#include <fmt/format.h>
#include <functional>
#include <memory>

#include "support/base/text.hpp"
#include "zookeeper/dump/notation.hpp"
#include "zookeeper/http_api/reads/subtree_export.hpp"
#include "zookeeper/http_api/routes/znode_json.hpp"
#include "zookeeper/http_api/service/service.hpp"
#include "zookeeper/http_api/sessions/subtree_call.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"
#include "zookeeper/tree/acl/acl.hpp"

namespace quorate::http_api {
namespace {

// Parses an ACL with one entry per line, since an id may contain commas. On error it refuses the call and returns
// nullopt.
std::optional<zk::Acl> acl_parameter(const ApiCall& call) {
  zk::Acl acl;
  std::string fault;
  for (std::string_view rest = call.parameter("acl").value_or(""); !rest.empty() && fault.empty();) {
    const zk::Result<zk::AclEntry> entry = dump::parse_acl_entry(take_field(rest, '\n'));
    if (!entry) {
      fault = entry.error().message;
    } else if (!dump::check_digest_id(*entry)) {
      fault = "a digest id is user:hash, and must not hold the password itself";
    } else if (entry->scheme == "ip" && !tree::is_valid_acl_id(entry->scheme, entry->id)) {
      fault = "an ip id is an address, or a network such as 10.0.0.0/8";
    } else if (acl.size() == acl_entries_max) {
      fault = "it has more than 1,000 entries";
    } else {
      acl.push_back(*entry);
    }
  }
  if (!fault.empty() || acl.empty()) {
    call.fail(400, "InvalidACL",
              fmt::format("The ACL cannot be used: {}.", fault.empty() ? "it needs an entry" : fault));
    return std::nullopt;
  }
  return acl;
}

// Unlike GET znode it shows the password hashes, as getACL does to a client with the admin permission.
void show_whole_acl(const ApiCall& call, MainLoop& loop) {
  const std::string path = call.text("path");
  const tree::Tree& tree = loop.replica().tree();
  const std::optional<tree::ZnodeView> znode = tree.find(path);
  if (!znode || !call.caller().may(tree, path, znode->acl, tree::permission::admin)) {
    fail_with(call, call.caller().refusal_at(tree, path), path);
    return;
  }
  const tree::AclView entries = tree.acls().entries(znode->acl);
  if (entries.size() > acl_entries_max) {
    call.fail(413, "TooLarge", "This ACL has more than 1,000 entries. Use quorate acl.");
    return;
  }
  JsonWriter json;
  ReadPoint::of(loop).write(json);
  write_stat(json, znode->stat);
  write_acl_entries(json, entries, /*with_hashes=*/true);
  call.reply(json);
}

// The server does the hashing, because a browser can hash only on HTTPS or localhost, and does not know the algorithm.
void hash_password(const ApiCall& call, const Settings& settings) {
  const std::string_view user = call.parameter("user").value_or("");
  const std::string_view password = call.parameter("password").value_or("");
  if (user.empty() || user.find_first_of(":\n") != std::string_view::npos || password.empty()) {
    call.fail(400, "BadArguments", "A digest entry needs a user name without a colon, and a password.");
    return;
  }
  JsonWriter json;
  call.reply(json.field("id", replica::digest_id(fmt::format("{}:{}", user, password), settings.digest_algorithm)));
}

void queue_change(Gateway& gateway, CallTurns& turns, const ApiCall& call, SubtreeCall::Change change) {
  using enum SubtreeCall::Change;
  const std::optional<zk::Acl> acl = change == set_acl ? acl_parameter(call) : zk::Acl();
  const std::optional<std::string> path = call.path();
  const std::optional<std::string> to = change == copy || change == move ? call.path("to") : "";
  if (acl && path && to) {
    const SubtreeCall::Wanted wanted{.change = change, .path = *path, .to = *to, .acl = *acl};
    gateway.submit(std::make_shared<SubtreeCall>(gateway.host(), call, wanted), turns);
  }
}

}  // namespace

void add_subtree_routes(Handlers& routes, ReadGate& gate, Gateway& gateway) {
  // These calls run one at a time, because each may hold a whole subtree in memory.
  const auto turns = std::make_shared<CallTurns>(gate.host());
  const auto changing = [&gateway, turns](SubtreeCall::Change change) {
    return [&gateway, turns, change](const ApiCall& call) { queue_change(gateway, *turns, call, change); };
  };
  routes.emplace("subtree/export", [&gate, turns](const ApiCall& call) { export_subtree(gate, *turns, call); });
  routes.emplace("subtree/import", changing(SubtreeCall::Change::import));
  routes.emplace("subtree/copy", changing(SubtreeCall::Change::copy));
  routes.emplace("subtree/move", changing(SubtreeCall::Change::move));
  routes.emplace("znode/acl", changing(SubtreeCall::Change::set_acl));
  routes.emplace("acl", [&gate](const ApiCall& call) { gate.on_loop(call, std::bind_front(show_whole_acl, call)); });
  routes.emplace("acl/digest", [&gate](const ApiCall& call) { hash_password(call, gate.host().settings()); });
  routes.emplace("acl/preview", [](const ApiCall& call) {
    if (const std::optional<zk::Acl> acl = acl_parameter(call)) {
      JsonWriter json;
      write_permissions(json, "granted", granted_by(*acl, call.caller()));
      call.reply(json);
    }
  });
}

}  // namespace quorate::http_api
