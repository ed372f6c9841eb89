#include <gtest/gtest.h>
#include <string>

#include "programs/cli/connect/cluster_target.hpp"
#include "programs/cli/connect/terminal.hpp"
#include "support/base/json_writer.hpp"
#include "zookeeper/dump/base64.hpp"
#include "zookeeper/dump/notation.hpp"

namespace quorate::cli {
namespace {

TEST(terminal, escapes_what_a_terminal_would_interpret_and_nothing_else) {
  EXPECT_EQ(escape_controls("a\x1b[2J\r\n\x7f"), R"(a\x1b[2J\x0d\x0a\x7f)");
  EXPECT_EQ(escape_controls("a\tb\n\r", Lines::keep), "a\tb\n\\x0d");
  EXPECT_EQ(escape_controls("\xc2\x9b \xff \xe2\x82"), R"(\xc2\x9b \xff \xe2\x82)");
  EXPECT_EQ(escape_controls("\xe2\x80\xae\xe2\x80\xac"), R"(\xe2\x80\xae\xe2\x80\xac)");
  EXPECT_EQ(escape_controls("é € 😀 … \\"), "é € 😀 … \\");
}

TEST(json_output, gives_utf8_as_a_string_and_other_data_as_base64) {
  EXPECT_EQ(dump::znode_json("/", "é\"\\\n\x1b\x7f\xc2\x9b", false).finish(),
            R"({"path":"/","data":"é\"\\\n\u001b\u007f\u009b"})");
  EXPECT_EQ(JsonWriter::format("\xe2\x80\xae\xe2\x80\xac"), R"("\u202e\u202c")");
  EXPECT_EQ(dump::znode_json("/", "\xff", false).field("n", -1).finish(),
            R"({"path":"/","data_base64":"/w==","n":-1})");
  EXPECT_EQ(dump::znode_json("/", "", true).finish(), R"({"path":"/","data":null})");
}

TEST(base64, reads_back_every_length_and_nothing_malformed) {
  for (std::string bytes; bytes.size() < 7; bytes += bytes.size() % 2 == 0 ? '\0' : '\xfe') {
    EXPECT_EQ(dump::from_base64(dump::to_base64(bytes)), bytes);
  }
  for (const char* text : {"QQ", "Q===", "====", "QQ==QQ==", "QR==", "    ", "QU!D"}) {
    EXPECT_FALSE(dump::from_base64(text)) << text;
  }
}

TEST(cluster_target, takes_credentials_with_or_without_the_scheme) {
  const auto target = ClusterTarget::find({.servers = "a:1", .auth = {"bob:p:w", "digest:eve:pw"}});
  ASSERT_TRUE(target);
  EXPECT_EQ(target->client_options().credentials,
            (std::vector<zk::Credential>{{"digest", "bob:p:w"}, {"digest", "eve:pw"}}));
  EXPECT_FALSE(ClusterTarget::find({.servers = "a:1", .auth = {"bob"}}));
}

TEST(cluster_target, separates_the_hosts_from_the_chroot) {
  const auto target = ClusterTarget::find({.servers = "a:1,b:2/app"});
  ASSERT_TRUE(target);
  EXPECT_EQ(target->hosts(), "a:1,b:2");
  EXPECT_EQ(target->chroot(), "/app");
  EXPECT_EQ(ClusterTarget::find({.servers = "a:1/"})->chroot(), "");
}

}  // namespace
}  // namespace quorate::cli
