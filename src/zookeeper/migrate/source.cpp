#include "zookeeper/migrate/source.hpp"

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <dirent.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <memory>
#include <span>
#include <sys/mman.h>
#include <sys/stat.h>
#include <system_error>
#include <tuple>
#include <unistd.h>
#include <utility>
#include <vector>

#include "support/base/checksum.hpp"
#include "support/base/generic/immovable.hpp"
#include "support/base/text.hpp"

namespace quorate::migrate {

namespace {

std::unexpected<Error> cannot_read(const std::string& path, int number) {
  return failure(number == ENOENT ? ErrorCode::not_found : ErrorCode::io,
                 fmt::format("cannot read {}: {}", path, std::generic_category().message(number)));
}

// Used instead of storage::Disk, which opens files for writing. ZooKeeper's files may be read-only.
class ReadOnlyFile : private Immovable {
 public:
  explicit ReadOnlyFile(const std::string& path)
      : path_(path), number_(::open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK)), error_(errno) {}
  ~ReadOnlyFile() {
    if (number_ >= 0) {
      ::close(number_);
    }
  }

  Result<std::size_t> size() const {
    struct stat facts{};
    if (number_ < 0 || ::fstat(number_, &facts) != 0) {
      return cannot_read(path_, number_ < 0 ? error_ : errno);
    }
    if (!S_ISREG(facts.st_mode)) {
      return failure(ErrorCode::io, path_ + " is not a regular file");
    }
    return static_cast<std::size_t>(facts.st_size);
  }

  void seek(std::size_t offset) const { (void)::lseek(number_, static_cast<off_t>(offset), SEEK_SET); }

  // Fills `into`, unless the file ends first. Returns the number of bytes read.
  Result<std::size_t> read(std::span<char> into) const {
    std::size_t filled = 0;
    while (filled < into.size()) {
      const ssize_t got = ::read(number_, into.data() + filled, into.size() - filled);
      if (got == 0) {
        break;
      }
      if (got < 0 && errno != EINTR) {
        return cannot_read(path_, errno);
      }
      filled += static_cast<std::size_t>(std::max<ssize_t>(got, 0));
    }
    return filled;
  }

 private:
  std::string path_;
  int number_;
  int error_;
};

// Requests huge pages for a large read buffer. With small pages, the page faults take longer than the read itself.
void prefer_huge_pages(std::span<char> memory) {
  constexpr std::size_t huge_page_bytes = 2U << 20;
  void* start = memory.data();
  std::size_t bytes = memory.size();
  if (std::align(huge_page_bytes, huge_page_bytes, start, bytes) != nullptr) {
    (void)::madvise(start, bytes / huge_page_bytes * huge_page_bytes, MADV_HUGEPAGE);
  }
}

Result<std::uint64_t> hash_contents(const std::string& path, std::uint64_t hash) {
  const ReadOnlyFile file(path);
  std::string piece(256U << 10, '\0');
  Result<std::size_t> got = file.size();
  while (got && *got > 0) {
    got = file.read(piece);
    hash = checksum(ByteView(piece).substr(0, got.value_or(0)), hash);
  }
  return got ? Result<std::uint64_t>(hash) : std::unexpected(got.error());
}

Result<std::optional<std::uint32_t>> read_epoch(const std::string& path) {
  constexpr std::size_t text_bytes_max = 64;
  const Result<std::string> text = read_whole(path, text_bytes_max);
  if (!text) {
    return text.error().code == ErrorCode::not_found ? Result<std::optional<std::uint32_t>>(std::nullopt)
                                                     : std::unexpected(text.error());
  }
  // Early 3.4 releases overwrite this file in place, so a full disk can leave it empty. Return 0 in that case, and the
  // epoch is taken from the logs.
  if (text->find_first_not_of('\0') == std::string::npos) {
    return std::optional<std::uint32_t>(0);
  }
  const auto epoch = parse_number<std::uint32_t>(text->substr(0, text->find_last_not_of(" \r\n") + 1));
  if (!epoch) {
    return failure(ErrorCode::corrupt, path + " does not hold an epoch number");
  }
  return epoch;
}

std::uint64_t hash_name(const DataFile& file) {
  return checksum(ByteView(file.path).substr(file.path.rfind('/')));
}

std::string if_missing(const std::string& directory) {
  return ::access(directory.c_str(), F_OK) == 0 ? std::string() : directory;
}

// Rejects logs in dataDir or snapshots in dataLogDir, as ZooKeeper does. They show that the files were written with
// other settings.
Result<void> refuse_misplaced(const std::string& directory, std::string_view prefix) {
  const Result<std::vector<DataFile>> files = list_files(directory, prefix);
  if (files && !files->empty()) {
    return failure(ErrorCode::invalid,
                   fmt::format("{} is in the wrong directory: snapshots belong in dataDir and logs in dataLogDir; use "
                               "the settings that ZooKeeper ran with",
                               files->front().path));
  }
  return {};
}

}  // namespace

