#include "replicated_log/host/common/newer_members.hpp"

#include <gtest/gtest.h>

namespace quorate::host {
namespace {

formats::ServerReport member_ending_at(std::uint64_t index, std::uint64_t cluster = 7) {
  return {.server = NodeId{3},
          .state = formats::ServerReport::State::waiting,
          .directory = formats::ServerReport::Directory::own,
          .end = {.cluster = cluster, .term = Term{2}, .index = Index{index}, .zxid = index}};
}

formats::ServerReport restored_at_entry(std::uint64_t index) {
  formats::ServerReport report = member_ending_at(index);
  report.server = NodeId{1};
  report.directory = formats::ServerReport::Directory::restored;
  report.origin = report.end;
  return report;
}

TEST(NewerMembers, only_a_member_of_the_source_with_more_counts) {
  const formats::ServerReport own = restored_at_entry(10);
  EXPECT_TRUE(has_more_than_restored(member_ending_at(11), own));
  EXPECT_FALSE(has_more_than_restored(member_ending_at(10), own));
  EXPECT_FALSE(has_more_than_restored(member_ending_at(9), own));
  EXPECT_FALSE(has_more_than_restored(member_ending_at(11, 8), own));
  EXPECT_FALSE(has_more_than_restored(restored_at_entry(11), own));
}

TEST(NewerMembers, a_silent_member_counts_until_it_answers_without_its_data) {
  const formats::ServerReport own = restored_at_entry(10);
  NewerMembers newer;
  newer.update(own, {own, member_ending_at(11)});
  newer.update(own, {own, formats::ServerReport{.server = NodeId{3}}});
  EXPECT_EQ(newer.servers(), std::vector{NodeId{3}});
  newer.update(own, {own, {.server = NodeId{3}, .directory = formats::ServerReport::Directory::empty}});
  EXPECT_TRUE(newer.servers().empty());
}

}  // namespace
}  // namespace quorate::host
