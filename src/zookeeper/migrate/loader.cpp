#include "zookeeper/migrate/loader.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <optional>
#include <ranges>
#include <utility>

#include "zookeeper/migrate/compression.hpp"
#include "zookeeper/migrate/conversion.hpp"
#include "zookeeper/migrate/log_file.hpp"
#include "zookeeper/migrate/snapshot_file.hpp"
#include "zookeeper/tree/tree.hpp"

namespace quorate::migrate {

namespace {

constexpr std::uint32_t counter_of(std::int64_t zxid) {
  return static_cast<std::uint32_t>(zxid);
}

// Whether `zxid` may come directly after `previous` in a log (zookeeper-files.md 5.1).
constexpr bool follows(std::int64_t zxid, std::int64_t previous) {
  return zxid > previous && (zxid - 1 == previous || (epoch_of(zxid) > epoch_of(previous) && counter_of(zxid) == 1));
}

// A sign of missing transactions that may also have a harmless cause.
struct Doubt {
  // The doubt is dismissed if ZooKeeper's digest matches the tree at a zxid above this one.
  std::int64_t after = INT64_MAX;
  std::string what;
};

// A damaged snapshot that is newer than the one that was loaded.
struct SkippedSnapshot {
  DataFile file;
  std::size_t bytes = 0;
};

class Loader {
 public:
  Loader(const DataFiles& files, const LoadOptions& options) : files_(files), options_(options) {}

  Result<Loaded> run() {
    for (const auto step : {&Loader::load_snapshot, &Loader::replay_logs, &Loader::check_log_end, &Loader::check_digest,
                            &Loader::check_newest_log, &Loader::resolve_doubts, &Loader::check_skipped_snapshots,
                            &Loader::check_completeness}) {
      if (const Result<void> done = (this->*step)(); !done) {
        return std::unexpected(done.error());
      }
    }
    if (const Result<void> done = normalize(loaded_, options_); !done) {
      return std::unexpected(done.error());
    }
    return std::move(loaded_);
  }

 private:
  void progress(const std::string& line) const {
    if (options_.progress) {
      options_.progress(line);
    }
  }

  // Each attempt gets a fresh tree, so that nothing of a damaged snapshot survives.
  Result<void> try_snapshot(const DataFile& file, std::string bytes) {
    Result<std::string> plain = decompress(file.path, std::move(bytes), options_.bytes_max);
    if (!plain) {
      return std::unexpected(plain.error());
    }
    auto tree = std::make_unique<DataTree>(options_.secret);
    const ByteView contents = tree->adopt(std::move(*plain));
    const Result<std::optional<RecordedDigest>> recorded = read_snapshot(contents, *tree);
    if (!recorded) {
      return std::unexpected(recorded.error());
    }
    loaded_.tree = std::move(tree);
    loaded_.snapshot = file.path;
    // Detect the output of `quorate export` on which ZooKeeper has never run, since that has no log. A standalone
    // ZooKeeper would have replaced the snapshot, and an ensemble member would have written epoch files.
    is_unused_export_ = is_export(contents) && !options_.is_of_ensemble;
    loaded_.last_zxid = start_ = file.zxid;
    if (*recorded && (*recorded)->zxid >= start_) {
      snapshot_digest_ = *recorded;
      digest_ = (*recorded)->zxid == start_ ? *recorded : std::nullopt;
    }
    return {};
  }

  Result<void> load_snapshot() {
    std::string damage;
    for (const DataFile& file : files_.snapshots | std::views::reverse) {
      progress("reading " + file.path);
      Result<std::string> bytes = files_.read(file.path);
      if (!bytes) {
        return std::unexpected(bytes.error());
      }
      const std::size_t size = bytes->size();
      const Result<void> tried = try_snapshot(file, std::move(*bytes));
      if (tried) {
        count_unknown_acls();
        return {};
      }
      const std::string what = fmt::format("{}: {}", file.path, tried.error().message);
      if (tried.error().code != ErrorCode::corrupt) {
        return failure(tried.error().code, what);
      }
      skipped_.push_back({.file = file, .bytes = size});
      loaded_.warnings.push_back(what + "; an older snapshot and the logs are used instead");
      damage += what + "; ";
    }
    return start_without_snapshot(damage);
  }

