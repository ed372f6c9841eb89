#pragma once

#include <cstdint>
#include <gtest/gtest.h>
#include <vector>

#include "zookeeper/tree/tree.hpp"

namespace quorate::tree {

inline const std::vector<AclEntry> open_list{{31, {"world", "anyone"}}};

// A tree with a session, to which each operation is an entry of its own: zxid and time are the entry's number.
class TickingTree : public ::testing::Test {
 protected:
  explicit TickingTree(std::uint64_t secret) : tree(secret) {
    session = *tree.create_session(next(), NodeId{1}, 4000, {});
  }
  ApplyContext next() {
    zxid += 1;
    tree.advance(Zxid{zxid}, WallTime{zxid});
    return {.zxid = Zxid{zxid}, .time = WallTime{zxid}, .session = session, .credentials = {}};
  }

  Tree tree;
  SessionId session{};
  std::int64_t zxid = 0;
};

}  // namespace quorate::tree
