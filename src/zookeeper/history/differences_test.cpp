#include "zookeeper/history/differences.hpp"

#include <gtest/gtest.h>
#include <string>

#include "support/base/utf8.hpp"

namespace quorate::history {
namespace {

std::string numbered_json(int fields) {
  std::string text = "{";
  for (int field = 0; field < fields; ++field) {
    text += "\"key" + std::to_string(field) + "\":" + std::to_string(field * 7) + ",";
  }
  return text + "\"end\":0}";
}

TEST(differences, each_changed_field_is_a_place) {  // H-520
  const std::string before = numbered_json(1000);
  std::string after = before;
  after.replace(after.find(":700,"), 5, ":\"seven hundred\",");
  after.replace(after.find(":6300,"), 6, ":1,");
  const ValueDifferences found = find_differences(before, after, 3, 40);
  ASSERT_EQ(found.places.size(), 2U);
  EXPECT_FALSE(found.has_more);
  EXPECT_EQ(found.places[0].offset, before.find(":700,") + 1);
  EXPECT_TRUE(found.places[0].after.bytes.contains("\"key100\":\"seven hundred\","));
  EXPECT_TRUE(found.places[1].before.bytes.contains("\"key900\":6300,"));
  EXPECT_TRUE(find_differences(before, after, 1, 40).has_more);
  EXPECT_TRUE(find_differences(before, before, 3, 40).places.empty());
}

TEST(differences, the_pieces_differ_and_are_whole_characters_for_an_edit_at_any_position) {  // H-520
  for (const std::string unit : {"a", " ", "\u20ac"}) {
    std::string before;
    for (int count = 0; count < 100; ++count) {
      before += unit;
    }
    for (std::size_t at = 0; at <= before.size(); at += unit.size()) {
      for (const std::string& after :
           {std::string(before).insert(at, "\u20ad"), std::string(before).replace(at, unit.size(), "b"), before + unit,
            before.substr(0, at) + std::string(500, 'z')}) {
        const ValueDifferences found = find_differences(before, after, 3, 40);
        ASSERT_EQ(found.places.size(), 1U) << after;
        const auto& [offset, old_piece, new_piece] = found.places.front();
        std::string storage;
        EXPECT_NE(old_piece.bytes, new_piece.bytes);
        EXPECT_EQ(as_utf8(old_piece.bytes, storage), old_piece.bytes);
        EXPECT_EQ(as_utf8(new_piece.bytes, storage), new_piece.bytes);
      }
    }
  }
}

TEST(differences, acl_entries_are_counted) {  // H-520
  const zk::AclEntry one{.permissions = 1};
  const zk::AclEntry two{.permissions = 2};
  EXPECT_EQ(entries_missing_in({one, two, one}, {two, one}), zk::Acl{one});
  EXPECT_TRUE(entries_missing_in({one, two}, {two, one}).empty());
}

}  // namespace
}  // namespace quorate::history
