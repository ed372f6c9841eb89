#include "replicated_log/host/disk/loss_files.hpp"

#include <charconv>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>

#include "replicated_log/storage/directory/data_directory.hpp"
#include "replicated_log/storage/directory/lineage_file.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/whole_file.hpp"
#include "support/base/checksum.hpp"

namespace quorate::host {

namespace {

using Numbers = std::vector<std::uint64_t>;

constexpr const char* departure_name = "accepted-loss";
constexpr const char* repair_peers_name = "repair-peers";
constexpr std::uint64_t numbers_version = 1;
constexpr std::size_t numbers_bytes_max = 8192;

std::string with_checksum(const Numbers& numbers) {
  const std::string line = fmt::format("{}\n", fmt::join(numbers, " "));
  return fmt::format("{}checksum {:016x}\n", line, checksum(line));
}

Result<void> write_numbers(storage::Disk& disk, const std::string& directory, const char* name, Numbers numbers) {
  numbers.insert(numbers.begin(), numbers_version);
  const auto written = storage::write_whole_file(disk, directory, name, with_checksum(numbers));
  return written ? Result<void>{} : std::unexpected(written.error());
}

// Empty if the file is absent or damaged.
Result<Numbers> read_numbers(storage::Disk& disk, const std::string& directory, const char* name) {
  const std::string path = directory + "/" + name;
  const Result<std::optional<std::string>> file = storage::read_small_file(disk, path, numbers_bytes_max);
  if (!file && !storage::is_damage(file.error())) {
    return std::unexpected(file.error());
  }
  const std::string text = file.value_or(std::nullopt).value_or("");
  Numbers numbers;
  const char* const end = text.data() + text.size();
  for (const char* at = text.data(); at != end;) {
    std::uint64_t number = 0;
    const std::from_chars_result read = std::from_chars(at, end, number);
    if (read.ec != std::errc{} || read.ptr == end) {
      break;
    }
    numbers.push_back(number);
    at = read.ptr + 1;
  }
  if (numbers.empty() || text != with_checksum(numbers)) {
    return Numbers();
  }
  if (numbers.front() > numbers_version) {
    return failure(ErrorCode::unsupported, path + " was written by a newer version of Quorate");
  }
  numbers.erase(numbers.begin());
  return numbers;
}

}  // namespace

Result<void> write_departure(storage::Disk& disk, const std::string& directory, const Departure& departure) {
  return write_numbers(
      disk, directory, departure_name,
      {departure.cluster.high, departure.cluster.low, departure.incarnation, raw(departure.last.term),
       raw(departure.last.index), encoded(departure.follows), static_cast<std::uint64_t>(raw(departure.time))});
}

Result<std::optional<Departure>> read_departure(storage::Disk& disk, const std::string& directory) {
  constexpr std::size_t fields = 7;
  const Result<Numbers> read = read_numbers(disk, directory, departure_name);
  if (!read) {
    return std::unexpected(read.error());
  }
  const Numbers& numbers = *read;
  if (numbers.size() != fields) {
    return std::nullopt;
  }
  return Departure{.cluster = {.high = numbers[0], .low = numbers[1]},
                   .incarnation = numbers[2],
                   .last = {.term = Term{numbers[3]}, .index = Index{numbers[4]}},
                   .follows = NodeId{numbers[5]},
                   .time = WallTime{static_cast<std::int64_t>(numbers[6])}};
}

Result<void> remove_departure(storage::Disk& disk, const std::string& directory) {
  return storage::remove_files(disk, directory, departure_name);
}

Result<void> write_repair_peers(storage::Disk& disk, const std::string& directory, const RepairPeers& peers) {
  Numbers numbers{encoded(peers.objector)};
  for (const NodeId voter : peers.voters) {
    numbers.push_back(encoded(voter));
  }
  return write_numbers(disk, directory, repair_peers_name, std::move(numbers));
}

Result<std::optional<RepairPeers>> read_repair_peers(storage::Disk& disk, const std::string& directory) {
  const Result<Numbers> numbers = read_numbers(disk, directory, repair_peers_name);
  if (!numbers) {
    return std::unexpected(numbers.error());
  }
  if (numbers->empty()) {
    return std::nullopt;
  }
  RepairPeers peers{.voters = {}, .objector = NodeId{numbers->front()}};
  for (std::size_t at = 1; at < numbers->size(); ++at) {
    peers.voters.push_back(NodeId{(*numbers)[at]});
  }
  return peers;
}

Result<void> write_origin(storage::Disk& disk, const std::string& directory, const Origin& origin) {
  const formats::DataEnd& end = origin.end;
  if (const auto written = storage::write_whole_file(disk, directory, storage::origin_lineage_file_name,
                                                     formats::encode_ancestry(end.ancestry, origin.incarnation));
      !written) {
    return std::unexpected(written.error());
  }
  return write_numbers(disk, directory, storage::origin_file_name,
                       {origin.incarnation, end.cluster, raw(end.term), raw(end.index), end.zxid, end.time_ms});
}

Result<std::optional<Origin>> read_origin(storage::Disk& disk, const std::string& directory) {
  constexpr std::size_t fields = 6;
  const Result<Numbers> read = read_numbers(disk, directory, storage::origin_file_name);
  if (!read) {
    return std::unexpected(read.error());
  }
  const Numbers& numbers = *read;
  if (numbers.size() != fields) {
    return std::nullopt;
  }
  const auto ancestry = storage::read_small_file(disk, directory + "/" + storage::origin_lineage_file_name,
                                                 storage::lineage_file_bytes_max);
  return Origin{
      .incarnation = numbers[0],
      .end = {.cluster = numbers[1],
              .term = Term{numbers[2]},
              .index = Index{numbers[3]},
              .zxid = numbers[4],
              .time_ms = numbers[5],
              .ancestry = formats::decode_ancestry(ancestry.value_or(std::nullopt).value_or(""), numbers[0])}};
}

}  // namespace quorate::host
