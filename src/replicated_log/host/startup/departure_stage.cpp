#include "replicated_log/host/startup/departure_stage.hpp"

#include <cstdlib>
#include <fmt/format.h>
#include <utility>

#include "replicated_log/host/startup/directory_report.hpp"
#include "replicated_log/host/startup/restored_directory.hpp"
#include "replicated_log/storage/opening/loss_review.hpp"
#include "support/base/checksum.hpp"

namespace quorate::host {

Result<bool> DepartureStage::is_due() {
  const Result<std::optional<Departure>> departure = read_departure(disk_, options_.paths.data);
  if (!departure) {
    return std::unexpected(departure.error());
  }
  departure_ = *departure;
  const Result<bool> is_staged = successor_.is_complete();
  const Result<bool> is_restored = is_staged ? restore_.is_complete() : is_staged;
  if (!is_restored) {
    return std::unexpected(is_restored.error());
  }
  is_restored_ = *is_restored;
  is_staged_ = *is_staged || is_restored_;
  if (is_staged_ || !departure_ || options_.cluster.is_alone()) {
    return is_staged_;
  }
  const auto directory = storage::DataDirectory::peek(*options_.format, disk_, options_.paths, NodeId{});
  if (!directory && directory.error().code != ErrorCode::corrupt) {
    return std::unexpected(directory.error());
  }
  // A missing or damaged identity is left to storage::decide().
  return directory && *directory && (*directory)->identity().incarnation_high == departure_->incarnation &&
         (*directory)->identity().node == options_.node;
}

Result<void> DepartureStage::leave(StartEnvironment& environment) {
  return is_staged_ ? install() : review(environment);
}

// Reads the directory again before its data is given up. Since the previous start, a volume may have been mounted, or a
// read error may have gone away.
Result<void> DepartureStage::review(StartEnvironment& environment) {
  auto directory = storage::DataDirectory::inspect(*options_.format, disk_, options_.paths);
  if (!directory) {
    return std::unexpected(directory.error());
  }
  if (directory->identity().incarnation_high != departure_->incarnation) {
    return {};  // is_due() took no lock, and the directory has changed since.
  }
  Result<storage::Recovery> recovery = storage::recover(*directory, {}, {});
  const Result<bool> has_more = recovery ? storage::would_find_more(*directory, std::move(*recovery), departure_->last)
                                         : std::unexpected(recovery.error());
  if (!has_more) {
    return std::unexpected(has_more.error());
  }
  if (*has_more) {
    return withdraw();
  }
  if (departure_->follows == NodeId{}) {
    return {};
  }
  options_.logger.warning(describe());
  return directory->begin_anew(environment.fresh_identity(), /*drops_mark=*/false, storage::Aside::everything);
}

Result<void> DepartureStage::withdraw() {
  options_.logger.warning("the data has changed since the loss was accepted, so this server asks the others again");
  departure_.reset();
  return remove_departure(disk_, options_.paths.data);
}

bool DepartureStage::must_found(const OpenedData& opened) const {
  return departure_ && departure_->follows == NodeId{} &&
         departure_->incarnation == opened.directory->identity().incarnation_high;
}

Result<void> DepartureStage::found(OpenedData opened, StartEnvironment& environment) {
  return last_of(opened.stored.log) == departure_->last
             ? stage(std::move(opened.stored), opened.directory->is_copy(), environment)
             : withdraw();
}

Result<void> DepartureStage::found_from_copy(const storage::DataDirectory& directory, node::StoredLog stored,
                                             StartEnvironment& environment) {
  const storage::Identity& copy = directory.identity();
  departure_ = Departure{.cluster = {.high = copy.cluster_high, .low = copy.cluster_low}, .last = last_of(stored.log)};
  is_staged_ = true;
  is_restored_ = false;
  const Result<void> recorded = write_departure(disk_, options_.paths.data, *departure_);
  return recorded ? stage(std::move(stored), directory.is_copy(), environment) : recorded;
}

Result<void> DepartureStage::stage(node::StoredLog stored, bool is_file_copy, StartEnvironment& environment) {
  const raft::LogId last = departure_->last;
  const DataEnd origin = end_of(departure_->cluster.high, stored.log, stored.header.zxid_base);
  if (Result<void> begun = successor_.begin(); !begun) {
    return begun;
  }
  // Members whose logs end with the same entry get the same fingerprint. They count as copies of one backup, and the
  // election among restored servers chooses one of them.
  const paxos::Backup backup{
      .fingerprint = checksum(fmt::format("{} {}", raw(last.term), raw(last.index)), departure_->cluster.high),
      .source = departure_->cluster};
  const storage::Identity fresh = environment.fresh_identity();
  const node::NewCluster cluster{
      .id = paxos::successor_id(backup, fresh.incarnation_high),
      .voter = {.id = fresh.node, .incarnation = {.high = fresh.incarnation_high, .low = fresh.incarnation_low}},
      .time = environment.wall_time(),
      // Directories that were only renumbered have every write, whereas copied files may be of any age.
      .may_lack_writes = departure_->time != WallTime{} || is_file_copy};
  const auto write = [&](node::Node& node, formats::SnapshotHeader header, std::uint64_t additions) {
    const paxos::Backup amended = with_additions(backup, additions);
    header.cluster_low = paxos::successor_id(amended, fresh.incarnation_high).low;
    return successor_.write(node, header, amended, origin);
  };
  const Result<void> written = environment.rescue(std::move(stored), cluster, write);
  if (written) {
    return {};
  }
  // The departure is cancelled. The next start decides again, and by then the other members may have more entries.
  const Result<void> cleared = successor_.discard();
  const Result<void> withdrawn = cleared ? remove_departure(disk_, options_.paths.data) : cleared;
  return failure(written.error().code,
                 fmt::format("cannot go on after the accepted loss, and the data is unchanged: {}{}",
                             written.error().message, withdrawn ? "" : "; " + withdrawn.error().message));
}

Result<void> DepartureStage::install() {
  storage::DataDirectory directory(*options_.format, disk_, options_.paths);
  if (Result<void> claimed = directory.claim(); !claimed) {
    return claimed;
  }
  if (is_restored_) {
    options_.logger.warning("finishing the restore or rescue that was interrupted");
    departure_.reset();
    return restore_.install(directory, StagedState::Replaces::anything);
  }
  if (departure_) {
    options_.logger.warning(describe());
  }
  return successor_.install(directory, StagedState::Replaces::its_source);
}

std::string DepartureStage::describe() const {
  const std::string aside = storage::set_aside_paths(options_.paths).data;
  if (departure_->time == WallTime{}) {
    return fmt::format(
        "the directories are under other server numbers, so the cluster starts anew from entry {} of this one, and all "
        "sessions end. Their ephemeral znodes stay for their timeouts. The old data is kept in {}",
        raw(departure_->last.index), aside);
  }
  if (departure_->follows == NodeId{}) {
    return fmt::format(
        "the loss was accepted: a new cluster goes on from entry {} of this server, and later writes are lost. The old "
        "data is kept in {}",
        raw(departure_->last.index), aside);
  }
  return fmt::format(
      "a loss was accepted: a new cluster goes on from the data of server {}, and this server resyncs. Its old data, "
      "up "
      "to entry {}, is kept in {}",
      raw(departure_->follows), raw(departure_->last.index), aside);
}

void DepartureStage::report(OpenedData& opened, WallTime now) const {
  constexpr std::int64_t recent_ms = 24LL * 60 * 60 * 1000;
  if (departure_ && paxos::is_successor(opened.cluster.id, departure_->cluster) &&
      std::abs(raw(now) - raw(departure_->time)) < recent_ms) {
    opened.findings.repairs.accepted_loss = describe();
    opened.findings.repairs.accepted_loss_ends = WallTime{raw(departure_->time) + recent_ms};
  }
}

}  // namespace quorate::host
