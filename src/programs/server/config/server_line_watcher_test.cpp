// Tests which edits of the server lines a running server applies.

#include "programs/server/config/server_line_watcher.hpp"

#include <gtest/gtest.h>

namespace quorate::server {
namespace {

// The reloaded lines in one string, or the error.
std::string after_reloading(std::string_view text, bool allows_single_voter = false) {
  const std::vector<formats::ServerLine> before{*formats::parse_server_line("server.1=a:1:2"),
                                                *formats::parse_server_line("server.2=b:1:2")};
  const Result<std::vector<formats::ServerLine>> lines = reload_server_lines(text, before, allows_single_voter);
  std::string all = lines ? "" : lines.error().message;
  for (const formats::ServerLine& line : lines.value_or(std::vector<formats::ServerLine>())) {
    all += std::to_string(line.id) + line.addresses.front().host + " ";
  }
  return all;
}

TEST(ReloadServerLines, adds_and_removes_lines_and_ignores_other_settings) {
  EXPECT_EQ(after_reloading("tickTime=x\r\nserver.10=d:1:2\r\nserver.3=c:1:2\r\nserver.2=b:1:2\r\n"), "2b 3c 10d ");
}

TEST(ReloadServerLines, an_edited_line_waits_for_a_restart) {
  EXPECT_EQ(after_reloading("server.1=moved:1:2\nserver.2=b:1:2:observer\n"), "1a 2b ");
}

TEST(ReloadServerLines, one_voter_needs_standalone_mode_off) {
  EXPECT_EQ(after_reloading("server.1=a:1:2\n"), "a cluster with one voter needs standaloneEnabled=false");
  EXPECT_EQ(after_reloading("server.1=a:1:2\n", true), "1a ");
}

TEST(ReloadServerLines, a_file_that_describes_no_cluster_is_refused) {
  EXPECT_EQ(after_reloading("", true), "no voter is listed");
  EXPECT_TRUE(after_reloading("server.1=a:1:2\nserver.2=b").starts_with("line 2: "));
  EXPECT_TRUE(after_reloading("server.1=moved:1:2\nserver.3=a:1:2").contains("have the same address"));
}

}  // namespace
}  // namespace quorate::server
