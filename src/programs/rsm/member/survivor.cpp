#include "programs/rsm/member/survivor.hpp"

#include <algorithm>
#include <string>
#include <system_error>
#include <utility>

#include "programs/rsm/machine/replicated_machine.hpp"
#include "programs/rsm/member/application_claim.hpp"
#include "programs/rsm/member/threaded_host.hpp"
#include "programs/rsm/member/wording.hpp"
#include "replicated_log/host/posix/true_random.hpp"
#include "replicated_log/host/startup/open_data.hpp"
#include "replicated_log/host/startup/restored_directory.hpp"
#include "replicated_log/paxos/restore.hpp"
#include "replicated_log/storage/opening/explain.hpp"
#include "replicated_log/storage/opening/loss_review.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "support/net/clock.hpp"

namespace quorate::rsm {

namespace {

// The state machine keeps its working files in the new directory, because the old disk may be full or read-only.
quorate::Result<Rescued> write_rescued(const Settings& settings, const Maker& maker, storage::DataDirectory& directory,
                                       const std::string& path) {
  ThreadedHost host(maker, path, [] {}, [] { return false; });
  StoredState state(host);
  auto inspection = storage::inspect_log(directory, storage::recover(directory, state.sink(), {}));
  if (const auto added = inspection ? storage::add_salvaged_entries(directory, inspection->recovery)
                                    : std::unexpected(inspection.error());
      !added) {
    return std::unexpected(added.error());
  }
  const raft::Recovered& log = inspection->recovery.log.recovered;
  const raft::LogId last = host::last_of(log);
  if (last.index == Index{}) {
    return failure(ErrorCode::corrupt, directory.paths().data +
                                           " has no usable snapshot or log, so there is nothing to rescue." +
                                           storage::name_first_damage(inspection->recovery));
  }
  const Rescued rescued{.term = raw(last.term),
                        .index = raw(last.index),
                        .committed = raw(std::clamp(log.commit_hint, log.snapshot.index, last.index)),
                        .was_damaged = storage::verdict_on(inspection->findings) == storage::Verdict::stops_start};
  node::StoredLog stored = host::stored_log(directory, paxos::Cluster{}, inspection->recovery);
  const paxos::Backup backup = host::identify_backup(stored.log, stored.header);
  const node::NewCluster cluster{
      .id = paxos::replacement_id(backup, host::true_random()),
      .voter = {.id = settings.start.node, .incarnation = {.high = host::true_random(), .low = host::true_random()}},
      .time = net::wall_now()};
  const auto write = [&](node::Node& node, const formats::SnapshotHeader& header, std::uint64_t /*additions*/) {
    return host::write_restored(content_format, directory.disk(), path, node, header, backup);
  };
  if (const auto written = write_first_state(host, state, std::move(stored), cluster, write); !written) {
    return std::unexpected(written.error());
  }
  if (const auto claimed = write_claim(directory.disk(), path, settings.application); !claimed) {
    return std::unexpected(claimed.error());
  }
  return rescued;
}

quorate::Result<storage::DataDirectory> inspect_survivor(const Settings& settings, storage::Disk& disk) {
  const storage::Paths& paths = settings.start.paths;
  if (const quorate::Result<bool> claimed = read_claim(disk, paths.data, settings.application); !claimed) {
    return std::unexpected(claimed.error());
  }
  quorate::Result<storage::DataDirectory> directory = storage::DataDirectory::inspect(content_format, disk, paths);
  if (!directory && directory.error().code == ErrorCode::corrupt) {
    // The identity file is lost. The identity that can be inferred from the log is enough for a rescue.
    return storage::DataDirectory::open_nameless(content_format, disk, paths, NodeId{});
  }
  return directory;
}

std::unexpected<Error> rescue_error(const quorate::Error& why) {
  return error(why.code == ErrorCode::corrupt ? Code::damaged : Code::unusable, in_library_words(why.message));
}

}  // namespace

// The new group's log index jumps past all that may have been lost, because programs use Command::index as a fencing
// token.
quorate::Result<void> write_first_state(MachineHost& host, StoredState& state, node::StoredLog stored,
                                        const node::NewCluster& cluster, const node::WriteFirstSnapshot& write) {
  node::hand_to_rescuer(stored.log, stored.header);
  stored.is_forming = false;
  ReplicatedMachine machine(host, state, node::rescuer_config(), std::move(stored), Prng(0), INT64_MAX);
  if (machine.is_loading()) {
    machine.apply_alone();
  }
  if (!machine.has_state()) {
    return failure(ErrorCode::refused, machine.failure().value_or("the member is being closed"));
  }
  node::replay_alone(machine.node(), [&machine] { return machine.apply_alone(); });
  formats::SnapshotHeader header = node::first_header(machine.node(), cluster);
  header.point.index = Index{node::skip_numbers(raw(header.point.index), machine.node().core().newest_time(), cluster)};
  machine.saver().block();
  const quorate::Result<void> written = write(machine.node(), header, /*additions=*/0);
  return machine.failure() ? failure(ErrorCode::refused, *machine.failure()) : written;
}

Result<Rescued> rescue_directory(const Settings& settings, const Maker& maker, const std::filesystem::path& to) {
  std::error_code ignored;
  const std::string path = (std::filesystem::absolute(to, ignored) / "").lexically_normal().parent_path();
  if (to.empty()) {
    return error(Code::invalid, "the name of the new directory is empty");
  }
  storage::PosixDisk disk;
  const quorate::Result<void> is_free = host::refuse_to_overwrite(disk, path);
  auto directory = is_free ? inspect_survivor(settings, disk) : std::unexpected(is_free.error());
  if (!directory) {
    return rescue_error(directory.error());
  }
  Result<Rescued> outcome;
  const auto fill = [&](const std::string& unfinished) -> quorate::Result<void> {
    try {
      const quorate::Result<Rescued> rescued = write_rescued(settings, maker, *directory, unfinished);
      outcome = rescued ? Result<Rescued>(*rescued) : rescue_error(rescued.error());
    } catch (...) {
      outcome = error(Code::failed, describe_exception());
    }
    if (!outcome) {
      std::filesystem::remove_all(unfinished, ignored);
      return failure(ErrorCode::refused, {});
    }
    return {};
  };
  const quorate::Result<void> written = host::write_new_directory(disk, path, fill);
  return written || !outcome ? outcome : rescue_error(written.error());
}

}  // namespace quorate::rsm