  // Starts from an empty tree if the logs reach back to the first transaction. This is normal for ZooKeeper 3.4, which
  // writes no snapshot until its log has grown.
  Result<void> start_without_snapshot(const std::string& damage) {
    const std::int64_t first = files_.logs.empty() ? 0 : files_.logs.front().zxid;
    const char* const remedy = counter_of(first) == 1 ? "; set snapshot.trust.empty=true if there was none" : "";
    if (!files_.missing_data_directory.empty() && (counter_of(first) != 1 || !options_.trusts_empty)) {
      return failure(ErrorCode::corrupt,
                     fmt::format("there are logs, but {} does not exist: check that dataDir is the one that ZooKeeper "
                                 "used and that its volume is mounted. The data in its snapshots would be lost{}",
                                 files_.missing_data_directory, remedy));
    }
    if (counter_of(first) != 1 || (epoch_of(first) > 1 && !options_.trusts_empty)) {
      return failure(ErrorCode::corrupt,
                     fmt::format("{}there is no usable snapshot and the logs do not begin with the first transaction, "
                                 "so all earlier data would be lost{}",
                                 damage, remedy));
    }
    loaded_.tree = std::make_unique<DataTree>(options_.secret);
    loaded_.tree->add_system_znodes();
    loaded_.warnings.emplace_back("there is no usable snapshot; the logs are replayed from the first transaction");
    return {};
  }

  void count_unknown_acls() {
    if (const auto count = std::ranges::count(loaded_.tree->znodes(), unknown_acl, &Znode::acl); count > 0) {
      loaded_.warnings.push_back(
          fmt::format("{}: the ACLs of {} znodes are missing from its table and are taken from "
                      "the log",
                      loaded_.snapshot, count));
    }
  }

  Result<void> replay_logs() {
    auto file = std::ranges::upper_bound(files_.logs, start_, {}, &DataFile::zxid);
    file -= file == files_.logs.begin() ? 0 : 1;
    for (; file != files_.logs.end() && !loaded_.has_loss; ++file) {
      progress("replaying " + file->path);
      const Result<std::string> bytes = files_.read(file->path);
      if (!bytes) {
        return std::unexpected(bytes.error());
      }
      if (Result<void> replayed = replay_log(*file, *bytes, file + 1 == files_.logs.end() ? nullptr : &file[1]);
          !replayed) {
        return replayed;
      }
    }
    loaded_.tree->prune();
    return {};
  }

  // `following` is null for the newest log.
  Result<void> replay_log(const DataFile& file, ByteView bytes, const DataFile* following) {
    LogFile log(bytes);
    const bool has_gap = file.zxid > loaded_.last_zxid && !follows(file.zxid, loaded_.last_zxid);
    if (log.is_empty()) {
      note_empty_log(file, has_gap);
      return {};
    }
    if (has_gap) {
      return cut(file, log, 0, fmt::format("the transactions before 0x{:x} are missing", file.zxid));
    }
    while (const std::optional<LogRecord> record = log.next()) {
      if (const Result<void> replayed = replay(*record); !replayed) {
        return cut(file, log, record->offset, replayed.error().message);
      }
    }
    return judge_end(file, log, following != nullptr && following->zxid - 1 <= loaded_.last_zxid);
  }

  void note_empty_log(const DataFile& file, bool has_gap) {
    if (has_gap) {
      doubts_.push_back({.after = file.zxid,
                         .what = fmt::format("{} is empty, but its name shows that the transactions between 0x{:x} and "
                                             "0x{:x} are missing and would be lost",
                                             file.path, loaded_.last_zxid, file.zxid)});
    } else {
      loaded_.warnings.push_back(file.path +
                                 " holds no transaction, as after a crash or on a full disk. If this directory is a "
                                 "copy, check that the original is empty too");
    }
  }

