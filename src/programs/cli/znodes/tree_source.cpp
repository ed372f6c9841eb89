#include "programs/cli/znodes/tree_source.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "programs/cli/past/history_reader.hpp"
#include "programs/cli/znodes/operation_runner.hpp"
#include "programs/server/startup/backup_file.hpp"
#include "zookeeper/history/tree_images.hpp"
#include "zookeeper/subtree_blocking/calls.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::cli::znodes {

namespace {

std::size_t levels_of(std::string_view path) {
  return path == "/" ? 0 : static_cast<std::size_t>(std::ranges::count(path, '/'));
}

zk::Result<void> walk_images(history::Subtree& subtree, const std::string& root, const WalkOptions& options,
                             const Visitor& visit) {
  struct Family {
    std::int32_t children = 0;
    std::string_view last;
  };
  std::map<std::string_view, Family> families;
  for (const auto& [path, image] : subtree) {
    if (path != root) {
      Family& family = families[tree::parent_of(path)];
      family = {.children = family.children + 1, .last = path};
    }
  }
  for (auto& [path, image] : subtree) {
    const std::size_t depth = levels_of(path) - levels_of(root);
    const bool is_skipped =
        !options.skip.empty() && history::is_within(path, options.skip) && !history::is_within(root, options.skip);
    if (depth > options.max_depth || is_skipped) {
      continue;
    }
    const auto family = families.find(path);
    Visited node = subtree::visited_of(path, std::move(image), family == families.end() ? 0 : family->second.children);
    node.depth = depth;
    node.is_last = path == root || families.at(tree::parent_of(path)).last == path;
    if (!options.with_acl) {
      node.acl.clear();
    }
    if (zk::Result<void> visited = visit(node); !visited) {
      return visited;
    }
  }
  return {};
}

}  // namespace

zk::Result<void> TreeSource::walk(const std::string& root, const WalkOptions& options, const Visitor& visit) const {
  if (live() != nullptr) {
    return znodes::walk(*client_, root, options, visit);
  }
  zk::Result<history::Subtree> subtree = arguments_.backup ? read_backup_subtree(arguments_, root)
                                                           : read_past_subtree(*client_, root, options, *arguments_.at);
  if (!subtree) {
    return std::unexpected(subtree.error());
  }
  if (!subtree->contains(root)) {
    return zk::error(zk::Code::no_node,
                     root + (arguments_.backup ? ": the backup has no such znode" : ": there was no such znode then"));
  }
  return walk_images(*subtree, root, options, visit);
}

zk::Result<history::Subtree> read_present_subtree(zk::Client& client, const std::string& root,
                                                  bool allows_inconsistent) {
  OperationRunner runner(client, "");
  subtree::Snapshot snapshot(runner.context(), root, {.allows_inconsistent = allows_inconsistent});
  return runner.with_advice(subtree_blocking::read_images(runner.runner(), snapshot));
}

zk::Result<history::Subtree> read_past_subtree(zk::Client& client, const std::string& root, const WalkOptions& options,
                                               const std::string& point) {
  past::HistoryReader reader(client);
  const zk::Result<std::int64_t> then = reader.find_point(point);
  OperationRunner runner(client, "");
  zk::Result<history::Subtree> subtree =
      then ? subtree_blocking::read_live(runner.runner(), root, options, SIZE_MAX) : std::unexpected(then.error());
  if (const zk::Result<void> rewound = subtree ? reader.rewind(*subtree, root, options, *then) : outcome_of(subtree);
      !rewound) {
    return std::unexpected(rewound.error());
  }
  return subtree;
}

zk::Result<history::Subtree> read_backup_subtree(const Arguments& arguments, const std::string& root) {
  if (!arguments.target.chroot().empty()) {
    return zk::error(zk::Code::bad_arguments,
                     "a backup has no chroot; leave it out of the server's address, and give the whole path");
  }
  const Result<recovery::SavedState> backup = server::read_backup(arguments.backup.value_or(""));
  if (!backup) {
    return zk::error(zk::Code::system_error, backup.error().message);
  }
  return history::subtree_of(backup->restored.tree, root);
}

}  // namespace quorate::cli::znodes
