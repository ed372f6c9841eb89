#include "simulation/sim/damage/file_damage.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <span>
#include <vector>

#include "replicated_log/storage/segment/old_sectors.hpp"

namespace quorate::sim {

namespace {

constexpr std::uint64_t damaged_block_bytes = 4096;

// Returns the file's length without trailing zeros, because most of a segment is usually unwritten.
std::uint64_t written_bytes(const Disk& disk, const std::string& path) {
  const std::string contents = path.ends_with(".log") ? without_old_sectors(disk.contents(path)) : disk.contents(path);
  return std::max<std::uint64_t>(contents.find_last_not_of('\0') + 1, 1);
}

// Lists the data files that are not empty. The newest log segment comes last.
std::vector<std::string> list_written_files(Disk& disk) {
  std::vector<std::string> files;
  for (const char* const directory : {"data", "data/snapshots", "data/salvage", "datalog/salvage", "datalog/log"}) {
    for (const std::string& name : disk.list(directory).value_or(std::vector<std::string>{})) {
      const std::string path = fmt::format("{}/{}", directory, name);
      const bool is_data = name == "identity" || name.starts_with("founding") || is_log_or_snapshot(name);
      if (is_data && !disk.contents(path).empty()) {
        files.push_back(path);
      }
    }
  }
  return files;
}

// Draws the offset to damage. Half of the draws hit the last three written blocks, because damage at the end of a log
// is the hardest to detect.
std::uint64_t draw_offset(std::uint64_t written, Prng& prng) {
  const std::uint64_t span = prng.chance(1, 2) ? written : std::min(written, (1 + prng.below(3)) * damaged_block_bytes);
  const std::uint64_t offset = written - 1 - prng.below(span);
  constexpr std::uint64_t short_record_bytes = 256;  // Aim at the start of a block, because the rest is often padding.
  return prng.chance(1, 4)
             ? offset
             : std::min(offset, offset / damaged_block_bytes * damaged_block_bytes + prng.below(short_record_bytes));
}

std::string replace_bytes(Disk& disk, const std::string& path, std::uint64_t offset, ByteView bytes,
                          std::string_view what) {
  const std::string now = disk.contents(path);
  bytes = bytes.substr(0, now.size() - offset);
  if (now.compare(offset, bytes.size(), bytes) == 0) {
    return {};
  }
  disk.overwrite(path, offset, bytes);
  return fmt::format("{} bytes at {} are {}", bytes.size(), offset, what);
}

std::string age_block(Disk& disk, const std::string& path, const Disk* earlier, Prng& prng) {
  const std::string now = disk.contents(path);
  const std::string before = earlier != nullptr && earlier->holds(path) ? earlier->contents(path) : std::string();
  std::vector<std::uint64_t> changed;
  for (std::uint64_t offset = 0; offset < std::min(now.size(), before.size()); offset += damaged_block_bytes) {
    if (now.compare(offset, damaged_block_bytes, before, offset, damaged_block_bytes) != 0) {
      changed.push_back(offset);
    }
  }
  if (changed.empty()) {
    return {};
  }
  const std::uint64_t offset = prng.chance(1, 2) ? changed.back() : changed[prng.below(changed.size())];
  return replace_bytes(disk, path, offset, ByteView(before).substr(offset, damaged_block_bytes), "old ones");
}

std::string misplace_block(Disk& disk, const std::string& path, std::uint64_t offset, const std::string& source,
                           Prng& prng) {
  const std::string from = disk.contents(source);
  const std::uint64_t at = prng.below(written_bytes(disk, source)) / damaged_block_bytes * damaged_block_bytes;
  return replace_bytes(disk, path, offset, ByteView(from).substr(at, damaged_block_bytes),
                       fmt::format("those of {} at {}", source, at));
}

}  // namespace

bool is_log_or_snapshot(std::string_view path) {
  return path.ends_with(".log") || path.ends_with(".snapshot") || path.ends_with(".attached");
}

std::string without_old_sectors(std::string file) {
  const std::size_t bytes = storage::bytes_before_table(file.size());
  storage::blank_old_sectors(ByteView(file).substr(bytes), std::span(file).first(bytes));
  file.resize(bytes);
  return file;
}

DamageDone damage_file(Disk& disk, const Disk* earlier, Damage how, Prng& prng) {
  const std::vector<std::string> files = list_written_files(disk);
  if (files.empty()) {
    return {};
  }
  const std::string& path = prng.chance(1, 2) ? files.back() : files[prng.below(files.size())];
  const std::uint64_t written = written_bytes(disk, path);
  const std::uint64_t offset = draw_offset(written, prng);
  const std::uint64_t sector = offset / Disk::sector_bytes * Disk::sector_bytes;
  const std::uint64_t block = offset / damaged_block_bytes * damaged_block_bytes;
  const std::uint64_t blocks =
      prng.chance(1, 2) ? written - block : std::min(written - block, (1 + prng.below(2)) * damaged_block_bytes);
  DamageDone done{.path = path, .words = {}, .leaves_blank = how >= Damage::block && how <= Damage::stale};
  switch (how) {
    case Damage::bit:
      disk.corrupt(path, offset, static_cast<std::uint8_t>(1U << prng.below(8)));
      done.words = fmt::format("a bit at {}", offset);
      break;
    case Damage::garbage: {
      std::string noise(Disk::sector_bytes, '\0');
      std::ranges::generate(noise, [&prng] { return static_cast<char>(prng.below(256)); });
      done.words = replace_bytes(disk, path, sector, noise, "noise");
      break;
    }
    case Damage::sector:
      disk.fail_reads(path, sector, block + blocks);
      done.words = fmt::format("unreadable from {} to {}", sector, block + blocks);
      break;
    case Damage::block:
      done.words = misplace_block(disk, path, block, files[prng.below(files.size())], prng);
      break;
    case Damage::zeros:
      done.words = replace_bytes(disk, path, block, std::string(blocks, '\0'), "zeros");
      break;
    case Damage::stale:
      done.words = age_block(disk, path, earlier, prng);
      break;
    case Damage::length:
      disk.cut_off(path, prng.chance(1, 2) ? block : offset);
      done.words = fmt::format("cut off at about {}", offset);
      break;
    case Damage::file:
      disk.erase(path);
      done.words = "gone";
      break;
  }
  return done;
}

}  // namespace quorate::sim
