#include <algorithm>
#include <fmt/format.h>
#include <memory>
#include <optional>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/posix_disk.hpp"
#include "replicated_log/storage/snapshot/install.hpp"
#include "replicated_log/storage/snapshot/snapshots.hpp"
#include "support/base/ensure.hpp"
#include "support/base/generic/collect.hpp"
#include "support/base/text.hpp"

namespace quorate::storage {
namespace {

constexpr std::size_t snapshot_name_digits = 20;
constexpr std::string_view snapshot_suffix = ".snapshot";
constexpr std::string_view install_suffix = ".install";
// A wave is a group of blocks that are read at once and decompressed in parallel. This is its size in the file.
constexpr std::size_t wave_bytes = 4U << 20;
// The limit on a wave's decompressed size. It bounds the memory for loading, which holds two waves at a time.
constexpr std::size_t wave_raw_bytes = 16U << 20;
constexpr std::size_t read_bytes_min = 64U << 10;

std::optional<Index> parse_name(std::string_view name, std::string_view suffix) {
  if (name.size() != snapshot_name_digits + suffix.size() || !name.ends_with(suffix)) {
    return std::nullopt;
  }
  const auto index = parse_number<std::uint64_t>(name.substr(0, snapshot_name_digits));
  return index ? std::optional(Index{*index}) : std::nullopt;
}

std::unexpected<Error> damaged(const SnapshotFile& file, std::uint64_t offset, const Error& error) {
  return failure(error.code, fmt::format("{} at offset {}: {}", file.path, offset, error.message));
}

// Reads a snapshot from front to back in waves, which are groups of whole blocks. It verifies each block's checksum,
// and finally the digest of the whole file.
class SnapshotReader {
 public:
  static Result<SnapshotReader> open(DataDirectory& directory, const SnapshotFile& file, bool is_uncached = false);
  // Unlike open(), this does not compare the index in the header with `file.index`.
  static Result<SnapshotReader> open_any(const formats::ContentFormat& format, Result<std::unique_ptr<File>> handle,
                                         const SnapshotFile& file, bool is_uncached = false);

  [[nodiscard]] const formats::ContentFormat& format() const { return *format_; }
  [[nodiscard]] const formats::SnapshotHeader& header() const { return header_; }
  struct Wave {
    std::string bytes;
    std::vector<formats::BlockFrame> blocks;  // Views into `bytes`.
    std::uint64_t offset = 0;                 // The file offset of the first block.
  };
  // Returns an empty wave once all blocks have been read and match the footer.
  Result<Wave> next_wave();
  // Goes back to the first wave.
  Result<void> rewind() {
    blocks_ = 0;
    return read_header();
  }
  [[nodiscard]] std::uint64_t offset() const { return offset_; }  // All blocks before this offset have been verified.
  // The number of items according to the footer. The caller compares it with its own count.
  [[nodiscard]] std::uint64_t items() const { return footer_.items; }

  // Returns nothing if the file's format version has no attachments.
  [[nodiscard]] const std::optional<std::vector<formats::Attachment>>& attachments() const { return attachments_; }
  [[nodiscard]] std::vector<formats::AttachedFile> attached_files() const;
  // Checks the next piece of the attachments, like AttachmentCheck::step(). Call it after the last wave.
  Result<std::uint64_t> check_attachments(bool reads_contents = true);
  // Gives up the attachments, so that the reader may outlive its directory.
  void leave_directory() {
    check_.reset();
    hold_ = nullptr;
    directory_ = nullptr;
  }

 private:
  SnapshotReader(const formats::ContentFormat& format, SnapshotFile file) : format_(&format), file_(std::move(file)) {}
  Result<void> read_footer();
  Result<void> read_header();
  Result<void> read_list();
  Result<std::string> read(std::uint64_t offset, std::size_t bytes);

