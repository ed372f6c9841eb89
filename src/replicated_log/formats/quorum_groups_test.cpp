#include "replicated_log/formats/quorum_groups.hpp"

#include <fstream>
#include <gtest/gtest.h>

#include "support/base/text.hpp"

namespace quorate::formats {
namespace {

// Returns the answer in the form of testdata/quorums.tsv.
std::string quorum_table(std::uint64_t voters, std::string_view lines) {
  QuorumSystem system;
  for (std::uint64_t id = 1; id <= voters; ++id) {
    system.voters.push_back(NodeId{id});
  }
  const Result<QuorumGroups> groups = GroupLines::in(lines).resolve(system.voters);
  if (!groups) {
    return "refused";
  }
  system.groups = *groups;
  EXPECT_EQ(GroupLines::in(group_lines(*groups)).resolve(system.voters), *groups) << lines;
  std::string table;
  for (const std::vector<NodeId>& subset : system.subsets()) {
    EXPECT_TRUE(!system.is_quorum(subset) || system.meets_every_quorum(subset)) << lines;
    table += system.is_quorum(subset) ? '1' : '0';
  }
  return table;
}

TEST(GroupLines, give_the_quorums_that_zookeeper_gives) {
  const std::string here = __FILE__;
  std::ifstream file(here.substr(0, here.rfind('/')) + "/testdata/quorums.tsv");
  std::size_t rows = 0;
  for (std::string line; std::getline(file, line);) {
    if (const auto fields = split(line, '\t'); !line.starts_with('#')) {
      // Lines without any quorum are refused here (operations 8.5).
      EXPECT_EQ(quorum_table(std::stoul(line), fields.at(1)), fields.at(2).contains('1') ? fields[2] : "refused")
          << line;
      ++rows;
    }
  }
  EXPECT_GT(rows, 100U);
}

TEST(GroupLines, that_amount_to_majorities_are_no_change) {
  for (const char* lines : {"group.1=1,group.2=2,group.3=3", "group.1=1:2:3,weight.1=2,weight.2=2", "weight.1=1"}) {
    EXPECT_EQ(GroupLines::in(lines).resolve({NodeId{1}, NodeId{2}, NodeId{3}}), QuorumGroups()) << lines;
  }
}

TEST(GroupLines, refuse_malformed_lines) {
  EXPECT_EQ(quorum_table(4, "group.1=1:2,group.1=3:4"), "refused") << "a typo must not turn the groups off";
  for (const std::string line : {"weight.1=-1", "weight.1=x", "weight.1", "weight.x=2", "weight.1=9007199254740993",
                                 "group.2=3;4", "group.=3"}) {
    EXPECT_EQ(quorum_table(2, "group.1=1:2," + line), "refused") << line;
  }
}

}  // namespace
}  // namespace quorate::formats
