#include "programs/server/disk/history_archive.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <functional>
#include <utility>

#include "replicated_log/storage/posix_disk.hpp"
#include "support/net/clock.hpp"

namespace quorate::server {
namespace {

constexpr std::size_t tar_block_bytes = 512;
constexpr std::size_t tar_name_bytes_max = 90;
constexpr std::uint64_t tar_piece_bytes = 256U << 10;

// The ustar header of a regular file that only its owner may read. The offsets are those of POSIX.
std::string tar_header(const std::string& name, std::uint64_t bytes) {
  std::string header(tar_block_bytes, '\0');
  const auto put = [&header](std::size_t offset, const std::string& text) {
    std::ranges::copy(text, header.data() + offset);
  };
  put(0, name);
  put(100, "0000600");
  put(108, "0000000");
  put(116, "0000000");
  put(124, fmt::format("{:011o}", bytes));
  put(136, fmt::format("{:011o}", raw(net::wall_now()) / 1000));
  put(148, "        0");  // The checksum counts itself as spaces, and is followed by the type.
  put(257, "ustar");
  put(263, "00");
  unsigned sum = 0;
  for (const char each : header) {
    sum += static_cast<unsigned char>(each);
  }
  put(148, fmt::format("{:07o}", sum));
  return header;
}

}  // namespace

Result<HistoryArchive> HistoryArchive::open(const std::string& directory) {
  storage::PosixDisk disk;
  HistoryArchive archive;
  if (!disk.exists(directory).value_or(true)) {
    return archive;
  }
  Result<std::vector<std::string>> names = disk.list(directory);
  if (!names) {
    return std::unexpected(names.error());
  }
  std::erase_if(*names, [](const std::string& name) {
    return name.size() > tar_name_bytes_max || (!name.ends_with(".journal") && !name.ends_with(".corrections"));
  });
  std::ranges::sort(*names, std::greater());
  archive.directory_ = directory;
  archive.names_ = std::move(*names);
  return archive;
}

Result<std::string> HistoryArchive::next_piece() {
  if (sent_ == bytes_) {
    return next_header();
  }
  std::string piece(std::min(tar_piece_bytes, bytes_ - sent_), '\0');
  const Result<std::size_t> got = file_->read(sent_, piece);
  if (!got || *got != piece.size()) {
    return failure(ErrorCode::io, got ? "a file has become shorter" : got.error().message);
  }
  sent_ += piece.size();
  piece.resize((piece.size() + tar_block_bytes - 1) / tar_block_bytes * tar_block_bytes);
  return piece;
}

Result<std::string> HistoryArchive::next_header() {
  while (!names_.empty()) {
    const std::string name = std::move(names_.back());
    names_.pop_back();
    Result<std::unique_ptr<storage::File>> file = storage::open_for_reading(directory_ + "/" + name);
    if (!file && file.error().code == ErrorCode::not_found) {
      continue;  // It has expired meanwhile.
    }
    const Result<std::uint64_t> bytes = file ? (*file)->size() : std::unexpected(file.error());
    if (!bytes) {
      return std::unexpected(bytes.error());
    }
    file_ = std::move(*file);
    bytes_ = *bytes;
    sent_ = 0;
    return tar_header("history/" + name, bytes_);
  }
  return std::string(std::exchange(has_ended_, true) ? 0 : 2 * tar_block_bytes, '\0');
}

}  // namespace quorate::server
