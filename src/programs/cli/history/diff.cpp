// quorate diff (H-503).

#include <algorithm>
#include <fmt/format.h>
#include <utility>

#include "programs/cli/connect/terminal.hpp"
#include "programs/cli/history/change_text.hpp"
#include "programs/cli/history/commands.hpp"
#include "programs/cli/past/history_reader.hpp"
#include "programs/cli/znodes/tree_source.hpp"

namespace quorate::cli {
namespace {

void print_difference(const znodes::Arguments& arguments, const std::string& path,
                      const std::optional<zk::ZnodeImage>& before, const std::optional<zk::ZnodeImage>& after) {
  if (!history::differs(before, after)) {
    return;
  }
  if (arguments.json) {
    print_line(json_line()
                   .field("type", !before  ? "created"
                                  : !after ? "deleted"
                                           : "changed")
                   .field("path", path)
                   .field("before", image_json(path, before ? &*before : nullptr))
                   .field("after", image_json(path, after ? &*after : nullptr))
                   .finish());
  } else if (before && after) {
    print_line(fmt::format("~ {}: {}", name_for_stdout(path), difference_text(*before, *after)));
  } else {
    print_line(
        fmt::format("{} {}: {}", after ? '+' : '-', name_for_stdout(path), short_value(after ? *after : *before)));
  }
}

// Compares a backup with the cluster. Comparing with the current state needs no history, so that also works against
// ZooKeeper or another cluster.
zk::Result<void> diff_with_backup(zk::Client& client, const znodes::Arguments& arguments) {
  if (arguments.to) {
    return zk::error(zk::Code::bad_arguments, "with --backup, give at most one point to compare the backup with");
  }
  const std::string chroot = arguments.target.chroot();
  const std::string root = chroot.empty() ? arguments.path : chroot + (arguments.path == "/" ? "" : arguments.path);
  const znodes::WalkOptions options{.with_data = true, .with_acl = true};
  zk::Result<history::Subtree> old = znodes::read_backup_subtree(arguments, root);
  zk::Result<history::Subtree> present =
      !old             ? std::unexpected(old.error())
      : arguments.from ? znodes::read_past_subtree(client, arguments.path, options, *arguments.from)
                       : znodes::read_present_subtree(client, arguments.path, arguments.allow_inconsistent);
  if (!present) {
    return std::unexpected(present.error());
  }
  history::NetChanges::Paths pairs;
  for (auto& [path, image] : *old) {
    pairs[path.size() == chroot.size() ? "/" : path.substr(chroot.size())].before = std::move(image);
  }
  for (auto& [path, image] : *present) {
    history::NetChange& pair = pairs[path];
    if (pair.before && pair.before->kind != zk::ZnodeKind::ephemeral && image.kind == zk::ZnodeKind::persistent) {
      // A read reports container and TTL znodes as persistent, so assume that the kind is the same as in the backup.
      image.kind = pair.before->kind;
      image.ttl_ms = pair.before->ttl_ms;
    }
    // Without the admin permission, a read shows password hashes as "x". Do not report that as a difference.
    for (std::size_t at = 0; pair.before && at < std::min(image.acl.size(), pair.before->acl.size()); ++at) {
      std::string& id = image.acl[at].id;
      const std::string& former = pair.before->acl[at].id;
      if (image.acl[at].scheme == "digest" && id.ends_with(":x") && former.starts_with(id.substr(0, id.size() - 1))) {
        id = former;
      }
    }
    pair.after = std::move(image);
  }
  for (const auto& [path, pair] : pairs) {
    print_difference(arguments, path, pair.before, pair.after);
  }
  return {};
}

}  // namespace

zk::Result<void> run_diff(zk::Client& client, const znodes::Arguments& arguments) {
  if (arguments.backup) {
    return diff_with_backup(client, arguments);
  }
  if (!arguments.from) {
    return zk::error(zk::Code::bad_arguments, "give the point to compare from, such as 10m, or a file with --backup");
  }
  past::HistoryReader reader(client);
  const zk::Result<std::int64_t> from = reader.find_point(*arguments.from);
  const zk::Result<std::int64_t> to = from ? reader.find_point(arguments.to.value_or("now")) : from;
  if (!to) {
    return std::unexpected(to.error());
  }
  history::NetChanges changes;
  const zk::ChangeQuery how{.recursive = true, .with_data = true};
  if (zk::Result<void> read = reader.read(arguments.path, how, std::min(*from, *to), std::max(*from, *to), changes);
      !read) {
    return read;
  }
  for (const auto& [path, net] : changes.paths()) {
    if (*from <= *to) {
      print_difference(arguments, path, net.before, net.after);
    } else {
      print_difference(arguments, path, net.after, net.before);
    }
  }
  return {};
}

}  // namespace quorate::cli
