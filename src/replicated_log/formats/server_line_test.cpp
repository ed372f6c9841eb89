#include "replicated_log/formats/server_line.hpp"

#include <gtest/gtest.h>
#include <vector>

namespace quorate::formats {
namespace {

TEST(server_line, all_forms_of_operations_1_5) {
  struct Case {
    const char* value;
    ServerLine expected;
    const char* canonical;
  };
  const std::vector<Case> cases = {
      {"h:2888:3888", {.id = 5, .addresses = {{"h", 2888, 3888}}}, "h:2888:3888:participant"},
      {"h:1:2:OBSERVER", {.id = 5, .observer = true, .addresses = {{"h", 1, 2}}}, "h:1:2:observer"},
      {"h:1:2:participant;2181",
       {.id = 5, .addresses = {{"h", 1, 2}}, .has_client = true, .client_port = 2181},
       "h:1:2:participant;0.0.0.0:2181"},
      {"[2001:db8::1]:1:2;[::1]:2181",
       {.id = 5, .addresses = {{"2001:db8::1", 1, 2}}, .has_client = true, .client_host = "::1", .client_port = 2181},
       "[2001:db8::1]:1:2:participant;[::1]:2181"},
      {"a:1:2|b:3:4", {.id = 5, .addresses = {{"a", 1, 2}, {"b", 3, 4}}}, "a:1:2:participant|b:3:4:participant"},
      {"a:1:2;2181;2281",
       {.id = 5, .addresses = {{"a", 1, 2}}, .has_client = true, .client_port = 2181},
       "a:1:2:participant;0.0.0.0:2181"},
  };
  for (const Case& sample : cases) {
    const Result<ServerLine> line = parse_server_line("server.5", sample.value);
    ASSERT_TRUE(line.has_value()) << sample.value << ": " << line.error().message;
    EXPECT_EQ(*line, sample.expected) << sample.value;
    EXPECT_EQ(canonical_value(*line), sample.canonical);
  }
  for (const char* bad : {"", "h", "h:1", "h:1:x", "h:x:1", "h:1:2:leader", "h:1:2:observer:3", "h:1:2;x",
                          "h:1:2;a:b:3", "h:1:2;3;4;5", ":1:2", "a:1:2|b:3:4:observer", "h:1:70000", "h:1:1"}) {
    EXPECT_FALSE(parse_server_line("server.5", bad).has_value()) << bad;
  }
  EXPECT_FALSE(parse_server_line("server.x", "h:1:2").has_value());
}

}  // namespace
}  // namespace quorate::formats
