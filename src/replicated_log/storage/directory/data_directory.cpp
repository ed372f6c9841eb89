#include "replicated_log/storage/directory/data_directory.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <utility>
#include <vector>

#include "replicated_log/formats/disk/log_format.hpp"
#include "replicated_log/storage/directory/file_names.hpp"
#include "replicated_log/storage/directory/founding_file.hpp"
#include "replicated_log/storage/directory/set_aside.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/ensure.hpp"
#include "support/base/text.hpp"

namespace quorate::storage {

DataDirectory::DataDirectory(const formats::ContentFormat& format, Disk& disk, Paths paths)
    : format_(&format), disk_(&disk), paths_(std::move(paths)) {
  if (paths_.log.empty()) {
    paths_.log = paths_.data;
  }
}

Result<DataDirectory> DataDirectory::open(const formats::ContentFormat& format, Disk& disk, Paths paths,
                                          const Identity& fresh, bool of_any_node) {
  DataDirectory directory(format, disk, std::move(paths));
  const Result<void> claimed = directory.claim();
  const Result<bool> exists = claimed ? directory.read_identity() : std::unexpected(claimed.error());
  if (!exists) {
    return std::unexpected(exists.error());
  }
  const NodeId owner = of_any_node ? NodeId{} : fresh.node;
  if (const Result<void> ready = *exists ? directory.check_owner(owner) : directory.create(fresh); !ready) {
    return std::unexpected(ready.error());
  }
  return directory;
}

Result<std::optional<DataDirectory>> DataDirectory::peek(const formats::ContentFormat& format, Disk& disk, Paths paths,
                                                         NodeId node) {
  DataDirectory directory(format, disk, std::move(paths));
  const Result<bool> exists = directory.read_identity();
  if (!exists) {
    return std::unexpected(exists.error());
  }
  if (!*exists) {
    return std::nullopt;
  }
  if (const Result<void> owned = directory.check_owner(node); !owned) {
    return std::unexpected(owned.error());
  }
  return std::optional(std::move(directory));
}

Result<DataDirectory> DataDirectory::inspect(const formats::ContentFormat& format, Disk& disk, Paths paths) {
  DataDirectory directory(format, disk, std::move(paths));
  const Result<bool> exists = disk.exists(directory.identity_path());
  if (!exists) {
    return std::unexpected(exists.error());
  }
  // Locking creates a file, which must not happen in a directory that was named by mistake.
  if (const auto checked = *exists ? directory.lock() : directory.check_empty(); !checked) {
    return std::unexpected(checked.error());
  }
  if (!*exists) {
    const char* const why = " is not a Quorate data directory: it has no file \"identity\"";
    const std::string& data = directory.paths_.data;
    return failure(ErrorCode::not_found, data + (disk.exists(data).value_or(true) ? why : " does not exist"));
  }
  const Result<void> loaded = directory.load();
  return loaded ? Result<DataDirectory>(std::move(directory)) : std::unexpected(loaded.error());
}

Result<DataDirectory> DataDirectory::open_nameless(const formats::ContentFormat& format, Disk& disk, Paths paths,
                                                   NodeId node) {
  DataDirectory directory(format, disk, std::move(paths));
  const Result<void> locked = directory.lock();
  if (const Result<void> inferred = locked ? directory.infer_identity(node) : locked; !inferred) {
    return std::unexpected(inferred.error());
  }
  return directory;
}

Result<void> DataDirectory::claim() {
  Result<void> made = disk_->make_directory(paths_.data);
  if (made && paths_.log != paths_.data) {
    made = disk_->make_directory(paths_.log);
  }
  return made ? lock() : made;
}

Result<void> DataDirectory::lock() {
  auto held = disk_->lock(paths_.data + "/quorate.lock");
  if (!held) {
    return std::unexpected(held.error());
  }
  lock_ = std::move(*held);
  if (paths_.log != paths_.data) {
    auto log_held = disk_->lock(paths_.log + "/quorate.lock");
    if (!log_held) {
      return std::unexpected(log_held.error());
    }
    log_lock_ = std::move(*log_held);
  }
  return {};
}

Result<bool> DataDirectory::read_identity() {
  if (identity_file_ != nullptr) {
    return true;
  }
  Result<bool> exists = disk_->exists(identity_path());
  if (!exists) {
    return exists;
  }
  const Result<void> read = *exists ? load() : check_empty();
  return read ? exists : std::unexpected(read.error());
}

Result<void> DataDirectory::check_owner(NodeId configured) const {
  if (configured == NodeId{} || configured == identity().node) {
    return {};
  }
  return failure(ErrorCode::refused,
                 fmt::format("{} belongs to server {}, but this server is configured as server {}: check dataDir and "
                             "myid; servers cannot share a directory",
                             paths_.data, raw(identity().node), raw(configured)));
}

Result<void> DataDirectory::infer_identity(NodeId node) {
  const Result<std::vector<std::string>> names = names_in(log_directory());
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    const auto block = read_small_file(*disk_, (log_directory() + "/").append(name), formats::log_block_bytes);
    if (!block && !is_damage(block.error())) {
      return std::unexpected(block.error());
    }
    const auto header = formats::decode_segment_header(block.value_or(std::nullopt).value_or(std::string()));
    if (header && header->cluster != 0) {
      slot_.identity = {
          .cluster_high = header->cluster, .node = node, .incarnation_high = header->incarnation, .starts = 1};
      return {};
    }
  }
  const auto founding = read_founding(*this);
  if (!founding && is_environmental(founding.error())) {
    return std::unexpected(founding.error());
  }
  // Without a cluster id the server acts like an empty one, and joins whichever cluster the listed servers have.
  const std::uint64_t cluster = founding && *founding && (*founding)->cluster ? (*founding)->cluster->id.high : 0;
  slot_.identity = {.cluster_high = cluster, .node = node, .incarnation_high = 1, .starts = 1};
  return {};
}

