#include "replicated_log/storage/directory/founding_file.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <utility>

#include "replicated_log/formats/disk/founding_record.hpp"
#include "replicated_log/storage/disk_error.hpp"
#include "replicated_log/storage/whole_file.hpp"

namespace quorate::storage {

namespace {

constexpr const char* record_name = "founding";
constexpr const char* copy_name = "founding-copy";

Result<std::optional<paxos::FoundingState>> read_record(const DataDirectory& directory, const char* name) {
  const std::string path = directory.paths().data + "/" + name;
  const auto present = directory.disk().exists(path);
  if (!present) {
    return std::unexpected(present.error());
  }
  if (!*present) {
    return std::nullopt;
  }
  const auto file = directory.disk().open(path, Disk::Open::existing);
  if (!file) {
    return std::unexpected(file.error());
  }
  std::string bytes(
      std::min<std::uint64_t>((*file)->size().value_or(UINT64_MAX), formats::founding_record_bytes_max + 1), '\0');
  const auto got = try_twice([&] { return (*file)->read_uncached(0, bytes); });
  if (!got) {
    return failure(is_unreadable(got.error()) ? ErrorCode::corrupt : got.error().code,
                   fmt::format("{}: {}", path, got.error().message));
  }
  bytes.resize(*got);
  auto state = formats::decode_founding_record(bytes);
  if (!state) {
    return failure(state.error().code, fmt::format("{}: {}", path, state.error().message));
  }
  return std::move(*state);
}

Result<void> write_record(const DataDirectory& directory, const char* name, const paxos::FoundingState& state) {
  std::string bytes;
  formats::encode_founding_record(bytes, state);
  const auto written = write_whole_file(directory.disk(), directory.paths().data, name, bytes);
  return written ? Result<void>{} : std::unexpected(written.error());
}

// Whether the record names this directory's cluster. The copy may name another one, because earlier releases leave it
// behind when they set the data aside.
bool is_of_member(const Result<std::optional<paxos::FoundingState>>& read, const Identity& identity) {
  const paxos::ClusterId own{.high = identity.cluster_high, .low = identity.cluster_low};
  return read && *read && (*read)->cluster && (*read)->cluster->id == own;
}

}  // namespace

Result<std::optional<paxos::FoundingState>> read_founding(const DataDirectory& directory) {
  Result<std::optional<paxos::FoundingState>> record = read_record(directory, record_name);
  if (record ? record->has_value() : record.error().code == ErrorCode::unsupported) {
    return record;
  }
  Result<std::optional<paxos::FoundingState>> copy = read_record(directory, copy_name);
  // The copy's error must not be ignored. With no record at all, a member would be taken for a server that began
  // standalone.
  if (!copy && (is_environmental(copy.error()) || (record && directory.identity().cluster_high != 0))) {
    return copy;
  }
  const bool is_nameless = directory.identity().incarnation_high == 0 && directory.identity().incarnation_low == 0;
  return is_of_member(copy, directory.identity()) || (is_nameless && copy && *copy) ? std::move(copy)
                                                                                    : std::move(record);
}

Result<paxos::FoundingState> founding_state(const DataDirectory& directory, const std::string& own_address) {
  Result<std::optional<paxos::FoundingState>> read = read_founding(directory);
  if (!read) {
    return std::unexpected(read.error());
  }
  paxos::FoundingState state = std::move(*read).value_or(paxos::FoundingState{});
  if (state.restore.backup) {
    return state;  // In a restored directory, the identity's cluster id is only a proposal.
  }
  const Identity& identity = directory.identity();
  const paxos::ClusterId cluster{.high = identity.cluster_high, .low = identity.cluster_low};
  if (state.cluster && cluster != paxos::ClusterId{} && state.cluster->id != cluster) {
    return failure(ErrorCode::corrupt, directory.paths().data +
                                           " holds the bootstrap record of one cluster and the identity of " +
                                           "another: files from two data directories were mixed");
  }
  if (!state.cluster && cluster != paxos::ClusterId{}) {
    state = paxos::FoundingState{};
    state.cluster = paxos::Cluster{
        .id = cluster,
        .founders = {{.seat = {.id = identity.node,
                               .incarnation = {.high = identity.incarnation_high, .low = identity.incarnation_low}},
                      .address = own_address}}};
  }
  return state;
}

raft::Configuration founders_configuration(const paxos::Cluster& cluster) {
  raft::Configuration configuration;
  for (const paxos::Founder& founder : cluster.founders) {
    configuration.members.push_back(raft::Member{.id = founder.seat.id,
                                                 .incarnation_high = founder.seat.incarnation.high,
                                                 .incarnation_low = founder.seat.incarnation.low,
                                                 .role = raft::MemberRole::voter,
                                                 .address = founder.address});
  }
  return configuration;
}

Result<void> write_founding(const DataDirectory& directory, const paxos::FoundingState& state) {
  return write_record(directory, record_name, state);
}

Result<std::optional<std::string>> scrub_founding(const DataDirectory& directory, const paxos::FoundingState& state,
                                                  bool had_copy) {
  std::optional<std::string> fault;
  for (const char* const name : {record_name, copy_name}) {
    const Result<std::optional<paxos::FoundingState>> read = read_record(directory, name);
    if (is_of_member(read, directory.identity())) {
      continue;
    }
    if (!read && is_environmental(read.error())) {
      return std::unexpected(read.error());
    }
    if (!read || name == record_name || had_copy) {
      fault = read ? fmt::format("{}/{} is gone, or is another cluster's", directory.paths().data, name)
                   : read.error().message;
    }
    if (const Result<void> written = write_record(directory, name, state); !written) {
      return std::unexpected(written.error());
    }
  }
  return fault;
}

}  // namespace quorate::storage
