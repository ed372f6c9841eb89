#include "zookeeper/replica/writes/write_admission.hpp"

#include <gtest/gtest.h>

#include "zookeeper/replica/testing/write_path.hpp"

namespace quorate::replica {
namespace {

class WriteAdmissionTest : public ::testing::Test {
 protected:
  std::optional<Refusal> refusal(wire::Opcode opcode, bool is_serving = true) {
    const Submission write{.kind = wire::CommandKind::client_request, .opcode = opcode, .request = create};
    std::size_t growth = 0;
    return admission.admit(write, is_serving, growth) ? std::nullopt : std::optional(admission.last_refusal());
  }

  std::string create = testing::create_request_bytes("/a");
  testing::WritePath path;
  WriteAdmission admission{path.config, path.node, path.machine.tree(), path.queue, path.stats};
};

TEST_F(WriteAdmissionTest, sessions_can_be_closed_until_the_disk_has_no_space_at_all) {
  EXPECT_EQ(refusal(wire::Opcode::create), std::nullopt);
  EXPECT_EQ(refusal(wire::Opcode::create, false), Refusal::busy);
  path.node.disk().set_disk_space(node::DiskSpace::low, 0);
  EXPECT_EQ(refusal(wire::Opcode::create), Refusal::disk_low);
  EXPECT_EQ(refusal(wire::Opcode::close_session), std::nullopt);
  path.node.disk().set_disk_space(node::DiskSpace::none, 0);
  EXPECT_EQ(refusal(wire::Opcode::close_session), Refusal::lasting);
  EXPECT_EQ(path.stats.refused, 3U);
}

TEST_F(WriteAdmissionTest, a_full_tree_refuses_only_what_grows_it) {  // S-206
  path.config.tree_bytes_max = 1;
  EXPECT_EQ(refusal(wire::Opcode::create), Refusal::lasting);
  EXPECT_EQ(refusal(wire::Opcode::close_session), std::nullopt);
  EXPECT_EQ(path.stats.refused_for_memory, 1U);
}

TEST_F(WriteAdmissionTest, a_tree_without_a_memory_limit_stops_growing_at_its_capacity) {
  const tree::Tree& tree = path.machine.tree();
  for (const TreeCapacity capacity : {TreeCapacity{.bytes_max = 1}, TreeCapacity{.acls_max = tree.acls().size()}}) {
    WriteAdmission small(path.config, path.node, tree, path.queue, path.stats, capacity);
    Submission write{.kind = wire::CommandKind::client_request, .opcode = wire::Opcode::create, .request = create};
    std::size_t growth = 0;
    EXPECT_FALSE(small.admit(write, true, growth));
    write.opcode = wire::Opcode::close_session;
    EXPECT_TRUE(small.admit(write, true, growth));
  }
}

TEST_F(WriteAdmissionTest, an_append_is_cut_where_it_would_use_the_reserve) {
  std::string bytes;
  wire::encode_command(bytes, testing::command_of(wire::CommandKind::client_request, create, {}, wire::Opcode::create));
  const Blob write = Blob::adopt(std::move(bytes));
  const auto entry = [&write](std::uint64_t index) {
    return raft::Entry{.term = Term{5}, .index = Index{index}, .kind = raft::EntryKind::command, .command = write};
  };
  raft::AppendRequest append{.term = Term{5}, .previous = {}, .entries = {entry(2), entry(3)}};
  EXPECT_FALSE(path.node.disk().trim(append));
  path.node.disk().set_disk_space(node::DiskSpace::low, (256U << 10) + 5000);
  EXPECT_TRUE(path.node.disk().trim(append));
  EXPECT_EQ(append.entries.size(), 1U);
}

}  // namespace
}  // namespace quorate::replica