Result<std::string> read_whole(const std::string& path, std::size_t bytes_max) {
  const ReadOnlyFile file(path);
  const Result<std::size_t> size = file.size();
  if (!size) {
    return std::unexpected(size.error());
  }
  if (*size > bytes_max) {
    return failure(ErrorCode::refused, fmt::format("{} has {} bytes; the limit is {}", path, *size, bytes_max));
  }
  std::string bytes;
  Result<std::size_t> got;
  bytes.resize_and_overwrite(*size, [&](char* into, std::size_t /*capacity*/) {
    prefer_huge_pages({into, *size});
    got = file.read({into, *size});
    return got.value_or(0);
  });
  return got ? Result<std::string>(std::move(bytes)) : std::unexpected(got.error());
}

Result<std::string> read_part(const std::string& path, std::size_t offset, std::size_t bytes) {
  const ReadOnlyFile file(path);
  Result<std::size_t> got = file.size();
  std::string part(got && *got > offset ? std::min(bytes, *got - offset) : 0, '\0');
  if (!part.empty()) {
    file.seek(offset);
    got = file.read(part);
    part.resize(got.value_or(0));
  }
  return got ? Result<std::string>(std::move(part)) : std::unexpected(got.error());
}

Result<std::vector<DataFile>> list_files(const std::string& directory, std::string_view prefix) {
  std::vector<DataFile> files;
  const auto close = [](DIR* open) { ::closedir(open); };
  const std::unique_ptr<DIR, decltype(close)> listing(::opendir(directory.c_str()), close);
  if (!listing) {
    return errno == ENOENT ? Result<std::vector<DataFile>>(files) : cannot_read(directory, errno);
  }
  for (const dirent* entry = nullptr; errno = 0, (entry = ::readdir(listing.get())) != nullptr;) {
    const std::string_view name = entry->d_name;
    if (!name.starts_with(prefix)) {
      continue;
    }
    std::int64_t zxid = -1;
    const char* const end = name.data() + name.size();
    const std::string_view extension(std::from_chars(name.data() + prefix.size(), end, zxid, 16).ptr, end);
    if (zxid >= 0 && (extension.empty() || (prefix != "log." && (extension == ".gz" || extension == ".snappy")))) {
      files.push_back({.path = fmt::format("{}/{}", directory, name), .zxid = zxid});
    }
  }
  if (errno != 0) {
    return cannot_read(directory, errno);
  }
  std::ranges::sort(files, {}, [](const DataFile& file) { return std::tie(file.zxid, file.path); });
  return files;
}

Result<Epochs> read_epochs(const std::string& directory) {
  const bool is_sealed = read_part(directory + "/acceptedEpoch", 0, seal_opening.size()).value_or("") == seal_opening;
  const auto current = read_epoch(directory + "/currentEpoch");
  const auto accepted = read_epoch(fmt::format("{}/{}", directory, is_sealed ? sealed_epoch_name : "acceptedEpoch"));
  if (!current || !accepted) {
    return std::unexpected(current ? accepted.error() : current.error());
  }
  return Epochs{.current = *current, .accepted = std::max(accepted->value_or(0), current->value_or(0))};
}

Result<Source> open_source(const std::string& data_directory, const std::string& log_directory, std::size_t bytes_max) {
  const std::string data = data_directory + "/version-2";
  const std::string log = log_directory + "/version-2";
  auto snapshots = list_files(data, "snapshot.");
  auto logs = list_files(log, "log.");
  if (!snapshots || !logs) {
    return std::unexpected(snapshots ? logs.error() : snapshots.error());
  }
  const Result<Epochs> epochs = read_epochs(data);
  if (!epochs) {
    return std::unexpected(epochs.error());
  }
  if (data != log) {
    const Result<void> placed = refuse_misplaced(data, "log.");
    if (const Result<void> both = placed ? refuse_misplaced(log, "snapshot.") : placed; !both) {
      return std::unexpected(both.error());
    }
  }
  Source source{.files = {.snapshots = std::move(*snapshots),
                          .logs = std::move(*logs),
                          .read = [bytes_max](const std::string& path) { return read_whole(path, bytes_max); },
                          .missing_data_directory = if_missing(data),
                          .missing_log_directory = if_missing(log)},
                .current_epoch = epochs->current,
                .accepted_epoch = epochs->accepted,
                .fingerprint = {}};
  if (!source.files.snapshots.empty()) {
    const std::string both = fmt::format("{} {}", epochs->current.value_or(0), source.accepted_epoch);
    source.fingerprint.snapshots = checksum(both, hash_name(source.files.snapshots.back())) | 1U;
  }
  if (!source.files.logs.empty()) {
    const DataFile& newest = source.files.logs.back();
    const Result<std::uint64_t> hash = hash_contents(newest.path, hash_name(newest));
    if (!hash) {
      return std::unexpected(hash.error());
    }
    source.fingerprint.logs = *hash | 1U;
  }
  return source;
}

}  // namespace quorate::migrate
