#include "server/admin/console/move_remover.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <optional>
#include <ranges>
#include <utility>

#include "server/admin/console/step_writer.hpp"
#include "server/admin/console/znode_json.hpp"
#include "server/admin/http/loop_scans.hpp"

namespace quorate::server {

MoveRemover::MoveRemover(LocalSession& session, ApiCall call, const history::Subtree& source, std::string to,
                         std::size_t frame_bytes_max)
    : session_(session), call_(std::move(call)), from_(source.begin()->first), to_(std::move(to)) {
  constexpr std::size_t batch_znodes_max = 500;
  constexpr std::size_t operation_bytes = 40;
  std::size_t bytes = 0;
  for (const auto& znode : std::views::reverse(source)) {
    bytes += operation_bytes + znode.first.size();
    if (batches_.empty() || batches_.back().size() == batch_znodes_max || bytes > frame_bytes_max) {
      batches_.emplace_back();
      bytes = operation_bytes + znode.first.size();
    }
    batches_.back().push_back(&znode);
  }
}

std::string MoveRemover::incomplete_copy() const {
  return fmt::format(
      " Nothing was deleted from {}, and {} may hold an incomplete copy. Delete that copy, and move again.", from_,
      to_);
}

std::string MoveRemover::complete_copy(bool is_unconfirmed) const {
  const bool is_whole = deleted_ == 0 && !is_unconfirmed;
  return fmt::format(
      " {1} has a complete copy of what was read, and {2}. To finish, stop the clients that write to either, export "
      "{0}, import that file at {1}, and delete {0}. To go back, {3}delete {1}.",
      from_, to_,
      is_whole ? "nothing was deleted from " + from_
               : fmt::format("{}{} znodes were deleted from {}", is_unconfirmed ? "at least " : "", deleted_, from_),
      is_whole ? "" : fmt::format("do the same export and import, then export {}, import it at {}, and ", to_, from_));
}

bool MoveRemover::is_unchanged(Batch& batch, std::string_view state) {
  const auto stats = std::make_shared<std::vector<std::pair<std::string, std::optional<tree::Stat>>>>();
  stats->reserve(batch.size());
  for (const auto* znode : batch) {
    stats->emplace_back(znode->first, std::nullopt);
  }
  if (!session_.on_loop([stats](LoopView& loop) {
        for (auto& [path, stat] : *stats) {
          stat = loop.replica.tree().find(path).transform([](const tree::ZnodeView& view) { return view.stat; });
        }
      })) {
    call_.fail(LoopScans::no_loop.status, LoopScans::no_loop.code,
               fmt::format("{}{}", LoopScans::no_loop.message, state));
    return false;
  }
  Batch left;
  for (std::size_t at = 0; at < batch.size(); ++at) {
    const auto& [path, now] = (*stats)[at];
    const zk::ZnodeImage& read = batch[at]->second;
    if (!now) {
      continue;
    }
    const bool is_recreated = raw(now->czxid) != read.czxid;
    if (is_recreated || raw(now->mzxid) != read.mzxid || now->aversion != read.aversion) {
      call_.fail(409, is_recreated ? "Recreated" : "BadVersion",
                 fmt::format("{} was {} during the move, so it was not deleted.{}", path,
                             is_recreated ? "deleted and created again" : "given another value or ACL", state));
      return false;
    }
    left.push_back(batch[at]);
  }
  batch = std::move(left);
  return true;
}

bool MoveRemover::may_begin() {
  // The second delete fails, so this changes nothing.
  const history::UndoStep trial{.operations = {zk::Op::remove(from_), zk::Op::remove(from_)}};
  if (const auto outcome = write_step(session_, trial); outcome && outcome->first == tree::Status::no_auth) {
    fail_with(call_, tree::Status::no_auth, from_, " It could not be deleted, so nothing was moved.");
    return false;
  }
  return std::ranges::all_of(batches_, [this](Batch batch) { return is_unchanged(batch, " Nothing was moved."); });
}

bool MoveRemover::remove_batch(Batch batch) {
  const std::size_t size = batch.size();
  while (is_unchanged(batch, complete_copy(/*is_unconfirmed=*/false))) {
    history::UndoStep step;
    step.operations.reserve(batch.size());
    for (const auto* znode : batch) {
      step.operations.push_back(zk::Op::remove(znode->first, znode->second.version));
    }
    const auto outcome = batch.empty() ? StepOutcome(tree::Status::ok, "") : write_step(session_, step);
    if (!outcome) {
      call_.fail(503, "ConnectionLoss", "A delete was not confirmed." + complete_copy(/*is_unconfirmed=*/true));
      return false;
    }
    if (outcome->first == tree::Status::ok) {
      deleted_ += batch.size();
      deleted_by_others_ += size - batch.size();
      return true;
    }
    const std::string_view failed = outcome->second;
    if (outcome->first != tree::Status::no_node ||
        std::erase_if(batch, [failed](const auto* znode) { return znode->first == failed; }) == 0) {
      fail_with(call_, outcome->first, failed, complete_copy(/*is_unconfirmed=*/false));
      return false;
    }
  }
  return false;
}

// A change during the copy is found before the first delete, which leaves the source whole.
bool MoveRemover::remove() {
  const std::string state = complete_copy(/*is_unconfirmed=*/false);
  return std::ranges::all_of(batches_, [&](Batch batch) { return is_unchanged(batch, state); }) &&
         std::ranges::all_of(batches_, [this](const Batch& batch) { return remove_batch(batch); });
}

}  // namespace quorate::server