Result<bool> DataDirectory::read_or_infer_identity(NodeId node) {
  Result<bool> exists = read_identity();
  if (exists || exists.error().code != ErrorCode::corrupt) {
    return exists;
  }
  const Result<void> inferred = infer_identity(node);
  return inferred ? Result<bool>(true) : std::unexpected(inferred.error());
}

Result<void> DataDirectory::begin_anew(const Identity& fresh, bool drops_mark, Aside what) {
  if (auto moved = move_data_aside(*this, drops_mark, what); !moved) {
    return moved;
  }
  identity_file_.reset();
  return create(fresh);
}

Result<std::vector<std::string>> DataDirectory::names_in(const std::string& directory) const {
  const auto present = disk_->exists(directory);
  if (!present) {
    return std::unexpected(present.error());
  }
  Result<std::vector<std::string>> names = *present ? disk_->list(directory) : std::vector<std::string>{};
  if (names) {
    std::erase_if(*names, [](const std::string& name) { return !is_own_file_name(name); });
  }
  return names;
}

Result<void> DataDirectory::still_holds(const std::string& path, File* open) const {
  const auto is_there = open != nullptr ? open->is_at(path) : disk_->exists(path);
  if (!is_there) {
    return failure(is_environmental(is_there.error()) ? ErrorCode::busy : ErrorCode::io, is_there.error().message);
  }
  if (!*is_there) {
    return failure(
        ErrorCode::io,
        fmt::format("{} is gone: the data directory was moved, deleted or mounted over while the server was running",
                    path));
  }
  return {};
}

// The directory is in place if the lock file or the identity file is. Just one of them may have been deleted or
// replaced.
Result<void> DataDirectory::check_in_place() const {
  if (lock_ == nullptr || lock_->is_at(paths_.data + "/quorate.lock").value_or(false)) {
    return {};
  }
  const std::scoped_lock held(*writing_);
  return still_holds(identity_path(), identity_file_.get());
}

// A directory that has data but no identity file is damaged, and must not be taken for a new server.
Result<void> DataDirectory::check_empty() const {
  for (const std::string& directory : {log_directory(), snapshot_directory()}) {
    const auto names = names_in(directory);
    if (!names) {
      return std::unexpected(names.error());
    }
    if (!names->empty()) {
      return failure(
          ErrorCode::corrupt,
          fmt::format(
              "{} is damaged: it holds a log or snapshots but no file \"identity\". Check that dataDir is right "
              "and that its volume is mounted. If the file is lost, quorate doctor may advise quorate rescue",
              paths_.data));
    }
  }
  return {};
}

Result<void> DataDirectory::create(const Identity& fresh) {
  if (auto empty = check_empty(); !empty) {
    return empty;
  }
  ensure(fresh.node != NodeId{}, "a new directory is given a server id");
  // The bootstrap record of an earlier incarnation has to go. With it, the new server would consider itself a
  // member, and never ask to join.
  const auto has_founding = disk_->exists(founding_path());
  if (!has_founding) {
    return std::unexpected(has_founding.error());
  }
  if (*has_founding) {
    if (auto removed = disk_->remove(founding_path()); !removed) {
      return removed;
    }
  }
  for (const std::string& directory : {log_directory(), snapshot_directory()}) {
    if (auto made = disk_->make_directory(directory); !made) {
      return made;
    }
  }
  slot_ = IdentitySlot{.number = 0, .identity = fresh, .newest_segment = 0};
  slot_.identity.starts = 0;
  is_new_ = true;
  slot_lost_ = false;
  is_copy_ = false;
  has_begun_start_ = false;

  auto file =
      write_whole_file(*disk_, paths_.data, identity_file_name, encode_slot(slot_) + std::string(slot_bytes, '\0'));
  if (!file) {
    return std::unexpected(file.error());
  }
  identity_file_ = std::move(*file);
  return {};
}

