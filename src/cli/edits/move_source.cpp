#include "cli/edits/move_source.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <iterator>
#include <optional>
#include <ranges>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "cli/connect/progress.hpp"
#include "cli/znodes/pipeline.hpp"
#include "tree/common/path.hpp"

namespace quorate::cli::edits {
namespace {

zk::Result<void> compare_stats(const MoveSource::Znode& read, const zk::Stat& now) {
  const auto changed = [&read](zk::Code code, std::string_view what) {
    return zk::error(code, fmt::format("{} {} during the move", read.path, what));
  };
  if (now.czxid != read.stat.czxid) {
    return changed(zk::Code::bad_version, "was deleted and created again");
  }
  if (now.mzxid != read.stat.mzxid || now.aversion != read.stat.aversion) {
    return changed(zk::Code::bad_version, now.mzxid != read.stat.mzxid ? "got other data" : "got another ACL");
  }
  return now.num_children > read.stat.num_children ? changed(zk::Code::not_empty, "got a child") : zk::Result<void>();
}

}  // namespace

MoveSource::MoveSource(zk::Client& client, std::vector<Znode> znodes, std::size_t request_bytes_max,
                       std::size_t chroot_bytes)
    : client_(client), znodes_(std::move(znodes)), request_bytes_max_(request_bytes_max), chroot_bytes_(chroot_bytes) {
  std::ranges::reverse(znodes_);
}

// The parent's ACL decides, so one child of each parent is tried, in a transaction whose last operation fails.
zk::Result<void> MoveSource::check_permissions() {
  std::unordered_set<std::string_view> settled;
  std::vector<const Znode*> tried;
  for (const Znode& znode : std::views::reverse(znodes_)) {
    if (settled.insert(tree::parent_of(znode.path)).second) {
      tried.push_back(&znode);
    }
    if (znode.is_open && znode.stat.num_children > 0) {
      settled.insert(znode.path);
    }
  }
  using Trial = std::vector<zk::OpResult>;
  progress_step("checking permissions");
  return znodes::pipeline<Trial>(
      tried.size(), znodes::pipeline_depth,
      [&](std::size_t at, auto done) {
        return client_.multi_async({zk::Op::remove(tried[at]->path), zk::Op::check(tried[at]->path)}, std::move(done));
      },
      [&](std::size_t at, const zk::Result<Trial>& trial) -> zk::Result<void> {
        if (!trial && trial.error().code == zk::Code::no_auth && trial.error().failed_operation == 0U) {
          return zk::error(zk::Code::no_auth, fmt::format("{} may not be deleted, because of the ACL of {}",
                                                          tried[at]->path, tree::parent_of(tried[at]->path)));
        }
        return trial || trial.error().failed_operation ? zk::Result<void>() : znodes::outcome_of(trial);
      });
}

zk::Result<std::vector<zk::Op>> MoveSource::compare(std::span<const Znode> batch, std::vector<std::string>& gone) {
  std::vector<zk::Op> removals;
  const auto take = [&](std::size_t at, const zk::Result<std::optional<zk::Stat>>& now) -> zk::Result<void> {
    progress_add();
    if (!now) {
      return znodes::outcome_of(now);
    }
    const std::optional<zk::Stat>& stat = *now;
    if (!stat) {
      gone.push_back(batch[at].path);
      return {};
    }
    removals.push_back(zk::Op::remove(batch[at].path, batch[at].stat.version));
    return compare_stats(batch[at], *stat);
  };
  const auto ask = [&](std::size_t at, auto done) { return client_.exists_async(batch[at].path, std::move(done)); };
  zk::Result<void> compared = client_.sync();
  compared =
      compared ? znodes::pipeline<std::optional<zk::Stat>>(batch.size(), znodes::pipeline_depth, ask, take) : compared;
  return compared ? zk::Result<std::vector<zk::Op>>(std::move(removals)) : std::unexpected(compared.error());
}

zk::Result<void> MoveSource::check_unchanged() {
  progress_step("checking", "znodes", znodes_.size());
  std::vector<std::string> gone;
  return znodes::outcome_of(compare(znodes_, gone));
}

zk::Result<void> MoveSource::remove_batch(std::span<const Znode> batch) {
  zk::Result<std::vector<zk::Op>> removals = compare(batch, deleted_by_others_);
  while (removals && !removals->empty()) {
    const zk::Result<std::vector<zk::OpResult>> removed = client_.multi(*removals);
    if (removed) {
      deleted_ += removals->size();
      break;
    }
    const std::size_t failed = removed.error().failed_operation.value_or(removals->size());
    if (removed.error().code != zk::Code::no_node || failed >= removals->size()) {
      return znodes::outcome_of(removed);
    }
    // The time since the comparison stays short, because the rest is compared again.
    deleted_by_others_.push_back((*removals)[failed].path);
    removals->erase(removals->begin() + static_cast<std::ptrdiff_t>(failed));
    std::vector<Znode> rest;
    std::ranges::copy_if(batch, std::back_inserter(rest), [&removals](const Znode& znode) {
      return std::ranges::find(*removals, znode.path, &zk::Op::path) != removals->end();
    });
    removals = compare(rest, deleted_by_others_);
  }
  return znodes::outcome_of(removals);
}

zk::Result<void> MoveSource::remove() {
  constexpr std::size_t operation_bytes = 40;
  progress_step("deleting", "znodes", znodes_.size());
  for (std::span<const Znode> rest = znodes_; !rest.empty();) {
    std::size_t count = 0;
    for (std::size_t bytes = 0; count < std::min(rest.size(), znodes::pipeline_depth); ++count) {
      bytes += operation_bytes + chroot_bytes_ + rest[count].path.size();
      if (count > 0 && bytes > request_bytes_max_) {
        break;
      }
    }
    if (zk::Result<void> removed = remove_batch(rest.first(count)); !removed) {
      return removed;
    }
    rest = rest.subspan(count);
  }
  return {};
}

}  // namespace quorate::cli::edits
