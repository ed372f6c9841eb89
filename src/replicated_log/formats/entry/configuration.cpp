#include "replicated_log/formats/entry/configuration.hpp"

#include <algorithm>
#include <utility>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/formats/quorum_groups.hpp"
#include "support/base/ensure.hpp"

namespace quorate::formats {

namespace {

constexpr std::uint8_t configuration_version = 1;
constexpr std::uint8_t leaves_automatically_flag = 1;
constexpr std::uint64_t groups_extension = 1;

constexpr std::size_t member_bytes_max = 10 + 8 + 8 + 1 + 2 + member_address_bytes_max;
constexpr std::size_t member_bytes_min = 1 + 1 + 8 + 8 + 1 + 1;  // Includes the length prefix.
constexpr std::size_t removed_bytes_min = 1 + 8 + 8;
constexpr std::size_t removed_bytes_max = 10 + 8 + 8;
static_assert(2 + 3 * 2 + configuration_members_max * (2 + member_bytes_max + 10) +
                      removed_members_max * removed_bytes_max + 2 * configuration_members_max * 30 <=
                  configuration_bytes_max,
              "the largest configuration fits");

bool is_leaving_vote(raft::MemberRole role) {
  return role == raft::MemberRole::voter_to_learner || role == raft::MemberRole::leaving;
}

void pack_member(Packer& packer, const raft::Member& member) {
  packer.write_varint(encoded(member.id));
  packer.write_fixed64(member.incarnation_high);
  packer.write_fixed64(member.incarnation_low);
  packer.write_byte(std::to_underlying(member.role));
  packer.write_sized(member.address);
}

raft::Member read_member(Unpacker& outer) {
  Unpacker unpacker(outer.read_sized());
  raft::Member member;
  member.id = NodeId{unpacker.read_varint()};
  member.incarnation_high = unpacker.read_fixed64();
  member.incarnation_low = unpacker.read_fixed64();
  const std::uint8_t role = unpacker.read_byte();
  member.role = raft::MemberRole{role};
  member.address = unpacker.read_raw(unpacker.read_varint_up_to(member_address_bytes_max));
  if (!unpacker.ok()) {
    outer.fail();
  } else if (role < std::to_underlying(raft::MemberRole::voter) ||
             role > std::to_underlying(raft::MemberRole::leaving)) {
    outer.fail_unknown("a member's role");
  } else if (!unpacker.finished()) {
    outer.fail_unknown("a member's field");
  }
  return member;
}

std::size_t read_bounded_count(Unpacker& unpacker, std::size_t element_bytes_min, std::size_t limit) {
  const std::size_t count = unpacker.read_count(element_bytes_min);
  if (count > limit) {
    unpacker.fail();
    return 0;
  }
  return count;
}

raft::Configuration read_configuration(Unpacker& unpacker) {
  raft::Configuration configuration;
  const std::uint8_t flags = unpacker.read_byte();
  if ((flags & ~leaves_automatically_flag) != 0) {
    unpacker.fail_unknown("a configuration's flag");
  }
  configuration.leaves_automatically = (flags & leaves_automatically_flag) != 0;
  std::size_t left = read_bounded_count(unpacker, member_bytes_min, configuration_members_max);
  for (; left > 0 && unpacker.ok(); --left) {
    configuration.members.push_back(read_member(unpacker));
  }
  left = read_bounded_count(unpacker, 1, configuration_members_max);
  for (; left > 0 && unpacker.ok(); --left) {
    configuration.outgoing.push_back(NodeId{unpacker.read_varint()});
  }
  left = read_bounded_count(unpacker, removed_bytes_min, removed_members_max);
  for (; left > 0 && unpacker.ok(); --left) {
    raft::RemovedMember removed;
    removed.id = NodeId{unpacker.read_varint()};
    removed.incarnation_high = unpacker.read_fixed64();
    removed.incarnation_low = unpacker.read_fixed64();
    configuration.removed.push_back(removed);
  }
  if (const std::optional<ByteView> bytes = take_extension(unpacker, groups_extension)) {
    Unpacker extension(*bytes);
    configuration.groups = unpack_groups(extension);
    configuration.outgoing_groups = unpack_groups(extension);
    if (!extension.finished() || !raft::has_groups(configuration)) {
      unpacker.fail();
    }
  }
  read_no_extensions(unpacker, "a configuration's extension");
  return configuration;
}

}  // namespace

std::string_view broken_rule(const raft::Configuration& configuration) {
  const auto& members = configuration.members;
  const auto& outgoing = configuration.outgoing;
  const auto is_outgoing = [&](NodeId id) { return std::ranges::binary_search(outgoing, id); };
  if (members.empty() || members.front().id == NodeId{}) {
    return "no members, or one without an id";
  }
  if (std::ranges::adjacent_find(members, std::ranges::greater_equal{}, &raft::Member::id) != members.end() ||
      std::ranges::adjacent_find(outgoing, std::ranges::greater_equal{}) != outgoing.end() ||
      std::ranges::adjacent_find(configuration.removed, std::ranges::greater_equal{}) != configuration.removed.end()) {
    return "ids that are not ascending";
  }
  const bool all_known = std::ranges::all_of(
      outgoing, [&](NodeId id) { return std::ranges::binary_search(members, id, {}, &raft::Member::id); });
  if (!all_known) {
    return "an outgoing voter that is no member";
  }
  if (outgoing.empty() && !configuration.outgoing_groups.empty()) {
    return "outgoing groups without outgoing voters";
  }
  const bool all_outgoing = std::ranges::all_of(
      members, [&](const raft::Member& member) { return !is_leaving_vote(member.role) || is_outgoing(member.id); });
  return all_outgoing ? std::string_view{} : "a departing voter that is not a voter";
}

bool has_extended_ids(const raft::Configuration& configuration) {
  return std::ranges::any_of(configuration.members, is_extended, &raft::Member::id) ||
         std::ranges::any_of(configuration.removed, is_extended, &raft::RemovedMember::id);
}

void encode_configuration(std::string& out, const raft::Configuration& configuration) {
  ensure(broken_rule(configuration).empty(), "only a valid configuration is encoded");
  ensure(configuration.members.size() <= configuration_members_max, "the member count is within its limit");
  ensure(configuration.removed.size() <= removed_members_max, "removed members are bounded");
  Packer packer(out);
  packer.write_byte(configuration_version);
  packer.write_byte(configuration.leaves_automatically ? leaves_automatically_flag : 0);
  packer.write_varint(configuration.members.size());
  std::string record;
  for (const raft::Member& member : configuration.members) {
    ensure(member.address.size() <= member_address_bytes_max, "a server line is within its size limit");
    record.clear();
    Packer member_packer(record);
    pack_member(member_packer, member);
    packer.write_sized(record);
  }
  packer.write_varint(configuration.outgoing.size());
  for (const NodeId id : configuration.outgoing) {
    packer.write_varint(encoded(id));
  }
  packer.write_varint(configuration.removed.size());
  for (const raft::RemovedMember& removed : configuration.removed) {
    packer.write_varint(encoded(removed.id));
    packer.write_fixed64(removed.incarnation_high);
    packer.write_fixed64(removed.incarnation_low);
  }
  if (raft::has_groups(configuration)) {
    record.clear();
    Packer extension(record);
    pack_groups(extension, configuration.groups);
    pack_groups(extension, configuration.outgoing_groups);
    packer.write_varint(groups_extension);
    packer.write_sized(record);
  }
}

Result<raft::Configuration> decode_configuration(ByteView bytes) {
  if (bytes.size() > configuration_bytes_max) {
    return failure(ErrorCode::corrupt, "configuration: beyond the size limit");
  }
  Unpacker unpacker(bytes);
  const std::uint8_t version = unpacker.read_byte();
  if (unpacker.ok() && version != configuration_version) {
    return newer_than_known("configuration", "version " + std::to_string(version));
  }
  raft::Configuration configuration = read_configuration(unpacker);
  if (!unpacker.finished()) {
    return undecodable(unpacker, "configuration", "a field");
  }
  if (const std::string_view rule = broken_rule(configuration); !rule.empty()) {
    return failure(ErrorCode::corrupt, "configuration: it names " + std::string(rule));
  }
  return configuration;
}

raft::ConfigurationCodec configuration_codec() {
  return raft::ConfigurationCodec{
      .encode =
          [](const raft::Configuration& configuration) {
            std::string bytes;
            encode_configuration(bytes, configuration);
            return Blob::adopt(std::move(bytes));
          },
      .decode = decode_configuration,
  };
}

}  // namespace quorate::formats