Result<void> DataDirectory::join_cluster(std::uint64_t high, std::uint64_t low) {
  ensure(high != 0 || low != 0, "a cluster has an id");
  ensure(has_begun_start_, "nothing is written before the start has begun (R-121)");
  if (slot_.identity.cluster_high == high && slot_.identity.cluster_low == low) {
    return {};
  }
  ensure(slot_.identity.cluster_high == 0 && slot_.identity.cluster_low == 0,
         "a data directory never changes its cluster (R-805)");
  slot_.identity.cluster_high = high;
  slot_.identity.cluster_low = low;
  return write_slot();
}

Result<void> DataDirectory::trade_backup_for_cluster(std::uint64_t high, std::uint64_t low) {
  const Result<std::vector<std::string>> names = names_in(snapshot_directory());
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    if (auto removed = disk_->remove(snapshot_directory() + "/" + name); !removed) {
      return removed;
    }
  }
  if (auto synced = disk_->sync_directory(snapshot_directory()); !synced) {
    return synced;
  }
  slot_.identity.cluster_high = high;
  slot_.identity.cluster_low = low;
  return write_both_slots();
}

Result<void> DataDirectory::load() {
  auto file = disk_->open(identity_path(), Disk::Open::existing);
  if (!file) {
    return std::unexpected(file.error());
  }
  (*file)->forget_contents();  // After a failed sync, the page cache may have a slot that the disk lacks (F-306).
  std::optional<IdentitySlot> newest;
  std::size_t valid = 0;
  std::string read_error;
  for (std::size_t offset = 0; offset < 2 * slot_bytes; offset += slot_bytes) {
    std::string bytes(slot_bytes, '\0');
    const Result<std::size_t> got = try_twice([&] { return (*file)->read(offset, bytes); });
    if (!got && !is_unreadable(got.error())) {
      return std::unexpected(got.error());
    }
    read_error = got ? read_error : got.error().message;
    if (!got || *got < slot_bytes) {
      continue;  // The other slot makes up for an unreadable one (F-304).
    }
    const auto slot = decode_slot(bytes, identity_path());
    if (!slot) {
      return std::unexpected(slot.error());
    }
    if (slot->has_value()) {
      ++valid;
      if (!newest || (*slot)->number > newest->number) {
        newest = **slot;
      }
    }
  }
  if (!newest && !read_error.empty()) {
    return failure(ErrorCode::corrupt, fmt::format("{} is damaged or unreadable ({}). If the error passes, start again",
                                                   identity_path(), read_error));
  }
  if (!newest) {
    return failure(ErrorCode::corrupt,
                   fmt::format("{} is damaged: both copies fail their checksums, so the owner of this data is unknown. "
                               "Do not restore the file \"identity\" alone: it would not match this log",
                               identity_path()));
  }
  slot_ = *newest;
  slot_lost_ = valid == 1;
  const std::uint64_t now = birth();
  is_copy_ = slot_.birth != 0 && now != 0 && slot_.birth != now;
  is_copy_trusted_ = disk_->exists(paths_.data + "/" + trust_file_name).value_or(false);
  slot_.is_in_doubt = slot_.is_in_doubt || is_copy_;
  identity_file_ = std::move(*file);
  return {};
}

std::uint64_t DataDirectory::birth() const {
  const std::uint64_t file = disk_->birth_of(identity_path());
  const std::uint64_t folder = disk_->birth_of(paths_.data);
  return file == 0 || folder == 0 ? 0 : file + folder;
}

