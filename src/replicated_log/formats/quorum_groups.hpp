#pragma once

// The forms of a quorum system's groups: ZooKeeper's lines `group.G` and `weight.N` (operations 8.5), and the bytes of
// configurations and messages. A reconfig runs this code on every replica, so a change of its results needs a feature
// level.

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "replicated_log/formats/packing.hpp"
#include "replicated_log/formats/server_line.hpp"
#include "support/base/quorum_system.hpp"
#include "support/base/result.hpp"

namespace quorate::formats {

// Returns the quorum system of the voters among `servers`.
[[nodiscard]] QuorumSystem quorums_of(std::span<const ServerLine> servers, const QuorumGroups& groups);

// Collects the group and weight lines of a configuration, and interprets them as ZooKeeper does.
class GroupLines {
 public:
  // Returns whether a key, or a whole line, is one for this class.
  [[nodiscard]] static bool takes(std::string_view key) {
    return key.starts_with("group.") || key.starts_with("weight.");
  }
  // Collects the lines of a text in which newlines or commas separate them, and skips all others.
  [[nodiscard]] static GroupLines in(std::string_view text);

  // A later line replaces an earlier one with the same key.
  void add(std::string_view key, std::string_view value) {
    lines_.insert_or_assign(std::string(key), std::string(value));
  }
  [[nodiscard]] bool empty() const { return lines_.empty(); }
  // Returns the ids that have a weight line.
  [[nodiscard]] std::vector<std::uint64_t> weighted_ids() const;
  // Returns the groups for these voters, or none if the lines amount to plain majorities. Error: invalid, with a
  // message that names the line and the remedy.
  [[nodiscard]] Result<QuorumGroups> resolve(const std::vector<NodeId>& voters) const;

 private:
  std::map<std::string, std::string> lines_;
};

// Returns the lines as ZooKeeper prints them, each with a newline before it.
[[nodiscard]] std::string group_lines(const QuorumGroups& groups);
// Returns the lines on one line and without the weights of 1, or "plain majorities".
[[nodiscard]] std::string describe_groups(const QuorumGroups& groups);

void pack_groups(Packer& packer, const QuorumGroups& groups);
// Fails the unpacker unless the groups are well-formed.
[[nodiscard]] QuorumGroups unpack_groups(Unpacker& unpacker);

}  // namespace quorate::formats
