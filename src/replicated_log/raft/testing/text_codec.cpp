// Defines test_codec(), which stores a configuration as short text. The real format lies in a module above this one.

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "replicated_log/raft/testing/cluster.hpp"

namespace quorate::raft::testing {
namespace {

// One character a field; a test has few servers.
std::string text_of(const Configuration& configuration) {
  std::string text;
  for (const Member& member : configuration.members) {
    text += static_cast<char>('a' + raw(member.id));
    text += static_cast<char>('0' + std::to_underlying(member.role));
    text += static_cast<char>('0' + member.incarnation_low);
  }
  text += configuration.leaves_automatically ? '|' : '/';
  for (const NodeId id : configuration.outgoing) {
    text += static_cast<char>('a' + raw(id));
  }
  text += '|';
  for (const RemovedMember& removed : configuration.removed) {
    text += static_cast<char>('a' + raw(removed.id));
    text += static_cast<char>('0' + removed.incarnation_low);
  }
  for (const QuorumGroups* groups : {&configuration.groups, &configuration.outgoing_groups}) {
    for (const GroupMember& each : *groups) {
      text += groups == &configuration.groups ? '+' : '-';
      text += static_cast<char>('a' + raw(each.server));
      text += static_cast<char>('0' + each.group);
      text += static_cast<char>('0' + each.weight);
    }
  }
  return text;
}

NodeId id_of(char letter) {
  return NodeId{static_cast<std::uint32_t>(letter - 'a')};
}

Configuration configuration_of(ByteView text) {
  Configuration configuration;
  std::size_t at = 0;
  for (; text[at] != '|' && text[at] != '/'; at += 3) {
    configuration.members.push_back(Member{.id = id_of(text[at]),
                                           .incarnation_low = static_cast<std::uint64_t>(text[at + 2] - '0'),
                                           .role = static_cast<MemberRole>(text[at + 1] - '0')});
  }
  configuration.leaves_automatically = text[at] == '|';
  for (++at; text[at] != '|'; ++at) {
    configuration.outgoing.push_back(id_of(text[at]));
  }
  for (++at; at < text.size() && text[at] != '+' && text[at] != '-'; at += 2) {
    configuration.removed.push_back(
        RemovedMember{.id = id_of(text[at]), .incarnation_low = static_cast<std::uint64_t>(text[at + 1] - '0')});
  }
  for (; at < text.size(); at += 4) {
    (text[at] == '+' ? configuration.groups : configuration.outgoing_groups)
        .push_back({.server = id_of(text[at + 1]),
                    .group = static_cast<std::uint64_t>(text[at + 2] - '0'),
                    .weight = static_cast<std::uint64_t>(text[at + 3] - '0')});
  }
  return configuration;
}

}  // namespace

ConfigurationCodec test_codec() {
  return ConfigurationCodec{
      .encode = [](const Configuration& configuration) { return Blob::adopt(text_of(configuration)); },
      .decode = [](ByteView bytes) { return Result<Configuration>(configuration_of(bytes)); },
  };
}

}  // namespace quorate::raft::testing