Result<void> DataDirectory::begin_start(std::uint64_t starts_seen, std::uint64_t clock) {
  if (auto cleaned = remove_leftovers(); !cleaned) {
    return cleaned;
  }
  // The last process may have ended before the newest slot was on disk. The other slot may then be the only intact one,
  // and must not be overwritten yet.
  if (auto synced = identity_file_ != nullptr && !is_new_ ? identity_file_->sync_data() : Result<void>(); !synced) {
    return synced;
  }
  // No start counter may be used twice, so the counter skips all values that may have been used:
  // - A lost slot may have been the newer one, with a counter that is higher by one.
  // - If the directory is a copy, the original may have started many times since (F-706). Its clock may also have been
  //   ahead, by up to `ahead_max` ms, which is about a hundred days.
  // - A counter that is ahead of the clock keeps its lead. So even an old disk image, which is not detected as a copy,
  //   gets a higher counter than all earlier starts.
  constexpr std::uint64_t starts_since_copy = 1U << 20;
  constexpr std::uint64_t ahead_max = std::uint64_t{1} << 33U;
  constexpr std::uint64_t usual_step = 600'000;  // The size of an ordinary clock correction, in ms.
  std::uint64_t distance = 0;
  if (clock > 0) {
    const bool is_far = is_copy_ || slot_.identity.starts > clock + usual_step;
    distance = is_far ? ahead_max : slot_.identity.starts > clock ? usual_step : 0;
  }
  slot_.identity.starts = std::max({slot_.identity.starts + (slot_lost_ ? 2 : 1) + (is_copy_ ? starts_since_copy : 0),
                                    starts_seen + 1, clock + distance});
  // This write replaces a lost slot, which is the only evidence for this doubt.
  slot_.is_in_doubt = slot_.is_in_doubt || may_lack_vote();
  has_begun_start_ = true;
  must_renew_identity_ = is_copy_;
  const Result<void> written = write_slot();
  // The operator's file must not end up in a later copy.
  return written && is_copy_trusted_ ? remove_files(*disk_, paths_.data, trust_file_name) : written;
}

Result<void> DataDirectory::replace_identity_file() {
  slot_.birth = is_doubted_copy() ? slot_.birth : 0;  // The new file's creation time is not known yet.
  auto own = write_whole_file(*disk_, paths_.data, identity_file_name, encode_slot(slot_) + encode_slot(slot_));
  if (!own) {
    return std::unexpected(own.error());
  }
  identity_file_ = std::move(*own);
  must_renew_identity_ = false;
  return {};
}

Result<void> DataDirectory::write_slot() {
  are_slots_equal_ = false;
  if (identity_file_ == nullptr || must_renew_identity_ || disk_->is_shared(identity_path())) {
    const Result<void> own = replace_identity_file();
    if (!own && (identity_file_ == nullptr || own.error().code != ErrorCode::no_space)) {
      return own;
    }
    // A full disk has no space for a new file, so the present one is overwritten. Keeping the server running matters
    // more than a backup that shares the file.
  }
  ++slot_.number;
  is_copy_trusted_ = is_copy_trusted_ || (is_copy_ && !slot_.is_in_doubt);
  // A copy in doubt records a time that no file has. So it stays a copy, even on the files of its original.
  slot_.birth = is_doubted_copy() ? UINT64_MAX : birth();
  if (auto written = identity_file_->write((slot_.number % 2) * slot_bytes, encode_slot(slot_)); !written) {
    --slot_.number;  // The next attempt goes to the same slot: the other one may now be the only intact one.
    return written;
  }
  return identity_file_->sync_data();  // The file's size was made durable when it was created.
}

// Use this for a change that must survive damage to either slot.
Result<void> DataDirectory::write_both_slots() {
  Result<void> written = write_slot();
  if (written) {
    written = write_slot();
  }
  are_slots_equal_ = written.has_value();
  return written;
}

// Applies `change` to `slot_`, and writes both slots. If that fails, the change is undone in memory.
template <class Change>
Result<void> DataDirectory::record(Change change) {
  const std::scoped_lock held(*writing_);
  const IdentitySlot before = slot_;
  change();
  Result<void> written = write_both_slots();
  if (!written) {
    slot_.newest_segment = before.newest_segment;
    slot_.is_in_doubt = before.is_in_doubt;
    slot_.mark = before.mark;
    slot_.loss = before.loss;
  }
  return written;
}

Result<void> DataDirectory::record_newest_segment(std::uint64_t sequence) {
  return slot_.newest_segment == sequence ? Result<void>{} : record([&] { slot_.newest_segment = sequence; });
}

Result<void> DataDirectory::record_abandoned(std::uint64_t newest_on_disk, bool drops_mark) {
  const std::uint64_t missing = std::max(slot_.newest_segment, newest_on_disk + 1);
  if (!drops_mark) {
    return record_newest_segment(missing);
  }
  return record([&] {
    slot_.newest_segment = missing;
    slot_.mark.reset();
    slot_.loss.reset();
  });
}

Result<void> DataDirectory::forget_log() {
  if (auto removed = remove_leftovers(); !removed) {
    return removed;
  }
  return record([&] {
    slot_.newest_segment = 0;
    slot_.mark.reset();
  });
}

