#include "storage/damage/verify.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "storage/directory/file_names.hpp"
#include "storage/directory/founding_file.hpp"
#include "storage/recovery/log_cut.hpp"
#include "storage/recovery/loss_review.hpp"

namespace quorate::storage {
namespace {

// A start opens them too, so it ends where it may not.
Result<void> open_ready_files(const DataDirectory& directory, Disk& disk) {
  const auto names = directory.names_in(directory.log_directory());
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    if (!is_kept_ready(name)) {
      continue;
    }
    if (auto file = disk.open(directory.log_directory() + "/" + name, Disk::Open::existing); !file) {
      return std::unexpected(file.error());
    }
  }
  return {};
}

std::string counted(std::uint64_t count, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

std::string describe_snapshots(const Recovery& recovery, bool is_verbose) {
  if (recovery.snapshot) {
    return fmt::format("snapshots: {}, the newest valid one is {} (entry {}, {} bytes)\n", recovery.snapshots,
                       recovery.snapshot->path, raw(recovery.snapshot->index), recovery.snapshot->bytes);
  }
  if (recovery.snapshots > 0) {
    return fmt::format("snapshots: {}, none of them valid\n", recovery.snapshots);
  }
  return is_verbose ? "snapshots: 0\n" : "";
}

std::string describe_log(const Recovery& recovery, bool is_verbose) {
  const raft::Recovered& recovered = recovery.log.recovered;
  std::string text;
  const auto add = [&](std::uint64_t count, std::string_view one, std::string_view many) {
    if (count > 0 || is_verbose) {
      text += (text.empty() ? "log: " : ", ") + counted(count, one, many);
    }
  };
  add(recovery.log.segments, "segment", "segments");
  add(recovery.log.records, "record", "records");
  add(recovery.log.bytes, "byte", "bytes");
  if (!recovered.entries.empty()) {
    text +=
        fmt::format("; entries {} to {}", raw(recovered.entries.front().index), raw(recovered.entries.back().index));
    add(raw(recovered.commit_hint) - raw(recovered.snapshot.index), "known to be committed", "known to be committed");
  }
  return text.empty() ? text : text + "\n";
}

std::string describe_files(const DataDirectory& directory, const Recovery& recovery, bool is_verbose) {
  const Identity& identity = directory.identity();
  return fmt::format("data directory {}: server {}, cluster {:016x}{:016x}, start counter {}\n", directory.paths().data,
                     raw(identity.node), identity.cluster_high, identity.cluster_low, identity.starts) +
         describe_snapshots(recovery, is_verbose) + describe_log(recovery, is_verbose);
}

// The data that a server would load from an intact directory.
std::string describe_contents(const Recovery& recovery) {
  const std::size_t count = recovery.log.recovered.entries.size();
  const std::string entries = count == 0 ? "no log entries" : counted(count, "log entry", "log entries");
  return recovery.snapshot ? fmt::format("{} after the snapshot at entry {}", entries, raw(recovery.snapshot->index))
                           : entries + ", no snapshot yet";
}

// What a start would cost now.
std::string describe_loss(const Recovery& recovery) {
  const Index good = recovery.log.position.last_index;
  if (recovery.log.last_seen > good) {
    return fmt::format("entries up to {} are intact; later entries up to {} are still visible", raw(good),
                       raw(recovery.log.last_seen));
  }
  return fmt::format("entries up to {} are intact; the number of later entries is unknown", raw(good));
}

// Whether the next start ends an unfinished repair with this directory's own files.
Result<bool> completes_itself(const DataDirectory& directory, Recovery& recovery) {
  const auto cut = recovery.may_start() ? std::optional<LogCut>() : plan_cut(directory, recovery);
  if (!cut || (!*cut && !recovery.may_start())) {
    return cut ? Result<bool>(false) : std::unexpected(cut.error());
  }
  const StoredLoss loss = *cut ? (*cut)->loss : *directory.loss();
  const Result<std::optional<FoundEnd>> found = review_loss(directory, loss, recovery);
  const Result<void> added = found ? add_salvaged_entries(directory, recovery) : std::unexpected(found.error());
  if (!added) {
    return std::unexpected(added.error());
  }
  const raft::LogId last{.term = recovery.log.position.last_term, .index = recovery.log.position.last_index};
  return last >= (*found ? (*found)->ceiling : loss.ceiling);
}

}  // namespace

Verdict judge(const Recovery& recovery) {
  if (!recovery.may_start() || recovery.is_incomplete) {
    return Verdict::stops_start;
  }
  const bool sound =
      std::ranges::all_of(recovery.damage, [](const Damage& damage) { return damage.kind == Damage::Kind::torn_tail; });
  return sound ? Verdict::sound : Verdict::damaged_spares;
}

std::string describe(const DataDirectory& directory, const Recovery& recovery, bool is_verbose) {
  std::string text = describe_files(directory, recovery, is_verbose);
  for (const Damage& damage : recovery.damage) {
    text += fmt::format("- {}\n", describe(damage));
  }
  if (recovery.is_incomplete) {
    text += fmt::format("- an earlier start has moved damaged segments to {}, and the log is not complete again yet\n",
                        directory.salvage_directory());
  }
  if (recovery.has_unreadable && judge(recovery) != Verdict::sound) {
    text +=
        "- the disk has reported read errors, and the files may be intact: if the errors can pass, check again before "
        "you give up any data\n";
  }
  switch (judge(recovery)) {
    case Verdict::sound:
      return text + fmt::format("OK: {}\n", describe_contents(recovery));
    case Verdict::damaged_spares:
      return text +
             "WARNING: damaged without data loss; a server can start. It replaces the damaged files when it runs; "
             "check the "
             "disk\n";
    case Verdict::stops_start:
      return text +
             fmt::format(
                 "DAMAGED: acknowledged writes may be missing ({}). A standalone server will not start; a member "
                 "of a cluster fetches them from the others\n",
                 describe_loss(recovery));
  }
  return text;
}

Result<Recovery> recover_everything(DataDirectory& directory, const Executor& executor,
                                    const formats::SnapshotSink& sink) {
  return recover(directory, sink, executor, RecoverOptions{.everything = true});
}

Result<VerifyReport> verify(const formats::ContentFormat& format, Disk& disk, const Paths& paths,
                            const Executor& executor, bool is_verbose, const formats::SnapshotSink& sink) {
  auto directory = DataDirectory::inspect(format, disk, paths);
  if (!directory) {
    return std::unexpected(directory.error());
  }
  if (auto opened = open_ready_files(*directory, disk); !opened) {
    return std::unexpected(opened.error());
  }
  if (const auto founding = read_founding(*directory); !founding) {
    return std::unexpected(founding.error());
  }
  auto recovery = recover_everything(*directory, executor, sink);
  if (!recovery) {
    return std::unexpected(recovery.error());
  }
  const Result<bool> is_whole = recovery->is_incomplete ? completes_itself(*directory, *recovery) : false;
  if (!is_whole) {
    return std::unexpected(is_whole.error());
  }
  if (*is_whole) {
    return VerifyReport{Verdict::damaged_spares,
                        describe_files(*directory, *recovery, is_verbose) +
                            fmt::format("WARNING: a repair is unfinished, but nothing is lost: entries up to {} are "
                                        "intact. Start the server to finish it\n",
                                        raw(recovery->log.position.last_index))};
  }
  return VerifyReport{judge(*recovery), describe(*directory, *recovery, is_verbose)};
}

}  // namespace quorate::storage
