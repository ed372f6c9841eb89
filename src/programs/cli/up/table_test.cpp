#include "programs/cli/up/table.hpp"

#include <gtest/gtest.h>

#include "zookeeper/admin/four_letter_words.hpp"

namespace quorate::cli::up {
namespace {

TEST(Table, reads_what_the_server_writes) {
  admin::Snapshot snapshot;
  snapshot.server.role = admin::Role::follower;
  snapshot.server.term = Term{7};
  snapshot.server.last_zxid = Zxid{0x1f};
  snapshot.server.connections = 3;
  snapshot.server.memory.resident_bytes = 21'400'000;
  const std::vector<std::string> every{"*"};
  const admin::Whitelist whitelist(every, false);
  const std::string answer = admin::answer(admin::Word::mntr, "", whitelist, snapshot).text;
  EXPECT_EQ(parse_figures(answer),
            (Figures{.role = "follower", .term = 7, .zxid = 0x1f, .clients = 2, .memory_bytes = 21'400'000}));

  snapshot.server.serving = false;
  EXPECT_EQ(parse_figures(admin::answer(admin::Word::mntr, "", whitelist, snapshot).text), std::nullopt);
  EXPECT_EQ(parse_figures(""), std::nullopt);
  EXPECT_EQ(parse_figures("zk_server_state"), std::nullopt);
}

TEST(Table, has_a_line_for_each_server) {
  const Figures figures{.role = "leader", .term = 2, .zxid = 0x1a, .clients = 12, .memory_bytes = 21'400'000};
  EXPECT_EQ(describe({{.number = 1, .state = "leader", .figures = figures, .address = "127.0.0.1:2181"},
                      {.number = 2, .state = "ended by signal 11", .figures = {}, .address = "127.0.0.1:2182"}}),
            "server  state                term        zxid  clients    memory  address\n"
            "     1  leader                  2        0x1a       12     21 MB  127.0.0.1:2181\n"
            "     2  ended by signal 11      -           -        -         -  127.0.0.1:2182\n");
}

}  // namespace
}  // namespace quorate::cli::up