  // Checks how a log file ends. `is_continued` means that the next log continues the replay without a gap, so the rest
  // of this file does not matter.
  Result<void> judge_end(const DataFile& file, const LogFile& log, bool is_continued) {
    const LogEnd end = log.end();
    const std::string place = fmt::format("{}: offset {}", file.path, log.offset());
    // A log also lacks its padding if the leader made this follower truncate it. The follower takes a snapshot right
    // afterwards, so such a log has nothing beyond the snapshot's zxid.
    const bool was_truncated = options_.is_of_ensemble && loaded_.last_zxid == start_;
    if (end == LogEnd::clean || (end == LogEnd::unpadded && (is_continued || was_truncated))) {
      return {};
    }
    if (is_continued) {
      loaded_.warnings.push_back(place +
                                 ": the rest is unreadable and is ignored, because the next log continues from here");
    } else if (end == LogEnd::torn) {
      loaded_.warnings.push_back(place +
                                 ": the last write is incomplete and is ignored; ZooKeeper had not acknowledged it");
    } else if (end == LogEnd::damaged) {
      return cut(file, log, log.offset(), "a record is damaged");
    } else {
      doubts_.push_back(
          {.after = loaded_.last_zxid,
           .what = fmt::format("{}: the file ends {} and lacks ZooKeeper's padding, like a copy that was "
                               "cut short: its transactions after 0x{:x} would be lost. Copy it again",
                               place, end == LogEnd::cut ? "inside a record" : "after a record", loaded_.last_zxid)});
    }
    return {};
  }

  // Reports the transactions that are lost because the replay cannot continue past `offset`.
  Result<void> cut(const DataFile& file, const LogFile& log, std::size_t offset, const std::string& why) {
    std::int64_t newest = std::max(files_.logs.back().zxid, log.last_zxid_ahead());
    if (file.path != files_.logs.back().path) {
      newest = std::max(newest, LogFile(files_.read(files_.logs.back().path).value_or("")).last_zxid_ahead());
    }
    const std::string extent = newest > loaded_.last_zxid ? fmt::format(", up to at least 0x{:x},", newest) : "";
    return loaded_.lose(options_, fmt::format("{}: offset {}: {}; all transactions after 0x{:x}{} would be lost",
                                              file.path, offset, why, loaded_.last_zxid, extent));
  }

  Result<void> replay(const LogRecord& record) {
    const std::int64_t zxid = record.stamp.zxid;
    if (zxid <= start_ && zxid > 0) {
      remember(record);
      return {};
    }
    if (is_repetition(record)) {
      return {};
    }
    if (!follows(zxid, loaded_.last_zxid)) {
      return failure(ErrorCode::corrupt,
                     fmt::format("the next transaction is 0x{:x}", static_cast<std::uint64_t>(zxid)));
    }
    const Result<Applied> applied = apply_transaction(record, *loaded_.tree);
    if (!applied) {
      return std::unexpected(applied.error());
    }
    remember(record);
    loaded_.last_zxid = zxid;
    ++loaded_.transactions;
    if (applied->digest) {
      digest_ = RecordedDigest{.zxid = zxid, .digest = *applied->digest};
    } else if (snapshot_digest_ && snapshot_digest_->zxid == zxid) {
      digest_ = snapshot_digest_;
    } else if (applied->may_change_tree) {
      digest_.reset();
    }
    return {};
  }

  void remember(const LogRecord& record) {
    if (loaded_.history.empty() || loaded_.history.back().zxid < record.stamp.zxid) {
      loaded_.history.push_back(record.stamp);
      checksums_.push_back(record.checksum);
    }
  }

