#include "zookeeper/journal/journal.hpp"

#include <algorithm>
#include <array>
#include <memory>
#include <ranges>
#include <span>

#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/checksum.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"
#include "zookeeper/wire/disk/journal_packing.hpp"

namespace quorate::journal {
namespace {

using wire::JournalHeader;
using wire::JournalSpan;

constexpr std::string_view journal_suffix = ".journal";
constexpr std::size_t journal_name_bytes = 16 + 1 + 16 + journal_suffix.size();
constexpr std::uint64_t journal_file_bytes_max = 16U << 20;
// Files are deleted whole, so each file covers at most 1 / journal_files_min of the size and age limits.
constexpr std::int64_t journal_files_min = 8;
// A much larger sync would delay the syncs of the Raft log, which may be on the same device.
constexpr std::uint64_t journal_unsynced_bytes_max = 2U << 20;
// A block counts as at least this large, so that the size limit also bounds the index in memory.
constexpr std::uint64_t journal_block_weight_min = 512;

// Blocks of at least this many pages bypass the page cache, which would cost a busy server a fifth of its throughput.
// On a busy server, the size before compression counts.
constexpr std::uint64_t journal_uncached_pages_min = 32;
constexpr std::size_t journal_buffer_bytes_kept = 4U << 20;

std::uint64_t stored_bytes(const JournalHeader& header) {
  return JournalHeader::bytes + header.body_bytes + header.padding_bytes;
}

std::string data_directory_of(const JournalConfig& config) {
  return config.directory.substr(0, std::max<std::size_t>(config.directory.rfind('/'), 1));
}

// Whether the read itself failed, in which case the bytes on disk may still be intact.
bool is_read_failure(const Error& error) {
  return storage::is_environmental(error) || storage::is_unreadable(error);
}

Result<std::uint64_t> size_of_opened(const Result<std::unique_ptr<storage::File>>& file) {
  return file ? storage::try_twice([&file] { return (*file)->size(); }) : std::unexpected(file.error());
}

}  // namespace

void add_journal_gap(JournalSummary& summary, JournalGap gap) {
  std::vector<JournalGap>& newest = summary.newest_gaps;
  if (!newest.empty() && gap.first <= newest.back().last + 1) {
    newest.back().last = std::max(newest.back().last, gap.last);
    return;
  }
  ++summary.gaps;
  if (newest.size() == JournalSummary::newest_gaps_max) {
    newest.erase(newest.begin());
  }
  newest.push_back(gap);
}

std::string Journal::name_for(std::int64_t first) const {
  return hex_digits(config_.cluster_high) + "-" + hex_digits(static_cast<std::uint64_t>(first)) +
         std::string(journal_suffix);
}

bool Journal::is_own(const std::string& name) const {
  return name.starts_with(hex_digits(config_.cluster_high));
}

Result<std::vector<std::string>> Journal::list_files() {
  const Result<bool> exists = disk_.exists(config_.directory);
  if (!exists) {
    return std::unexpected(exists.error());
  }
  Result<std::vector<std::string>> names = *exists ? disk_.list(config_.directory) : std::vector<std::string>();
  if (names) {
    std::erase_if(*names, [](const std::string& name) {
      return name.size() != journal_name_bytes || !name.ends_with(journal_suffix);
    });
  }
  return names;
}

Result<std::unique_ptr<storage::File>> Journal::open_file(const std::string& name) {
  return storage::try_twice([&] { return disk_.open(path_of(name), storage::Disk::Open::existing); });
}

// Reads the header at `offset`. Fails unless the block belongs to this cluster and ends within the file's `size`.
Result<JournalHeader> Journal::read_header(storage::File& file, std::uint64_t offset, std::uint64_t size) const {
  std::array<char, JournalHeader::bytes> bytes{};
  const Result<std::size_t> read = storage::try_twice([&] { return file.read(offset, bytes); });
  if (!read) {
    return std::unexpected(read.error());
  }
  Result<JournalHeader> header = wire::decode_journal_header(ByteView(bytes.data(), *read));
  if (header && (offset + stored_bytes(*header) > size || header->cluster_high != config_.cluster_high ||
                 header->cluster_low != config_.cluster_low)) {
    return failure(ErrorCode::corrupt, "a journal block is cut short, or is another cluster's");
  }
  return header;
}

Result<ByteView> Journal::read_body(storage::File& file, const JournalHeader& header, std::uint64_t offset) {
  if (buffer_.size() < header.body_bytes) {
    buffer_.resize(header.body_bytes);
  }
  const std::span<char> body(buffer_.data(), header.body_bytes);
  const Result<std::size_t> read = storage::try_twice([&] { return file.read(offset + JournalHeader::bytes, body); });
  if (!read) {
    return std::unexpected(read.error());
  }
  const ByteView stored(body.data(), body.size());
  if (*read != body.size() || checksum(stored) != header.body_checksum) {
    return failure(ErrorCode::corrupt, "a journal block fails its checksum");
  }
  if (!header.is_packed) {
    return stored;
  }
  Result<std::string> unpacked = wire::unpack_journal_body(stored);
  if (!unpacked) {
    return std::unexpected(unpacked.error());
  }
  unpacked_ = std::move(*unpacked);
  return ByteView(unpacked_);
}

// ---- Starting.

Result<std::optional<JournalSpan>> Journal::recover(std::int64_t log_end) {
  const Result<std::vector<std::string>> names = storage::try_twice([this] { return list_files(); });
  if (!names) {
    return std::unexpected(names.error());
  }
  Result<std::optional<JournalSpan>> end = std::optional<JournalSpan>();
  for (const std::string& name : std::views::reverse(*names)) {
    if (end && !*end && is_own(name)) {
      end = recover_file(name, log_end);
    }
  }
  if (end && !names->empty()) {
    if (const Result<void> synced = disk_.sync_directory(config_.directory); !synced) {
      return std::unexpected(synced.error());
    }
  }
  return end;
}

Result<std::optional<JournalSpan>> Journal::recover_file(const std::string& name, std::int64_t log_end) {
  Result<std::unique_ptr<storage::File>> file = open_file(name);
  const Result<std::uint64_t> size = size_of_opened(file);
  if (!size) {
    return std::unexpected(size.error());
  }
  std::optional<JournalSpan> end;
  std::uint64_t whole_bytes = 0;  // The offset at which the last complete entry ends.
  for (std::uint64_t offset = 0; offset < *size;) {
    const Result<JournalHeader> header = read_header(**file, offset, *size);
    if (!header && header.error().code == ErrorCode::unsupported && offset == 0) {
      return end;  // A newer release wrote this file. Keep it in case the server is upgraded again.
    }
    const Result<ByteView> read = header ? read_body(**file, *header, offset) : std::unexpected(header.error());
    if (!read && is_read_failure(read.error())) {
      return std::unexpected(read.error());
    }
    if (!read || header->span.last > log_end) {
      break;
    }
    offset += stored_bytes(*header);
    if (header->span.end_ordinal == 0) {
      end = header->span;
      whole_bytes = offset;
      ByteView body = *read;
      std::vector<std::string_view> excluded;
      (void)wire::take_journal_exclusions(body, excluded);
      recovered_exclusions_.assign(excluded.begin(), excluded.end());
    }
  }
  bytes_cut_ += *size - whole_bytes;
  if (const auto cut = end && whole_bytes < *size ? (*file)->truncate(whole_bytes) : Result<void>(); !cut) {
    return std::unexpected(cut.error());
  }
  // Sync even if nothing is truncated, because the previous process may have left the file unsynced.
  if (const auto done = end ? (*file)->sync() : disk_.remove(path_of(name)); !done) {
    return std::unexpected(done.error());
  }
  return end;
}

history::FinalAcls Journal::load_index(std::int64_t now, history::FinalAclsConfig acls_config) {
  for (const std::string& name :
       storage::try_twice([this] { return list_files(); }).value_or(std::vector<std::string>())) {
    index_file(name, now);
  }
  history::FinalAcls acls(acls_config);
  for (std::size_t block = 0; block < blocks_.size(); ++block) {
    if (blocks_[block].header.has_final_acls) {
      acls.add_block(body_of(block).value_or(empty_bytes));
    }
  }
  reading_.reset();
  if (const std::vector<JournalGap> gaps = summary().newest_gaps; !gaps.empty()) {
    acls.note_gap(gaps.back().last);
  }
  return acls;
}

// Stops at the first bad header. A scan for a later header could mistake a client's data for one.
void Journal::index_file(const std::string& name, std::int64_t now) {
  const Result<std::unique_ptr<storage::File>> file = open_file(name);
  const Result<std::uint64_t> measured = size_of_opened(file);
  const std::uint64_t size = measured.value_or(0);
  Result<JournalHeader> header = measured ? read_header(**file, 0, size) : std::unexpected(measured.error());
  if (!header || !is_own(name)) {
    // An unreadable file of this cluster has an unknown age, so it expires together with the next file.
    const bool may_be_intact = !header && is_own(name) && is_read_failure(header.error());
    other_files_.push_back({.name = name, .bytes = size, .last_time = may_be_intact ? INT64_MAX - 1 : now});
    return;
  }
  files_.push_back({.name = name, .bytes = size});
  for (std::uint64_t offset = 0; header; header = read_header(**file, offset, size)) {
    if (!end_ || header->span.start() >= end_->end()) {  // Skip duplicates left by a crash in erase().
      add_to_index(*header, offset);
    }
    offset += stored_bytes(*header);
  }
}

void Journal::add_to_index(const JournalHeader& header, std::uint64_t offset) {
  if (!end_ || header.span.start() != end_->end()) {
    gaps_.reset();
  }
  end_ = header.span;
  JournalFile& file = files_.back();
  file.last_time = header.span.last_time;
  if (header.span.first <= header.span.last) {
    file.first_time = file.blocks++ == 0 ? header.span.last_time : file.first_time;
    blocks_.push_back({.header = header, .file = &file, .offset = offset});
  }
}

// ---- Writing.

Result<void> Journal::append(const history::Block& block) {
  Result<void> appended = append_if_allowed(block);
  failed_through_ = appended ? failed_through_ : block.span.last;
  return appended;
}

// A split entry gets a file of its own. Its parts then expire together, and an older release that cannot read split
// entries loses only that entry.
bool Journal::needs_new_file(const JournalSpan& span) const {
  const JournalFile& file = files_.back();
  return file.blocks > 0 && span.first_ordinal == 0 &&
         (span.is_part() || end_->is_part() ||
          file.bytes >= std::min(journal_file_bytes_max, bytes_allowed_ / journal_files_min) ||
          span.last_time - file.first_time > config_.age_ms_max / journal_files_min);
}

Result<void> Journal::append_if_allowed(const history::Block& block) {
  if (JournalHeader::bytes + block.body.size() + block.later_parts_bytes > bytes_allowed_ ||
      block.body.size() > JournalHeader::body_bytes_max) {
    return failure(ErrorCode::no_space, "the journal may take no more space in " + config_.directory);
  }
  if (block.span.first_ordinal != 0 && (!writing_ || !end_ || end_->end() != block.span.start())) {
    return failure(ErrorCode::io, "an earlier part of a large transaction could not be written");
  }
  if (writing_ && needs_new_file(block.span)) {
    if (Result<void> closed = close_file(); !closed) {
      return closed;
    }
  }
  Result<void> written = write(block);
  if (written && unsynced_bytes_ >= journal_unsynced_bytes_max) {
    unsynced_bytes_ = 0;
    written = writing_->sync();
    writing_->forget_contents();  // Blocks are rarely read, and reusing cache pages is cheaper than getting new ones.
    if (!written) {
      writing_.reset();
    }
  }
  return written;
}

Result<void> Journal::write(const history::Block& block) {
  // The empty block that marks the journal's end has last < first. Naming its file after `last` gives the next block a
  // different file, so that the two never share a sector.
  const std::int64_t first = std::min(block.span.first, block.span.last);
  if (Result<void> begun = writing_ ? Result<void>() : begin_file(first); !begun) {
    return begun;
  }
  const std::optional<std::string> packed = packer_.pack(block.body, end_ ? block.span.last_time - end_->last_time : 0);
  const ByteView body = packed ? *packed : block.body;
  const std::uint64_t offset = files_.back().bytes;
  const std::uint64_t page = config_.page_bytes;
  const std::uint64_t end = offset + JournalHeader::bytes + body.size();
  const bool is_large = (packer_.is_busy() ? block.body.size() : body.size()) >= journal_uncached_pages_min * page;
  const JournalHeader header{.cluster_high = config_.cluster_high,
                             .cluster_low = config_.cluster_low,
                             .span = block.span,
                             .body_bytes = static_cast<std::uint32_t>(body.size()),
                             .has_final_acls = block.has_final_acls,
                             .is_packed = packed.has_value(),
                             .padding_bytes = static_cast<std::uint16_t>(is_large ? (page - end % page) % page : 0),
                             .body_checksum = checksum(body)};
  if (Result<void> written = write_block(header, body, offset); !written) {
    (void)writing_->truncate(offset);
    (void)close_file();
    if (offset == 0 && disk_.remove(path_of(files_.back().name))) {
      files_.pop_back();
    }
    return written;
  }
  files_.back().bytes += stored_bytes(header);
  unsynced_bytes_ += stored_bytes(header);
  add_to_index(header, offset);
  return {};
}

Result<void> Journal::write_block(const JournalHeader& header, ByteView body, std::uint64_t offset) {
  const std::size_t page = config_.page_bytes;
  const std::size_t bytes = stored_bytes(header);
  if (buffer_.size() < bytes + page) {
    buffer_.resize(bytes + page);
  }
  void* start = buffer_.data();
  std::size_t space = buffer_.size();
  const std::span block(static_cast<char*>(std::align(page, bytes, start, space)), bytes);
  std::string encoded;
  wire::encode_journal_header(encoded, header);
  encoded.copy(block.data(), encoded.size());
  body.copy(block.data() + encoded.size(), body.size());
  std::ranges::fill(block.last(header.padding_bytes), '\0');

  const ByteView view(block.data(), bytes);
  const bool fills_pages = offset % page == 0 && bytes % page == 0;
  Result<void> written = fills_pages ? writing_->write_uncached(offset, view) : writing_->write(offset, view);
  trim_buffer();
  return written;
}

void Journal::trim_buffer() {
  for (std::string* buffer : {&buffer_, &unpacked_}) {
    if (buffer->size() > journal_buffer_bytes_kept) {
      std::string().swap(*buffer);
    }
  }
}

Result<void> Journal::begin_file(std::int64_t first) {
  const std::string name = name_for(first);
  // A failed write may have left a file of this name.
  const bool is_known = !files_.empty() && files_.back().name == name;
  // Do not re-create a data directory that has been moved away or unmounted.
  if (!disk_.exists(data_directory_of(config_)).value_or(false)) {
    return failure(ErrorCode::not_found, data_directory_of(config_) + " is gone");
  }
  if (Result<void> made = disk_.make_directory(config_.directory); !made) {
    return made;
  }
  Result<std::unique_ptr<storage::File>> file =
      disk_.open(path_of(name), is_known ? storage::Disk::Open::existing : storage::Disk::Open::create_new);
  if (!file) {
    return std::unexpected(file.error());
  }
  if (!is_known) {
    files_.push_back({.name = name});
  }
  Result<void> named = disk_.sync_directory(config_.directory);
  writing_ = named ? std::move(*file) : nullptr;
  return named;
}

// Also closes the file. A later block would share a sector with the synced one, and a torn write could destroy both.
Result<void> Journal::sync() {
  return close_file();
}

Result<void> Journal::close_file() {
  const std::unique_ptr<storage::File> file = std::move(writing_);
  return file && std::exchange(unsynced_bytes_, 0) > 0 ? file->sync() : Result<void>();
}

// ---- Deleting.

std::uint64_t Journal::file_bytes() const {
  std::uint64_t bytes = total_of<std::uint64_t>(files_, &JournalFile::bytes);
  for (const JournalFile& file : other_files_) {
    bytes += file.bytes;
  }
  return bytes;
}

std::uint64_t Journal::weight() const {
  return std::max(file_bytes(), blocks_.size() * journal_block_weight_min);
}

Result<void> Journal::expire(std::int64_t now) {
  constexpr std::uint64_t share_of_free_space = 10;
  const Result<std::uint64_t> free = disk_.free_bytes(files_.empty() ? data_directory_of(config_) : config_.directory);
  const std::uint64_t space = free ? std::min(*free, UINT64_MAX / 2) + file_bytes() : UINT64_MAX;
  bytes_allowed_ = std::min(config_.bytes_max, (space - std::min(space, config_.reserved_bytes)) / share_of_free_space);
  const std::int64_t before = now - config_.age_ms_max;
  remove_other_files(weight() > bytes_allowed_ ? INT64_MAX : before);
  Result<void> done;
  while (done && !blocks_.empty() && (weight() > bytes_allowed_ || files_.front().last_time < before)) {
    done = remove_oldest_file();
  }
  return done;
}

// A failed delete is retried at the next call, and does not block the expiry of the journal's own files.
void Journal::remove_other_files(std::int64_t before) {
  std::erase_if(other_files_, [&](const JournalFile& file) {
    return file.last_time < before &&
           (disk_.remove(path_of(file.name)) || !disk_.exists(path_of(file.name)).value_or(true));
  });
}

// If no file remained, the journal would forget how far it has recorded, and a replay of the log would record the
// deleted changes again. So after deleting the only file, this starts a new file with an empty block as an end marker.
Result<void> Journal::remove_oldest_file() {
  if (files_.size() == 1) {
    writing_.reset();
  } else if (files_.size() == 2) {
    (void)close_file();  // Sync the remaining file, which will be the only record of where the journal ends.
  }
  if (Result<void> removed = disk_.remove(path_of(files_.front().name));
      !removed && removed.error().code != ErrorCode::not_found) {
    return removed;
  }
  blocks_.erase(blocks_.begin(), blocks_.begin() + static_cast<std::ptrdiff_t>(files_.front().blocks));
  for (JournalFile& other : other_files_) {
    if (is_own(other.name) && other.name < files_.front().name) {
      other.last_time = std::min(other.last_time, files_.front().last_time);
    }
  }
  files_.pop_front();
  gaps_.reset();
  if (!files_.empty() || !end_) {
    return {};
  }
  const std::int64_t time = end_->last_time;
  const Result<void> marked =
      write({.span = {.first = end_->last + 1, .last = end_->last, .time_before = time, .last_time = time}});
  return marked ? close_file() : marked;
}

Result<std::int64_t> Journal::erase(const wire::Erasure& erasure) {
  const auto is_old = [&](const Stored& block) {
    return erasure.covers(block.header.span.last, block.header.span.last_time);
  };
  auto doomed = static_cast<std::size_t>(std::ranges::partition_point(blocks_, is_old) - blocks_.begin());
  if (doomed < blocks_.size() && !span_of(doomed).is_part() &&
      erasure.covers(span_of(doomed).first, span_of(doomed).time_before)) {
    std::vector<std::string_view> excluded;
    bool has_older = false;
    const bool is_read = history::for_each_change(body_of(doomed).value_or(empty_bytes), excluded,
                                                  [&](const wire::JournalEntry& first, const auto& /*change*/) {
                                                    has_older = erasure.covers(first.zxid, first.time);
                                                    return false;
                                                  });
    doomed += has_older || !is_read ? 1U : 0U;
    reading_.reset();
  }
  const std::int64_t last = doomed > 0 ? span_of(doomed - 1).last : 0;
  remove_other_files(INT64_MAX);
  if (!other_files_.empty()) {
    return failure(ErrorCode::io, "cannot delete " + path_of(other_files_.front().name));
  }
  while (doomed > 0) {
    const std::size_t blocks = std::min(doomed, files_.front().blocks);
    if (const auto erased = blocks == files_.front().blocks ? remove_oldest_file() : cut_oldest_file(blocks); !erased) {
      return std::unexpected(erased.error());
    }
    doomed -= blocks;
  }
  if (const auto synced = files_.empty() ? Result<void>() : disk_.sync_directory(config_.directory); !synced) {
    return std::unexpected(synced.error());
  }
  return last;
}

// Replaces the oldest file by a copy without its first blocks.
Result<void> Journal::cut_oldest_file(std::size_t blocks) {
  JournalFile& file = files_.front();
  if (files_.size() == 1) {
    writing_.reset();
  }
  const std::uint64_t offset = blocks_[blocks].offset;
  const std::string name = name_for(span_of(blocks).first);
  std::string rest(file.bytes - offset, '\0');
  const Result<std::unique_ptr<storage::File>> old = disk_.open(path_of(file.name), storage::Disk::Open::existing);
  const Result<std::size_t> read = old ? (*old)->read(offset, rest) : std::unexpected(old.error());
  const auto copy =
      read ? storage::write_whole_file(disk_, config_.directory, name, rest) : std::unexpected(read.error());
  if (Result<void> removed = copy ? disk_.remove(path_of(file.name)) : std::unexpected(copy.error()); !removed) {
    return removed;
  }
  blocks_.erase(blocks_.begin(), blocks_.begin() + static_cast<std::ptrdiff_t>(blocks));
  file.name = name;
  file.bytes -= offset;
  file.blocks -= blocks;
  for (Stored& block : blocks_ | std::views::take(file.blocks)) {
    block.offset -= offset;
  }
  gaps_.reset();
  return {};
}

// ---- Reading.

storage::File* Journal::file_of(const Stored& stored) {
  if (!reading_ || read_file_ != stored.file) {
    reading_ = open_file(stored.file->name).value_or(nullptr);
    read_file_ = stored.file;
  }
  return reading_.get();
}

std::optional<ByteView> Journal::body_of(std::size_t block) {
  Stored& stored = blocks_[block];
  storage::File* const file = file_of(stored);
  const Result<ByteView> body = file != nullptr ? read_body(*file, stored.header, stored.offset)
                                                : failure(ErrorCode::io, "the file cannot be opened");
  if (std::exchange(stored.is_damaged, !body) == body.has_value()) {
    gaps_.reset();
  }
  return body ? std::optional(*body) : std::nullopt;
}

// Skips a block whose path index rules out `path`. A damaged block is never skipped, so all paths see the same gap.
std::optional<ByteView> Journal::body_for(std::size_t block, std::string_view path, bool is_recursive) {
  const Stored& stored = blocks_[block];
  storage::File* const file = stored.header.is_packed && !stored.is_damaged ? file_of(stored) : nullptr;
  const auto read_start = [&](std::size_t bytes) {
    buffer_.resize(std::max<std::size_t>(buffer_.size(), stored.header.body_bytes));
    const std::span<char> start(buffer_.data(), std::min<std::size_t>(bytes, stored.header.body_bytes));
    return ByteView(start.data(), file->read(stored.offset + JournalHeader::bytes, start).value_or(0));
  };
  if (file != nullptr) {
    const std::size_t index_bytes = wire::journal_index_bytes(read_start(wire::journal_index_head_bytes));
    if (const std::optional<ByteView> without = wire::body_without(read_start(index_bytes), path, is_recursive)) {
      return without;
    }
  }
  return body_of(block);
}

zk::ChangePage Journal::find(const wire::ChangesRequest& request, const history::SearchBounds& bounds) {
  zk::ChangePage page = history::search(*this, request, bounds);
  reading_.reset();
  trim_buffer();
  return page;
}

JournalSummary Journal::summary() {
  if (!gaps_) {
    gaps_.emplace();
    zk::Position next = blocks_.empty() ? zk::Position{} : span_of(0).start();
    for (const Stored& block : blocks_) {
      const JournalSpan& span = block.header.span;
      if (block.is_damaged || span.start() != next) {
        add_journal_gap(*gaps_, {next.zxid, block.is_damaged ? span.last : span.first_whole() - 1});
      }
      next = span.end();
    }
  }
  JournalSummary summary = *gaps_;
  summary.whole_through = end_ ? end_->end().zxid - 1 : 0;
  summary.failed_through = failed_through_;
  summary.oldest = blocks_.empty() ? std::nullopt : std::optional(span_of(0));
  summary.bytes = file_bytes();
  summary.last_time = end_ ? end_->last_time : 0;
  summary.is_full = weight() > bytes_allowed_ - (2 * (bytes_allowed_ / journal_files_min));
  summary.other_files = other_files_.size();
  return summary;
}

}  // namespace quorate::journal