Result<void> DataDirectory::record_doubt(bool is_in_doubt) {
  return slot_.is_in_doubt == is_in_doubt ? Result<void>{} : record([&] { slot_.is_in_doubt = is_in_doubt; });
}

Result<void> DataDirectory::record_loss(const StoredLoss& loss, const raft::HardState& hard_state) {
  return record([&] {
    slot_.mark = slot_.mark.value_or(LogMark{});
    slot_.mark->hard_state = hard_state;
    slot_.mark->is_current = true;  // The loss accounts for any entries after the mark.
    slot_.loss = loss;
  });
}

Result<void> DataDirectory::record_complete() {
  return record([this] {
    slot_.is_in_doubt = false;
    slot_.loss.reset();
  });
}

std::optional<StoredLoss> DataDirectory::loss() const {
  const std::scoped_lock held(*writing_);
  return slot_.loss;
}

Result<std::uint64_t> DataDirectory::accepted_before() const {
  constexpr std::string_view prefix = "accept-loss-";
  const Result<std::vector<std::string>> names = disk_->list(salvage_directory());
  if (!names) {
    return names.error().code == ErrorCode::not_found ? Result<std::uint64_t>(0U) : std::unexpected(names.error());
  }
  std::uint64_t before = 0;
  for (const std::string_view name : *names) {
    if (name.starts_with(prefix)) {
      before = std::max(before, parse_number<std::uint64_t>(name.substr(prefix.size())).value_or(0));
    }
  }
  return before;
}

std::optional<LogMark> DataDirectory::mark() const {
  const std::scoped_lock held(*writing_);
  return slot_.mark;
}

Result<void> DataDirectory::record_mark(const LogMark& mark, bool to_both_slots) {
  const std::scoped_lock held(*writing_);
  slot_.mark = mark;
  return to_both_slots ? write_both_slots() : write_slot();
}

Result<void> DataDirectory::advance_mark(const LogMark& mark) {
  const std::scoped_lock held(*writing_);
  ensure(slot_.mark.has_value(), "opening the log has recorded a mark");
  const bool is_news = mark.end > slot_.mark->end;
  if (is_news) {
    slot_.mark->end = mark.end;
    slot_.mark->generation = mark.generation;
    slot_.mark->last = mark.last;
  } else if (are_slots_equal_) {
    return {};
  }
  Result<void> written = write_slot();
  are_slots_equal_ = written && !is_news;
  return written;
}

Result<std::optional<std::string>> DataDirectory::scrub_identity() {
  if (const Result<void> placed = check_in_place(); !placed) {
    return std::unexpected(placed.error());
  }
  const std::scoped_lock held(*writing_);
  std::optional<std::string> fault;
  if (!identity_file_->is_at(identity_path()).value_or(true)) {
    fault = "the file is gone, or another one has taken its place";
  }
  for (std::uint64_t number = slot_.number - 1; number <= slot_.number && !fault; ++number) {
    std::string bytes(slot_bytes, '\0');
    const Result<std::size_t> got =
        try_twice([&] { return identity_file_->read_uncached((number % 2) * slot_bytes, bytes); });
    if (!got && !is_unreadable(got.error())) {
      return std::unexpected(got.error());
    }
    const auto slot = decode_slot(ByteView(bytes).substr(0, got.value_or(0)), identity_path());
    if (!slot || !*slot || (*slot)->number + 1 < number) {
      fault = got ? "one of its two copies fails its checksum or is out of date" : got.error().message;
    }
  }
  if (!fault) {
    return fault;
  }
  if (const auto replaced = replace_identity_file(); !replaced) {
    return std::unexpected(replaced.error());
  }
  if (const auto written = write_both_slots(); !written) {
    return std::unexpected(written.error());
  }
  return identity_path() + ": " + *fault;
}

Result<void> DataDirectory::remove_leftovers() {
  for (const std::string& directory : {log_directory(), snapshot_directory()}) {
    // A crash during create() may have kept the identity file, but lost these folders while they were still empty.
    if (auto made = disk_->make_directory(directory); !made) {
      return made;
    }
    const auto names = names_in(directory);
    if (!names) {
      return std::unexpected(names.error());
    }
    for (const std::string& name : *names) {
      if (name.ends_with(".tmp")) {
        if (auto removed = disk_->remove((directory + "/").append(name)); !removed) {
          return removed;
        }
      }
    }
    // An earlier process may have been killed between a rename and its sync. A power failure could still undo that
    // rename.
    if (auto synced = disk_->sync_directory(directory); !synced) {
      return synced;
    }
  }
  return attachments_->sweep(*this);
}

}  // namespace quorate::storage