  // Whether the record duplicates one that was already read. A follower may log a transaction again when it resyncs.
  [[nodiscard]] bool is_repetition(const LogRecord& record) const {
    if (record.stamp.zxid > loaded_.last_zxid) {
      return false;
    }
    const auto known = std::ranges::lower_bound(loaded_.history, record.stamp.zxid, {}, &Stamp::zxid);
    return known != loaded_.history.end() && known->zxid == record.stamp.zxid &&
           checksums_[static_cast<std::size_t>(known - loaded_.history.begin())] == record.checksum;
  }

  // Returns the highest zxid in any znode's stat or in the snapshot's digest.
  [[nodiscard]] std::int64_t newest_applied() const {
    // Skip /zookeeper/config. Its stat holds the configuration's version, which need not be a transaction's zxid.
    std::int64_t newest = snapshot_digest_ ? snapshot_digest_->zxid : 0;
    for (const Znode& znode : loaded_.tree->znodes()) {
      if (!znode.is_deleted && znode.path != tree::members_path) {
        newest = std::max({newest, znode.stat.czxid, znode.stat.mzxid, znode.stat.pzxid});
      }
    }
    return newest;
  }

  // Returns whether a damaged snapshot looks like the result of a full disk: it is empty, or ends at a block boundary.
  // Such a file is harmless, because a server that failed to write it did not acknowledge its contents. Only snapshots
  // whose zxid is the start of an epoch qualify. Any other snapshot is checked by looking up its zxid in the logs.
  [[nodiscard]] bool is_left_by_full_disk(const SkippedSnapshot& skipped) const {
    constexpr std::size_t block_bytes = 512;
    return counter_of(skipped.file.zxid) == 0 &&
           (skipped.bytes == 0 || (skipped.bytes % block_bytes == 0 && loaded_.last_zxid < skipped.file.zxid));
  }

  // Marks the copy as partial if a snapshot is ahead of the logs. That is normal in an ensemble: a follower may apply a
  // committed transaction before logging it, or get a snapshot from its leader. Other servers' logs then have those
  // transactions.
  Result<void> check_log_end() {
    const std::int64_t last = loaded_.last_zxid;
    newest_ = newest_applied();
    std::erase_if(skipped_, [this](const SkippedSnapshot& skipped) { return is_left_by_full_disk(skipped); });
    const bool is_unfinished = !skipped_.empty() && skipped_.front().file.zxid > std::max(last, newest_);
    if (!options_.accepts_partial || loaded_.has_loss || (newest_ <= last && !is_unfinished)) {
      return {};
    }
    const std::int64_t shown = is_unfinished ? skipped_.front().file.zxid : newest_;
    loaded_.is_partial = true;
    // A zxid with counter 0 comes from the file name of a new leader's snapshot. It is not a transaction, so ignore it.
    loaded_.last_zxid = counter_of(shown) == 0 ? std::max(last, newest_) : shown;
    loaded_.warnings.push_back(fmt::format(
        "{} is at 0x{:x}, but the logs end at 0x{:x}. That is normal for a follower that stopped under load or while "
        "it synchronized; otherwise check that no log file is missing. This server will resync from another one",
        is_unfinished ? skipped_.front().file.path : loaded_.snapshot, shown, last));
    return {};
  }

