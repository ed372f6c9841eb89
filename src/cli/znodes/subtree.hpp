#pragma once

// Operations on several znodes that the commands and the shell share. None of them is atomic.

#include <cstddef>
#include <cstdint>
#include <quorate/client.hpp>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli::znodes {

// `root` and all paths below it, parents first. Errors: those of walk(), and no_auth for any znode.
[[nodiscard]] zk::Result<std::vector<std::string>> subtree_paths(zk::Client& client, const std::string& root);

// Creates the missing ancestors of `path`, empty and open to everybody.
[[nodiscard]] zk::Result<void> create_parents(zk::Client& client, const std::string& path);

// The error for a create of `path` that failed with no_node. It names the first ancestor that is missing, and `remedy`.
[[nodiscard]] zk::Error missing_parent_error(zk::Client& client, const std::string& path, std::string_view remedy);

// Deletes a subtree with `depth` requests in flight and returns how many znodes it deleted. Nothing is deleted unless
// the root has `version` and may itself be deleted.
[[nodiscard]] zk::Result<std::size_t> remove_subtree(zk::Client& client, const std::string& root, std::int32_t version,
                                                     std::size_t depth);

// Sets the ACL of every znode, children first, and returns the root's new stat. Nothing is changed unless the root's
// ACL has `version`.
[[nodiscard]] zk::Result<zk::Stat> set_subtree_acl(zk::Client& client, const std::string& root, const zk::Acl& acl,
                                                   std::int32_t version);

// As zk::Client::exists(), but a missing znode is the error no_node.
[[nodiscard]] zk::Result<zk::Stat> stat_of(zk::Client& client, const std::string& path,
                                           const zk::Watcher& watcher = {});

}  // namespace quorate::cli::znodes
