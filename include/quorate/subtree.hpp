#pragma once

// Calls that take several requests: creating a znode with its parents, deleting a subtree, and reading the past.
//
//   auto created = quorate::zk::create_with_parents(client, "/app/config/limits", "workers=8");
//   auto then = quorate::zk::get_at(client, "/app/config/limits", {.zxid = created->stat.czxid});
//   auto deleted = quorate::zk::remove_recursively(client, "/app");
//
// They block, and may be called from any thread and from callbacks. Options::call_timeout applies to each request.
// Besides the errors named, they can fail like any call of Client.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <quorate/changes.hpp>
#include <quorate/client.hpp>
#include <string>
#include <string_view>

namespace quorate::zk {

// Client::create(), after creating the missing ancestors as empty persistent znodes. They get Options::default_acl, or
// else the ACL of their parent. `how` applies only to the znode itself, and so does Error::outcome: ancestors stay if
// it cannot be created. Errors: node_exists, no_node (the chroot), no_children_for_ephemerals, invalid_acl,
// quota_exceeded.
Result<Created> create_with_parents(Client& client, std::string_view path, std::string_view data = {},
                                    const CreateOptions& how = {});

// Deletes `path` and all znodes below it, children first, and returns the number of deletes that were confirmed.
// Nothing is deleted unless `path` has `version` and may itself be deleted, and the whole subtree may be listed. It is
// not atomic: an error has Outcome::unknown if a part may be gone, and the call can then be repeated. Errors: no_node,
// bad_version, not_empty (others keep creating children), bad_arguments (also for "/").
Result<std::size_t> remove_recursively(Client& client, std::string_view path, std::int32_t version = any_version);

// A moment in the history: just after the transaction `zxid`, or else after the last one at or before `time_ms`.
struct Moment {
  std::optional<std::int64_t> zxid{};
  // Since 1970 by the cluster's time, like Stat::mtime. The default, and any time in the future, mean the present.
  std::int64_t time_ms = end_of_history;
};

struct PastOptions {
  std::size_t max_depth = SIZE_MAX;  // The number of levels below the path to return.
  bool with_data = true;             // False leaves out the values and the ACLs.
  // The present subtree and the changes since the moment are held in memory, and each may take this much.
  std::size_t max_bytes = 256U << 20;
};

// A subtree as it was at one zxid. ZnodeImage::granted is not set.
struct PastSubtree {
  std::int64_t zxid = 0;
  std::map<std::string, ZnodeImage> znodes{};  // By their full paths.
};

// Reads `path` and the znodes below it as they were at one moment, also while others write. With the default Moment it
// is a consistent snapshot of the present. The past needs Quorate's history (docs/history.md), and takes longer the
// more has changed since. Without a history, the present is read until two passes agree. If the client's server lacks
// some changes, it opens sessions with the other Options::servers. Errors: no_node (there was none then), history_gap
// (the history does not reach back that far), no_auth (an ACL or history.exclude hides a znode or a change),
// limit_reached (max_bytes), bad_arguments (the zxid is in the future), unimplemented (the past on ZooKeeper, or with
// the history off), bad_version (no two passes agreed).
[[nodiscard]] Result<PastSubtree> read_subtree_at(Client& client, std::string_view path, const Moment& moment = {},
                                                  const PastOptions& options = {});
// The same for one znode.
[[nodiscard]] Result<ZnodeImage> get_at(Client& client, std::string_view path, const Moment& moment);

}  // namespace quorate::zk
