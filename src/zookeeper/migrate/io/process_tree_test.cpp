#include "zookeeper/migrate/io/process_tree.hpp"

#include <algorithm>
#include <gtest/gtest.h>
#include <unistd.h>

namespace quorate::migrate {
namespace {

// ZooKeeper is the process named java, and the sealer has the id 50. Processes have started in the order of their ids.
bool dies_with_server(std::vector<ProcessRow> tree, int sealers_parent = 0) {
  tree.push_back({.id = 50, .parent = sealers_parent, .name = "quorate"});
  for (ProcessRow& row : tree) {
    row.started = static_cast<std::uint64_t>(row.id);
  }
  return is_main_process(tree, std::ranges::find(tree, "java", &ProcessRow::name)->id, 50);
}

TEST(ProcessTree, recognizes_the_command_of_a_container) {  // M-311
  EXPECT_TRUE(dies_with_server({{1, 0, "java"}}));
  EXPECT_TRUE(dies_with_server({{1, 0, "tini"}, {7, 1, "java"}, {9, 1, "orphan"}}));
  EXPECT_TRUE(dies_with_server({{1, 0, "unknown-init"}, {7, 1, "sh"}, {8, 7, "java"}}));
  EXPECT_TRUE(dies_with_server({{1, 0, "run.sh"}, {5, 1, "tail"}, {7, 1, "java"}}));
  EXPECT_TRUE(dies_with_server({{1, 0, "sh"}, {57, 1, "java"}}, 1));
}

TEST(ProcessTree, accepts_a_machine_a_supervisor_and_a_pod) {  // M-311
  EXPECT_FALSE(dies_with_server({{1, 0, "init"}, {3, 1, "sshd"}, {7, 1, "java"}}, 3));
  EXPECT_FALSE(dies_with_server({{1, 0, "supervisord"}, {7, 1, "java"}}));
  EXPECT_FALSE(dies_with_server({{1, 0, "pause"}, {7, 0, "java"}}));
  EXPECT_FALSE(dies_with_server({{1, 0, "tini"}, {2, 1, "sleep"}, {7, 1, "java"}}));
  EXPECT_FALSE(dies_with_server({{1, 0, "bash"}, {2, 1, "python3"}, {7, 2, "java"}, {8, 2, "quorate"}}, 2));
}

TEST(ProcessTree, has_this_process) {
  const std::vector<ProcessRow> tree = read_process_tree();
  const auto own = std::ranges::find(tree, ::getpid(), &ProcessRow::id);
  ASSERT_NE(own, tree.end());
  EXPECT_EQ(own->parent, ::getppid());
  EXPECT_GT(own->started, 0U);
}

}  // namespace
}  // namespace quorate::migrate
