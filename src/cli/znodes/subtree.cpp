#include "cli/znodes/subtree.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "cli/connect/progress.hpp"
#include "cli/znodes/pipeline.hpp"
#include "cli/znodes/walk.hpp"
#include "tree/common/path.hpp"

namespace quorate::cli::znodes {

namespace {

// Other clients may keep adding children, so deleting a subtree is tried only this often.
constexpr int removal_passes_max = 5;

// Children come before their parents.
zk::Result<std::vector<std::string>> descendants_of(zk::Client& client, const std::string& root) {
  zk::Result<std::vector<std::string>> paths = subtree_paths(client, root);
  if (paths) {
    std::ranges::reverse(*paths);
    paths->pop_back();
  }
  return paths;
}

zk::Result<void> remove_descendants(zk::Client& client, const std::string& root, std::size_t depth,
                                    std::size_t& removed) {
  const zk::Result<std::vector<std::string>> paths = descendants_of(client, root);
  if (!paths) {
    return outcome_of(paths);
  }
  progress_step("deleting", "znodes", paths->size());
  return pipeline<void>(
      paths->size(), depth,
      [&](std::size_t at, auto done) { return client.remove_async((*paths)[at], zk::any_version, std::move(done)); },
      [&](std::size_t, const zk::Result<void>& result) {
        progress_add();
        removed += result ? 1U : 0U;
        const zk::Code code = result ? zk::Code::ok : result.error().code;
        const bool is_left_to_next_pass = code == zk::Code::not_empty || code == zk::Code::connection_loss;
        return code == zk::Code::no_node || is_left_to_next_pass ? zk::Result<void>() : result;
      });
}

}  // namespace

zk::Result<std::vector<std::string>> subtree_paths(zk::Client& client, const std::string& root) {
  std::vector<std::string> paths;
  const zk::Result<void> walked = walk(client, root, {}, [&](const Visited& node) -> zk::Result<void> {
    // Whether an unreadable znode has children is not secret, and without any it hides no paths.
    if (node.denied) {
      const auto stat = client.exists(node.path);
      if (!stat || (*stat && (*stat)->num_children > 0)) {
        return std::unexpected(*node.denied);
      }
    }
    paths.push_back(node.path);
    return {};
  });
  if (!walked) {
    return std::unexpected(walked.error());
  }
  return paths;
}

zk::Result<void> create_parents(zk::Client& client, const std::string& path) {
  for (std::size_t end = path.find('/', 1); end != std::string::npos; end = path.find('/', end + 1)) {
    const std::string parent = path.substr(0, end);
    const zk::Result<zk::Created> created = client.create(parent);
    if (created || created.error().code == zk::Code::node_exists) {
      continue;
    }
    // Servers check the permission to create before they look whether the znode exists.
    if (created.error().code != zk::Code::no_auth || !stat_of(client, parent)) {
      return outcome_of(created);
    }
  }
  return {};
}

zk::Error missing_parent_error(zk::Client& client, const std::string& path, std::string_view remedy) {
  std::string missing(tree::parent_of(path));
  const auto is_missing = [&client](std::string_view ancestor) {
    const zk::Result<std::optional<zk::Stat>> stat = client.exists(ancestor);
    return stat && !*stat;
  };
  while (missing != "/" && is_missing(tree::parent_of(missing))) {
    missing.resize(tree::parent_of(missing).size());
  }
  return {.code = zk::Code::no_node,
          .message = missing == "/" ? fmt::format("{}: the chroot does not exist", path)
                                    : fmt::format("{}: the parent {} does not exist; {}", path, missing, remedy)};
}

zk::Result<std::size_t> remove_subtree(zk::Client& client, const std::string& root, std::int32_t version,
                                       std::size_t depth) {
  if (root == "/") {
    return zk::error(zk::Code::bad_arguments, "the root cannot be deleted");
  }
  std::size_t removed = 0;
  // Servers report not_empty only after they have checked the path, the permission and the version.
  zk::Result<void> result = client.remove(root, version);
  if (!result && result.error().code != zk::Code::not_empty) {
    return std::unexpected(result.error());
  }
  for (int pass = 0; pass < removal_passes_max && !result && result.error().code == zk::Code::not_empty; ++pass) {
    result = remove_descendants(client, root, depth, removed);
    if (result) {
      result = client.remove(root, version);
    }
  }
  if (!result && result.error().code != zk::Code::no_node) {
    return std::unexpected(result.error());
  }
  return removed + (result ? 1U : 0U);
}

zk::Result<zk::Stat> set_subtree_acl(zk::Client& client, const std::string& root, const zk::Acl& acl,
                                     std::int32_t version) {
  zk::Result<zk::Stat> before = stat_of(client, root);
  if (!before) {
    return before;
  }
  if (version != zk::any_version && before->aversion != version) {
    return zk::error(zk::Code::bad_version, root + ": the ACL has another version");
  }
  const zk::Result<std::vector<std::string>> paths = descendants_of(client, root);
  if (!paths) {
    return std::unexpected(paths.error());
  }
  progress_step("changing ACLs", "znodes", paths->size());
  const zk::Result<void> below = pipeline<zk::Stat>(
      paths->size(), pipeline_depth,
      [&](std::size_t at, auto done) {
        return client.set_acl_async((*paths)[at], acl, zk::any_version, std::move(done));
      },
      [](std::size_t, const zk::Result<zk::Stat>& result) {
        progress_add();
        return !result && result.error().code == zk::Code::no_node ? zk::Result<void>() : outcome_of(result);
      });
  if (!below) {
    return std::unexpected(below.error());
  }
  return client.set_acl(root, acl, version);
}

zk::Result<zk::Stat> stat_of(zk::Client& client, const std::string& path, const zk::Watcher& watcher) {
  const zk::Result<std::optional<zk::Stat>> stat = client.exists(path, watcher);
  if (!stat) {
    return std::unexpected(stat.error());
  }
  if (!*stat) {
    return zk::error(zk::Code::no_node, path + ": there is no such znode");
  }
  return **stat;
}

}  // namespace quorate::cli::znodes