  // A digest covers the whole tree, so checking the last one verifies all earlier transactions.
  Result<void> check_digest() {
    if (loaded_.is_partial || !digest_ || (snapshot_digest_ && digest_->zxid < snapshot_digest_->zxid)) {
      return {};
    }
    progress("checking ZooKeeper's digest");
    const DataTree& tree = *loaded_.tree;
    const std::uint64_t found = tree.digest(Charset::utf8);
    const bool depends_on_charset = found != digest_->digest && !tree.has_only_ascii_paths();
    const bool matches =
        found == digest_->digest || (depends_on_charset && (tree.digest(Charset::ascii) == digest_->digest ||
                                                            tree.digest(Charset::latin1) == digest_->digest));
    loaded_.digest = matches ? DigestCheck::matches : DigestCheck::differs;
    if (matches) {
      return {};
    }
    const std::string what = fmt::format(
        "the tree has digest {}, but ZooKeeper recorded {} at zxid 0x{:x}: transactions are missing, or this server's "
        "data had diverged from its leader's{}",
        found, digest_->digest, digest_->zxid,
        depends_on_charset ? ", or its JVM hashed the names in a charset other than UTF-8, ASCII or ISO 8859-1" : "");
    if (options_.ignores_digest) {
      loaded_.warnings.push_back(what);
      return {};
    }
    return loaded_.lose(options_, what + " (--ignore-digest skips this check)");
  }

  [[nodiscard]] bool is_verified_after(std::int64_t zxid) const {
    return loaded_.digest == DigestCheck::matches && digest_ && digest_->zxid > zxid;
  }

  // Looks for signs that the newest log is missing. No other file refers to it, so the only evidence is where the
  // remaining logs end relative to the snapshot.
  Result<void> check_newest_log() {
    if (is_unused_export_ || loaded_.has_loss) {
      return {};
    }
    if (files_.logs.empty()) {
      note_missing_logs();
    } else if (files_.logs.back().zxid <= start_ && !loaded_.is_partial && newest_ <= loaded_.last_zxid) {
      note_no_log_after_snapshot();
    }
    return {};
  }

  void note_missing_logs() {
    const std::string& missing = files_.missing_log_directory;
    const std::string what = fmt::format(
        "there is no transaction log{}, so the writes after {} would be lost. Check that dataLogDir is set as it was "
        "for ZooKeeper and that its volume is mounted",
        missing.empty() ? "" : fmt::format(" ({} does not exist)", missing), loaded_.snapshot);
    // Having no log may be harmless: a follower that has received a snapshot has none until the next write. So continue
    // the import, but do not count this server towards the majority.
    if (options_.accepts_partial && options_.is_of_ensemble && missing.empty() && !options_.trusts_logs) {
      loaded_.has_loss = true;
      loaded_.warnings.push_back(what +
                                 ". This server's data does not count, and it will resync from another one. If "
                                 "ZooKeeper had no log, quorate import --replace --trust-logs makes it count");
    } else {
      doubts_.push_back({.what = what});
    }
  }

  void note_no_log_after_snapshot() {
    // When ZooKeeper begins a snapshot, it soon starts a new log file. So if the last log ends at most `batch_max`
    // transactions after the snapshot's zxid, the next log file is probably missing. This does not apply to a log
    // shorter than `transactions_min`, where clients may simply have stopped writing.
    constexpr std::int64_t batch_max = 1000;
    constexpr std::int64_t transactions_min = 64;
    const DataFile& log = files_.logs.back();
    const std::int64_t logged = loaded_.history.empty() ? 0 : loaded_.history.back().zxid;
    const std::int64_t shown = counter_of(start_) == 0 ? newest_ : start_;
    if (logged < shown && counter_of(shown) != 0) {
      const std::string what =
          fmt::format("{} is at 0x{:x}, but the logs end at 0x{:x}", loaded_.snapshot, shown, logged);
      if (options_.accepts_partial && !options_.trusts_logs) {
        loaded_.is_partial = true;
        loaded_.last_zxid = shown;
        loaded_.warnings.push_back(what +
                                   ". That is normal for a follower that has just synchronized; otherwise check that "
                                   "no log file is missing. This server will resync from another one");
      } else {
        doubts_.push_back(
            {.what = what + ": newer log files are missing, and the writes in them would be lost. Check dataLogDir"});
      }
    } else if (!options_.is_of_ensemble && logged > start_ && logged - start_ <= batch_max &&
               logged - log.zxid >= transactions_min) {
      doubts_.push_back({.what = fmt::format("{} ends where ZooKeeper took {}, and there is no log.{:x} to follow it: "
                                             "the writes in a missing newest log would be lost",
                                             log.path, loaded_.snapshot, logged + 1)});
    } else if (epoch_of(logged) == epoch_of(start_) && logged - start_ <= batch_max) {
      loaded_.warnings.push_back(
          fmt::format("no log begins after {}. That is normal if nothing was written after 0x{:x}; otherwise the "
                      "newest log is missing",
                      loaded_.snapshot, logged));
    }
  }