  const formats::ContentFormat* format_;
  DataDirectory* directory_ = nullptr;  // Null for a backup.
  AttachmentKeeper::Hold hold_;
  std::optional<std::vector<formats::Attachment>> attachments_;
  std::string list_;  // The encoded list of attachments.
  std::optional<AttachmentCheck> check_;
  SnapshotFile file_;
  std::unique_ptr<File> handle_;
  bool is_uncached_ = false;
  formats::SnapshotHeader header_;
  formats::SnapshotFooter footer_;
  std::uint64_t offset_ = 0;
  std::uint64_t end_ = 0;  // The file offset at which the blocks of items end.
  std::uint64_t digest_ = 0;
  std::uint64_t blocks_ = 0;
  std::size_t read_bytes_ = wave_bytes;  // The size of the next read, which adapts to the size of the last wave.
};

Result<SnapshotReader> SnapshotReader::open(DataDirectory& directory, const SnapshotFile& file, bool is_uncached) {
  AttachmentKeeper::Hold hold = directory.format().has_attachments ? directory.attachments().hold(file.index) : nullptr;
  auto reader = open_any(directory.format(), directory.disk().open(file.path, Disk::Open::existing), file, is_uncached);
  if (reader && reader->header_.point.index != file.index) {
    return damaged(file, 0, Error{ErrorCode::corrupt, "the index in the header differs from the file name"});
  }
  if (reader) {
    reader->directory_ = &directory;
    reader->hold_ = std::move(hold);
  }
  return reader;
}

Result<SnapshotReader> SnapshotReader::open_any(const formats::ContentFormat& format,
                                                Result<std::unique_ptr<File>> handle, const SnapshotFile& file,
                                                bool is_uncached) {
  SnapshotReader reader(format, file);
  reader.is_uncached_ = is_uncached;
  if (!handle) {
    return std::unexpected(handle.error());
  }
  reader.handle_ = std::move(*handle);
  if (auto footer = reader.read_footer(); !footer) {
    return std::unexpected(footer.error());
  }
  if (auto header = reader.read_header(); !header) {
    return std::unexpected(header.error());
  }
  if (auto list = reader.read_list(); !list) {
    return std::unexpected(list.error());
  }
  return reader;
}

Result<std::string> SnapshotReader::read(std::uint64_t offset, std::size_t bytes) {
  std::string into;
  Result<std::size_t> got = std::size_t{0};
  // libstdc++ 12 hands the callback the grown capacity, not the size that was asked for.
  into.resize_and_overwrite(bytes, [&](char* data, std::size_t /*size*/) {
    got = try_twice([&] {
      return is_uncached_ ? handle_->read_uncached(offset, {data, bytes}) : handle_->read(offset, {data, bytes});
    });
    return got ? *got : std::size_t{0};
  });
  if (!got) {
    return damaged(file_, offset, got.error());
  }
  if (into.size() != bytes) {
    return damaged(file_, offset, Error{ErrorCode::corrupt, "the file ends early"});
  }
  return into;
}

Result<void> SnapshotReader::read_footer() {
  const auto size = handle_->size();
  if (!size) {
    return std::unexpected(size.error());
  }
  if (*size < formats::snapshot_footer_bytes) {
    return damaged(file_, 0, Error{ErrorCode::corrupt, "shorter than a footer"});
  }
  end_ = *size - formats::snapshot_footer_bytes;
  const auto bytes = read(end_, formats::snapshot_footer_bytes);
  if (!bytes) {
    return std::unexpected(bytes.error());
  }
  const auto footer = formats::decode_snapshot_footer(*bytes);
  if (!footer) {
    return damaged(file_, end_, footer.error());
  }
  if (footer->file_bytes != *size) {
    return damaged(file_, end_, Error{ErrorCode::corrupt, "the file length differs from the length in the footer"});
  }
  footer_ = *footer;
  return {};
}

Result<void> SnapshotReader::read_header() {
  const auto bytes =
      read(0, static_cast<std::size_t>(std::min<std::uint64_t>(end_, formats::snapshot_header_bytes_max)));
  if (!bytes) {
    return std::unexpected(bytes.error());
  }
  auto header = formats::decode_snapshot_header(*bytes);
  if (!header) {
    return damaged(file_, 0, header.error());
  }
  if (const Result<void> checked = format_->check_header(header->first); !checked) {
    return damaged(file_, 0, checked.error());
  }
  header_ = std::move(header->first);
  offset_ = header->second;
  digest_ = formats::extend_digest(0, ByteView{*bytes}.substr(0, header->second));
  return {};
}

Result<void> SnapshotReader::read_list() {
  constexpr std::size_t length_bytes = sizeof(std::uint64_t);
  if (header_.version != formats::snapshot_version_with_attachments) {
    return {};
  }
  if (!format_->has_attachments) {
    return damaged(file_, 0, formats::newer_than_known("snapshot", "a list of attachments").error());
  }
  const Result<std::string> tail = read(end_ - length_bytes, length_bytes);
  const auto length = tail ? formats::get_little<std::uint64_t>(tail->data()) : 0;
  if (length > formats::snapshot_block_raw_bytes_max || length + length_bytes > end_ - offset_) {
    return damaged(file_, end_, Error{ErrorCode::corrupt, "the list of attachments is longer than the file"});
  }
  end_ -= length + length_bytes;
  Result<std::string> list = tail ? read(end_, length + length_bytes) : tail;
  if (!list) {
    return std::unexpected(list.error());
  }
  list_ = std::move(*list);
  auto attachments = formats::decode_attachments(ByteView(list_).substr(0, length));
  if (!attachments) {
    return damaged(file_, end_, attachments.error());
  }
  attachments_ = std::move(*attachments);
  return {};
}

std::vector<formats::AttachedFile> SnapshotReader::attached_files() const {
  std::vector<formats::AttachedFile> files;
  for (const formats::Attachment& each : attachments_.value_or(std::vector<formats::Attachment>())) {
    const formats::AttachmentId id{.snapshot = file_.index, .position = files.size(), .checksum = each.checksum};
    files.push_back({.name = each.name, .path = attachment_path(*directory_, id)});
  }
  return files;
}

Result<std::uint64_t> SnapshotReader::check_attachments(bool reads_contents) {
  if (attachments_ && !check_) {
    ensure(directory_ != nullptr, "a snapshot with attachments is in a data directory");
    check_.emplace(*directory_, file_.index, *attachments_, reads_contents);
  }
  return check_ ? check_->step() : 0;
}

Result<SnapshotReader::Wave> SnapshotReader::next_wave() {
  Wave wave;
  wave.offset = offset_;
  if (offset_ == end_) {
    if ((attachments_ ? formats::extend_digest(digest_, list_) : digest_) != footer_.digest ||
        blocks_ != footer_.blocks) {
      return damaged(file_, end_, Error{ErrorCode::corrupt, "the digest of the whole file does not match"});
    }
    return wave;
  }
  // One block is always read whole, however large.
  std::size_t bytes = static_cast<std::size_t>(std::min<std::uint64_t>(end_ - offset_, read_bytes_));
  auto start = read(offset_, std::min<std::size_t>(bytes, formats::snapshot_block_header_bytes));
  if (!start) {
    return std::unexpected(start.error());
  }
  const auto first = formats::peek_block_bytes(*start);
  if (!first) {
    return damaged(file_, offset_, first.error());
  }
  if (*first > end_ - offset_) {
    return damaged(file_, offset_, Error{ErrorCode::corrupt, "a block is longer than the file"});
  }
  bytes = std::max(bytes, *first);
  auto chunk = read(offset_, bytes);
  if (!chunk) {
    return std::unexpected(chunk.error());
  }
  wave.bytes = std::move(*chunk);
  ByteView rest{wave.bytes};
  std::size_t raw_bytes = 0;
  while (!rest.empty() && raw_bytes < wave_raw_bytes) {
    if (rest.size() < formats::snapshot_block_header_bytes && offset_ + rest.size() < end_) {
      break;
    }
    const auto length = formats::peek_block_bytes(rest);
    if (length && *length > rest.size() && *length <= end_ - offset_) {
      break;  // This block was read only in part, so it goes into the next wave.
    }
    const auto block = formats::peek_block(rest);
    if (!block) {
      return damaged(file_, offset_, block.error());
    }
    digest_ = formats::extend_digest(digest_, rest.substr(0, block->bytes));
    wave.blocks.push_back(*block);
    raw_bytes += block->raw_bytes;
    ++blocks_;
    offset_ += block->bytes;
    rest.remove_prefix(block->bytes);
  }
  ensure(!wave.blocks.empty(), "a wave holds at least the block that it was sized for");
  read_bytes_ = std::clamp<std::size_t>(2 * (offset_ - wave.offset), read_bytes_min, wave_bytes);
  return wave;
}

// A wave's blocks, decompressed.
struct OpenWave {
  std::vector<Result<std::string>> blocks;
  std::uint64_t offset = 0;
};

Result<void> deliver(const OpenWave& wave, const SnapshotFile& file, const formats::ContentFormat& format,
                     const formats::SnapshotSink& sink, std::uint64_t& items) {
  for (const Result<std::string>& block : wave.blocks) {
    if (!block) {
      return damaged(file, wave.offset, block.error());
    }
    const Result<std::uint64_t> count = sink.block ? sink.block(*block) : format.count_items(*block);
    if (!count) {
      return damaged(file, wave.offset, count.error());
    }
    items += *count;
  }
  return {};
}

Result<void> deliver_all(SnapshotReader& reader, const SnapshotFile& file, const formats::SnapshotSink& sink,
                         const Executor& executor) {
  std::uint64_t items = 0;
  OpenWave open;
  Result<SnapshotReader::Wave> coming = reader.next_wave();
  while (coming && !(coming->blocks.empty() && open.blocks.empty())) {
    // Three stages run in parallel: one task delivers a wave, others decompress the next wave, and one reads a third.
    const SnapshotReader::Wave wave = std::move(*coming);
    OpenWave opening{std::vector<Result<std::string>>(wave.blocks.size()), wave.offset};
    Result<void> delivered;
    std::vector<std::function<void()>> tasks;
    tasks.reserve(wave.blocks.size() + 2);
    tasks.emplace_back([&] { delivered = deliver(open, file, reader.format(), sink, items); });
    tasks.emplace_back([&] { coming = reader.next_wave(); });
    for (std::size_t i = 0; i < wave.blocks.size(); ++i) {
      tasks.emplace_back([&opening, &wave, i] { opening.blocks[i] = formats::open_block(wave.blocks[i]); });
    }
    run_tasks(executor, tasks);
    if (!delivered) {
      return std::unexpected(delivered.error());
    }
    open = std::move(opening);
  }
  if (!coming) {
    return std::unexpected(coming.error());
  }
  if (items != reader.items()) {
    return damaged(file, 0, Error{ErrorCode::corrupt, "the number of items differs from the count in the footer"});
  }
  if (sink.finish) {
    if (auto finished = sink.finish(); !finished) {
      return failure(ErrorCode::corrupt, fmt::format("{}: {}", file.path, finished.error().message));
    }
  }
  return {};
}

// The sink gets an empty block after each piece, so that it can interrupt a long check by returning an error.
Result<void> verify_attachments(SnapshotReader& reader, const formats::SnapshotSink& sink) {
  for (;;) {
    const Result<std::uint64_t> bytes = reader.check_attachments();
    const Result<std::uint64_t> taken = bytes.value_or(0) > 0 && sink.block ? sink.block({}) : bytes;
    if (!taken || *bytes == 0) {
      return taken ? Result<void>() : std::unexpected(taken.error());
    }
  }
}

// Reads the file a second time, with one wave in memory. The sink may keep `next_block`, which owns the open file. The
// attachments stay at their paths only until pull() returns.
Result<void> let_sink_pull(SnapshotReader&& verified, const formats::SnapshotSink& sink) {
  const auto reader = std::make_shared<SnapshotReader>(std::move(verified));
  const auto wave = std::make_shared<SnapshotReader::Wave>();
  const auto next_block = [reader, wave, position = std::size_t{0}]() mutable -> Result<std::string> {
    if (position == wave->blocks.size()) {
      Result<SnapshotReader::Wave> next = reader->next_wave();
      if (!next) {
        return std::unexpected(next.error());
      }
      *wave = std::move(*next);
      position = 0;
    }
    return wave->blocks.empty() ? std::string() : formats::open_block(wave->blocks[position++]);
  };
  const Result<void> rewound = reader->rewind();
  Result<void> done = rewound ? sink.pull({.next_block = next_block, .files = reader->attached_files()}) : rewound;
  reader->leave_directory();
  return done;
}

Result<formats::SnapshotHeader> load_opened(Result<SnapshotReader> reader, const SnapshotFile& file,
                                            const formats::SnapshotSink& sink, const Executor& executor) {
  if (!reader) {
    return std::unexpected(reader.error());
  }
  if (sink.reset) {
    sink.reset();
  }
  if (const auto delivered = deliver_all(*reader, file, sink, executor); !delivered) {
    return std::unexpected(delivered.error());
  }
  while (sink.repeats && sink.repeats()) {
    if (const auto rewound = reader->rewind(); !rewound) {
      return std::unexpected(rewound.error());
    }
    if (const auto delivered = deliver_all(*reader, file, sink, executor); !delivered) {
      return std::unexpected(delivered.error());
    }
  }
  if (const auto verified = verify_attachments(*reader, sink); !verified) {
    return std::unexpected(verified.error());
  }
  formats::SnapshotHeader header = reader->header();
  if (const auto pulled = sink.pull ? let_sink_pull(std::move(*reader), sink) : Result<void>(); !pulled) {
    return std::unexpected(pulled.error());
  }
  return header;
}

Result<std::vector<SnapshotFile>> list_files(DataDirectory& directory, const std::string& folder,
                                             std::string_view suffix) {
  const auto names = directory.names_in(folder);
  if (!names) {
    return std::unexpected(names.error());
  }
  std::vector<SnapshotFile> files;
  for (const std::string& name : *names) {
    const auto index = parse_name(name, suffix);
    if (!index) {
      continue;
    }
    const std::string path = fmt::format("{}/{}", folder, name);
    // A file that cannot be opened is listed too. The code that loads it reports the error, and tries an older
    // snapshot.
    const auto handle = directory.disk().open(path, Disk::Open::existing);
    const auto bytes = handle ? (*handle)->size() : std::uint64_t{0};
    files.push_back(SnapshotFile{.path = path, .index = *index, .bytes = bytes.value_or(0)});
  }
  std::ranges::sort(files, std::ranges::greater{}, &SnapshotFile::index);
  return files;
}

}  // namespace

std::uint64_t bytes_of(const std::vector<SnapshotFile>& snapshots) {
  return total_of<std::uint64_t>(snapshots, &SnapshotFile::bytes);
}

Result<std::vector<SnapshotFile>> list_snapshots(DataDirectory& directory) {
  return list_files(directory, directory.snapshot_directory(), snapshot_suffix);
}

Result<std::vector<SnapshotFile>> list_salvaged_snapshots(DataDirectory& directory) {
  auto files = list_files(directory, directory.salvaged_snapshot_directory(), snapshot_suffix);
  const auto installs = list_files(directory, directory.salvaged_snapshot_directory(), install_suffix);
  if (!files || !installs) {
    return files ? installs : files;
  }
  files->insert(files->end(), installs->begin(), installs->end());
  std::ranges::sort(*files, std::ranges::greater{}, &SnapshotFile::index);
  return files;
}

std::string snapshot_path(const DataDirectory& directory, Index index) {
  return fmt::format("{}/{:020}{}", directory.snapshot_directory(), raw(index), snapshot_suffix);
}

std::string install_path(const DataDirectory& directory, Index index) {
  return fmt::format("{}/{:020}{}", directory.snapshot_directory(), raw(index), install_suffix);
}

Result<std::vector<SnapshotFile>> list_installs(DataDirectory& directory) {
  return list_files(directory, directory.snapshot_directory(), install_suffix);
}

Result<void> finish_install(DataDirectory& directory, Index index) {
  auto done = directory.disk().rename(install_path(directory, index), snapshot_path(directory, index));
  if (done) {
    done = directory.disk().sync_directory(directory.snapshot_directory());
  }
  return done ? Result<void>{} : failure(ErrorCode::io, done.error().message);
}

Result<formats::SnapshotHeader> load_snapshot(DataDirectory& directory, const SnapshotFile& file,
                                              const formats::SnapshotSink& sink, const Executor& executor) {
  return load_opened(SnapshotReader::open(directory, file), file, sink, executor);
}

Result<formats::SnapshotHeader> load_backup(const formats::ContentFormat& format, const std::string& path,
                                            const formats::SnapshotSink& sink, const Executor& executor) {
  const SnapshotFile file{.path = path};
  return load_opened(SnapshotReader::open_any(format, open_for_reading(path), file), file, sink, executor);
}

Result<std::optional<std::vector<formats::Attachment>>> read_attachments(DataDirectory& directory,
                                                                         const SnapshotFile& file) {
  const auto reader = SnapshotReader::open(directory, file);
  if (!reader) {
    return std::unexpected(reader.error());
  }
  return reader->attachments();
}

Result<formats::SnapshotHeader> read_snapshot_header(DataDirectory& directory, const SnapshotFile& file) {
  auto reader = SnapshotReader::open(directory, file);
  if (!reader) {
    return std::unexpected(reader.error());
  }
  return reader->header();
}

bool is_foreign(const formats::SnapshotHeader& header, const Identity& identity) {
  const bool names_cluster = header.cluster_high != 0 || header.cluster_low != 0;
  const bool has_cluster = identity.cluster_high != 0 || identity.cluster_low != 0;
  // If the identity file was lost, only the high half of the cluster id is known (DataDirectory::infer_identity()).
  const bool is_other_half = identity.cluster_low != 0 && header.cluster_low != identity.cluster_low;
  return names_cluster && has_cluster && (header.cluster_high != identity.cluster_high || is_other_half);
}

Result<SnapshotBeginning> read_snapshot_beginning(DataDirectory& directory, const SnapshotFile& file) {
  auto reader = SnapshotReader::open(directory, file);
  if (!reader) {
    return std::unexpected(reader.error());
  }
  const auto wave = reader->next_wave();
  if (!wave) {
    return std::unexpected(wave.error());
  }
  if (wave->blocks.empty()) {
    return damaged(file, wave->offset, Error{ErrorCode::corrupt, "no item"});
  }
  const auto block = formats::open_block(wave->blocks.front());
  if (!block) {
    return damaged(file, wave->offset, block.error());
  }
  const Result<WallTime> time = directory.format().read_time(*block);
  if (!time) {
    return damaged(file, wave->offset, time.error());
  }
  return SnapshotBeginning{.header = reader->header(), .time = *time};
}

Result<formats::SnapshotHeader> verify_snapshot(DataDirectory& directory, const SnapshotFile& file) {
  auto reader = SnapshotReader::open(directory, file);
  if (!reader) {
    return std::unexpected(reader.error());
  }
  for (;;) {
    const auto wave = reader->next_wave();
    if (!wave) {
      return std::unexpected(wave.error());
    }
    if (wave->blocks.empty()) {
      const Result<void> verified = verify_attachments(*reader, {});
      return verified ? Result<formats::SnapshotHeader>(reader->header()) : std::unexpected(verified.error());
    }
  }
}

Result<SnapshotScan> scan_snapshot(DataDirectory& directory, const SnapshotFile& file, bool is_scrubbing) {
  auto opened = SnapshotReader::open(directory, file, is_scrubbing);
  if (!opened) {
    return std::unexpected(opened.error());
  }
  return SnapshotScan([reader = std::move(*opened), is_scrubbing]() mutable -> Result<std::uint64_t> {
    const Result<SnapshotReader::Wave> wave = reader.next_wave();
    if (!wave) {
      return std::unexpected(wave.error());
    }
    return wave->blocks.empty() ? reader.check_attachments(!is_scrubbing) : reader.offset() - wave->offset;
  });
}

}  // namespace quorate::storage
