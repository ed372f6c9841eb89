// The routes that export, import, copy and move a subtree, and those of the ACL editor.

#include <fmt/format.h>
#include <memory>
#include <utility>

#include "base/text.hpp"
#include "dump/notation.hpp"
#include "net/clock.hpp"
#include "replica/front/auth/digest.hpp"
#include "server/admin/console/call_queue.hpp"
#include "server/admin/console/console_api.hpp"
#include "server/admin/console/subtree_call.hpp"
#include "server/admin/console/subtree_export.hpp"
#include "server/admin/console/znode_json.hpp"
#include "tree/acl/acl.hpp"

namespace quorate::server {
namespace {

constexpr std::size_t edited_acl_entries_max = 1000;

// Runs subtree calls one at a time, because each may hold a whole subtree in memory.
class SubtreeQueue {
 public:
  explicit SubtreeQueue(ConsoleApi& api) : api_(api) {}

  // A change is audited as `operation`, with `to` as its destination.
  void add(const ApiCall& call, std::string_view operation, const std::string& to,
           std::function<bool(SubtreeCall&)> work) {
    const std::optional<std::string> path = call.path();
    if (!path) {
      return;
    }
    const SubtreeCall::Wanted wanted{.path = *path,
                                     .czxid = call.integer("czxid", -1),
                                     .with_acls = !call.flag("no_acl"),
                                     .is_dry_run = call.flag("dry_run")};
    calls_.add(call, [this, call, operation, to, wanted, run = std::move(work)](MonoTime too_late) {
      SubtreeCall subtree(api_, call, wanted);
      const bool is_done = subtree.open(too_late) && run(subtree);
      if (!wanted.is_dry_run) {
        api_.audit(call.caller(), operation, is_done,
                   to.empty() ? wanted.path : fmt::format("{} to {}", wanted.path, to));
      }
    });
  }

  void add_export(const ApiCall& call) {
    if (const std::optional<std::string> path = call.path()) {
      calls_.add(call, [this, call, root = *path, with_acls = !call.flag("no_acl")](MonoTime too_late) {
        if (net::monotonic_now() < too_late) {
          export_subtree(api_, call, root, with_acls);
        } else {
          call.fail(503, "Unavailable", "The server is busy. Try again.");
        }
      });
    }
  }

 private:
  ConsoleApi& api_;
  CallQueue calls_{"subtrees"};  // Declared last, because its tasks use the other members.
};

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
    } else if (acl.size() == edited_acl_entries_max) {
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
void show_whole_acl(const ApiCall& call, const std::string& path, const tree::Tree& tree) {
  const std::optional<tree::ZnodeView> znode = tree.find(path);
  if (!znode || !call.caller().may(tree, path, znode->acl, tree::permission::admin)) {
    fail_with(call, call.caller().refusal_at(tree, path), path);
    return;
  }
  const tree::AclView entries = tree.acls().entries(znode->acl);
  if (entries.size() > edited_acl_entries_max) {
    call.fail(413, "TooLarge", "This ACL has more than 1,000 entries. Use quorate acl.");
    return;
  }
  JsonWriter json;
  write_stat(json, znode->stat);
  json.key("acl").begin_array();
  for (const tree::AclEntry& entry : entries) {
    json.begin_object();
    json.field("scheme", entry.identity.scheme).field("id", entry.identity.id);
    write_permissions(json, "permissions", entry.permissions);
    json.end();
  }
  call.reply(json);
}

// The server does the hashing, because a browser can hash only on HTTPS or localhost, and does not know the algorithm.
void hash_password(const ApiCall& call, const Config& config) {
  const std::string_view user = call.parameter("user").value_or("");
  const std::string_view password = call.parameter("password").value_or("");
  if (user.empty() || user.find_first_of(":\n") != std::string_view::npos || password.empty()) {
    call.fail(400, "BadArguments", "A digest entry needs a user name without a colon, and a password.");
    return;
  }
  JsonWriter json;
  call.reply(json.field("id", replica::digest_id(fmt::format("{}:{}", user, password), config.digest_algorithm)));
}

void queue_copy(SubtreeQueue& queue, const ApiCall& call, bool is_move) {
  const std::optional<std::string> from = call.path();
  const std::optional<std::string> to = call.path("to");
  if (from && to) {
    queue.add(call, is_move ? "move" : "copy", *to, [destination = *to, is_move](SubtreeCall& subtree) {
      return is_move ? subtree.move(destination) : subtree.copy(destination);
    });
  }
}

void queue_acl(SubtreeQueue& queue, const ApiCall& call) {
  if (const std::optional<zk::Acl> acl = acl_parameter(call)) {
    queue.add(call, "setAcl", "",
              [entries = *acl, aversion = static_cast<std::int32_t>(call.integer("version")),
               is_deep = call.flag("recursive")](SubtreeCall& subtree) {
                return subtree.set_acl(entries, aversion, is_deep);
              });
  }
}

}  // namespace

void add_subtree_routes(ConsoleApi& api) {
  const auto queue = std::make_shared<SubtreeQueue>(api);
  api.add("subtree/export", [queue](const ApiCall& call) { queue->add_export(call); });
  api.add("subtree/import", [queue](const ApiCall& call) {
    queue->add(call, "import", "", [call](SubtreeCall& subtree) {
      return subtree.import_dump(call.parameter("dump").value_or(""), call.flag("overwrite"));
    });
  });
  api.add("subtree/copy", [queue](const ApiCall& call) { queue_copy(*queue, call, /*is_move=*/false); });
  api.add("subtree/move", [queue](const ApiCall& call) { queue_copy(*queue, call, /*is_move=*/true); });
  api.add("znode/acl", [queue](const ApiCall& call) { queue_acl(*queue, call); });
  api.add("acl", [&api](const ApiCall& call) {
    if (const std::optional<std::string> path = call.path()) {
      api.on_loop(call, [call, wanted = *path](LoopView& loop) { show_whole_acl(call, wanted, loop.replica.tree()); });
    }
  });
  api.add("acl/digest", [&api](const ApiCall& call) { hash_password(call, api.router().config()); });
  api.add("acl/preview", [](const ApiCall& call) {
    if (const std::optional<zk::Acl> acl = acl_parameter(call)) {
      JsonWriter json;
      write_permissions(json, "granted", granted_by(*acl, call.caller()));
      call.reply(json);
    }
  });
}

}  // namespace quorate::server
