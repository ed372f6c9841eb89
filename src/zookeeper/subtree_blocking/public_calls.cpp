// The functions of <quorate/subtree.hpp>.

#include <algorithm>
#include <quorate/subtree.hpp>
#include <utility>

#include "support/base/text.hpp"
#include "zookeeper/client/inherited_acl.hpp"
#include "zookeeper/subtree_blocking/calls.hpp"
#include "zookeeper/tree/common/path.hpp"

namespace quorate::zk {
namespace {

// A host that prints nothing. Walks and deletes produce no warnings, and the library shows no progress.
class SilentHost final : public subtree::Host {
  void warn(const std::string& /*message*/) override {}
};

Result<void> check_start(const subtree_blocking::Runner& runner, std::string_view path) {
  if (!runner.is_usable()) {
    return runner.runtime().check_can_block();
  }
  if (!tree::is_valid_path(path)) {
    return error(Code::bad_arguments, std::string(path) + ": this is not a valid path");
  }
  return {};
}

Error history_gap_of(const ChangePage& page, const std::string& unasked) {
  return {.code = Code::history_gap,
          .message = (unasked.empty() ? "no server has the history up to " : "the history has a gap up to ") +
                     hex_id(page.next.zxid - 1) + unasked};
}

std::size_t depth_of(std::string_view path) {
  return path == "/" ? 0 : static_cast<std::size_t>(std::ranges::count(path, '/'));
}

// Builds the public result. It clears the fields that depend on whether an image came from the live tree or the
// history.
PastSubtree as_past_subtree(history::Subtree& images, std::string_view root, std::int64_t zxid,
                            const PastOptions& options) {
  PastSubtree past{.zxid = zxid};
  for (auto& [path, image] : images) {
    if (depth_of(path) - depth_of(root) <= options.max_depth) {
      image.granted = 0;
      if (!options.with_data) {
        image.has_data = image.is_null = false;
        image.acl.clear();
      }
      past.znodes.emplace(path, std::move(image));
    }
  }
  return past;
}

Result<PastSubtree> read_without_history(subtree_blocking::Runner& runner, const std::string& root,
                                         const PastOptions& options) {
  subtree::Snapshot snapshot(
      runner.context(), root,
      {.with_acl = options.with_data, .max_depth = options.max_depth, .bytes_max = options.max_bytes});
  Result<history::Subtree> images = subtree_blocking::read_images(runner, snapshot);
  if (!images || images->empty()) {
    return images ? error(Code::no_node, root + ": there is no such znode") : std::unexpected(images.error());
  }
  return as_past_subtree(*images, root, snapshot.zxid(), options);
}

}  // namespace

Result<Created> create_with_parents(Client& client, std::string_view path, std::string_view data,
                                    const CreateOptions& how) {
  // Retry, because an ancestor such as an empty container may be deleted between the steps. Limit the attempts, because
  // a missing chroot always gives no_node.
  constexpr int attempts_max = 4;
  const auto create_parent = [&client](const std::string& parent) {
    SilentHost host;
    subtree_blocking::Runner runner(client, host);
    return runner.run<Created>([&](Callback<Created> done) {
      runner.context().scope().create(parent, "", {.acl = ::quorate::client::parent_acl()}, std::move(done));
    });
  };
  Result<Created> created = client.create(path, data, how);
  for (int attempt = 0; attempt < attempts_max && subtree::code_of(created) == Code::no_node; ++attempt) {
    if (const Result<void> parents = subtree_blocking::create_parents(client, std::string(path), create_parent)) {
      created = client.create(path, data, how);
    } else {
      created = error(parents.error().code, parents.error().message);
    }
  }
  return created;
}

Result<std::size_t> remove_recursively(Client& client, std::string_view path, std::int32_t version) {
  SilentHost host;
  subtree_blocking::Runner runner(client, host);
  if (const Result<void> checked = check_start(runner, path); !checked) {
    return std::unexpected(checked.error());
  }
  std::size_t deleted = 0;
  Result<std::size_t> removed =
      subtree_blocking::remove_subtree(runner, {.root = std::string(path), .version = version}, &deleted);
  if (!removed && deleted > 0) {
    removed.error().outcome = Outcome::unknown;
  }
  return removed;
}

Result<PastSubtree> read_subtree_at(Client& client, std::string_view path, const Moment& moment,
                                    const PastOptions& options) {
  SilentHost host;
  subtree_blocking::Runner runner(client, host);
  if (const Result<void> checked = check_start(runner, path); !checked) {
    return std::unexpected(checked.error());
  }
  if (moment.zxid.value_or(0) < 0 || moment.time_ms < 0 || (moment.zxid && moment.time_ms != end_of_history)) {
    return error(Code::bad_arguments, "a moment has either a zxid or a time, which is not negative");
  }
  subtree_blocking::HistoryPages pages(client, history_gap_of);
  const Result<std::int64_t> then = pages.zxid_of(moment);
  const std::string root(path);
  if (subtree::code_of(then) == Code::unimplemented && !moment.zxid && moment.time_ms == end_of_history) {
    return read_without_history(runner, root, options);
  }
  if (!then) {
    return std::unexpected(then.error());
  }
  const subtree::WalkOptions how{
      .with_data = options.with_data, .with_acl = options.with_data, .max_depth = options.max_depth};
  Result<history::Subtree> images = subtree_blocking::read_live(runner, root, how, options.max_bytes);
  const Result<void> rewound = images ? subtree_blocking::rewind(*images, root, how, *then, pages, options.max_bytes)
                                      : subtree::outcome_of(images);
  if (!rewound) {
    return std::unexpected(rewound.error());
  }
  if (!images->contains(root)) {
    return error(Code::no_node, root + ": there was no such znode then");
  }
  return as_past_subtree(*images, root, *then, options);
}

Result<ZnodeImage> get_at(Client& client, std::string_view path, const Moment& moment) {
  Result<PastSubtree> past = read_subtree_at(client, path, moment, {.max_depth = 0});
  if (!past) {
    return std::unexpected(std::move(past.error()));
  }
  return std::move(past->znodes.begin()->second);
}

}  // namespace quorate::zk