  // Fails if there is a sign of missing transactions that no matching digest disproves, unless the options accept such
  // signs. This applies even if Loaded::is_partial is set, because the server still counts towards a majority.
  Result<void> resolve_doubts() {
    for (const Doubt& doubt : doubts_) {
      if (is_verified_after(doubt.after)) {
        continue;
      }
      if (!options_.trusts_logs && !options_.accepts_loss) {
        return failure(ErrorCode::corrupt,
                       doubt.what + ". If ZooKeeper itself left the files like this, run quorate import --trust-logs");
      }
      loaded_.has_loss = loaded_.has_loss || !options_.trusts_logs;
      loaded_.warnings.push_back(doubt.what);
    }
    return {};
  }

  // Checks that the logs contain the transactions of each damaged snapshot that was skipped. Those transactions can be
  // missing if the snapshot came from the leader, because a follower does not log a snapshot's contents.
  Result<void> check_skipped_snapshots() {
    for (const SkippedSnapshot& skipped : skipped_) {
      const DataFile& file = skipped.file;
      const bool is_covered = file.zxid <= start_ || is_verified_after(file.zxid) ||
                              std::ranges::binary_search(loaded_.history, file.zxid, {}, &Stamp::zxid);
      if (!is_covered) {
        return loaded_.lose(options_, fmt::format("{} is damaged and the logs do not contain its last transaction: "
                                                  "writes between 0x{:x} and 0x{:x} would be lost",
                                                  file.path, start_, file.zxid));
      }
    }
    return {};
  }

  Result<void> check_completeness() {
    if (const std::int64_t last = loaded_.last_zxid; newest_ > last) {
      loaded_.last_zxid = newest_;
      return loaded_.lose(options_, fmt::format("{} contains writes up to 0x{:x}, but the logs end at 0x{:x}: the "
                                                "transactions in between would be partly lost",
                                                loaded_.snapshot, newest_, last));
    }
    if (const auto& missing = loaded_.tree->missing_parents(); !missing.empty()) {
      return loaded_.lose(options_, fmt::format("the logs create children of {}, which {} does not contain: that znode "
                                                "and its children would be lost",
                                                printable(*missing.begin()), loaded_.snapshot));
    }
    return {};
  }

  const DataFiles& files_;
  const LoadOptions& options_;
  Loaded loaded_;
  std::int64_t start_ = 0;                // The zxid in the name of the snapshot that was loaded.
  std::int64_t newest_ = 0;               // The highest zxid found in the tree after the replay.
  bool is_unused_export_ = false;         // The snapshot is from `quorate export`, which writes no log.
  std::vector<SkippedSnapshot> skipped_;  // The newest is first.
  std::vector<Doubt> doubts_;
  std::vector<std::uint32_t> checksums_;  // The checksum of each transaction in Loaded::history.
  std::optional<RecordedDigest> snapshot_digest_;
  std::optional<RecordedDigest> digest_;  // The newest recorded digest, if the tree has not changed since.
};

}  // namespace

Result<void> Loaded::lose(const LoadOptions& options, const std::string& what) {
  if (is_partial) {
    return {};
  }
  if (!options.accepts_loss) {
    return failure(ErrorCode::corrupt, what);
  }
  has_loss = true;
  warnings.push_back(what);
  return {};
}

Result<Loaded> load(const DataFiles& files, const LoadOptions& options) {
  return Loader(files, options).run();
}

}  // namespace quorate::migrate
