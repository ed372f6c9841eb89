#include "programs/cli/play/replay.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <string>

namespace quorate::cli::play {
namespace {

// Returns the answer to the request, or "error: " followed by the error message.
std::string replayed(std::string_view body, Result<std::string> (*work)(const RunRequest&) = trace_run) {
  const auto request = parse_run_request(body);
  const Result<std::string> answer = request ? work(*request) : std::unexpected(request.error());
  return answer ? *answer : "error: " + answer.error().message;
}

TEST(PlaygroundReplay, a_scenario_runs_to_its_end_and_no_further) {
  const std::string answer = replayed(R"({"text":"protocol raft\nrun 70ms\nexpect all term=0\nrun 5ms"})");
  EXPECT_THAT(answer, ::testing::HasSubstr(R"("us":75000,"stopped":"","expectations_met":1)"));
  EXPECT_THAT(answer, ::testing::HasSubstr(R"("end":{"step":1,"us":75000})"));
}

TEST(PlaygroundReplay, an_action_runs_at_its_time_and_is_saved) {
  const std::string_view body =
      R"({"protocol":"raft","actions":[{"step":0,"us":1500,"command":"crash 2"}],"until":4000})";
  EXPECT_THAT(replayed(body), ::testing::HasSubstr(R"({"us":1500,"server":2,"event":"crash","step":1})"));
  EXPECT_THAT(replayed(body, save_run), ::testing::EndsWith("run 1.5ms\ncrash 2\nrun 2.5ms\n"));
}

TEST(PlaygroundReplay, a_run_stops_at_a_violation_a_mistake_or_a_limit) {
  EXPECT_THAT(replayed(R"({"protocol":"raft","scenario":"figure-8-wrong","until":9000000})"),
              ::testing::HasSubstr("because an invariant is violated"));
  EXPECT_THAT(replayed(R"({"text":"protocol raft\ncrash 9"})"), ::testing::HasSubstr("cannot go on: line 2"));
  EXPECT_THAT(replayed(R"({"text":"protocol 2pc\nrun 3000s"})"),
              ::testing::HasSubstr(R"("us":600000000,"stopped":"The playground ends a run after 600s.")"));
}

TEST(PlaygroundReplay, a_search_shrinks_the_run_that_it_finds_if_asked) {
  const std::string run = R"({"protocol":"2pc","scenario":"random","variant":"majority-commits")";
  std::string plain = replayed(run + "}", search_violation);
  plain.pop_back();
  EXPECT_THAT(replayed(run + R"(,"shrink":"found"})", search_violation),
              ::testing::StartsWith(plain + R"(,"shrunk":{"text":)"));
}

TEST(PlaygroundReplay, the_actions_of_a_failing_run_are_shrunk) {
  const std::string run = R"({"protocol":"raft","variant":"reply-early","shrink":"this","until":3000000)";
  EXPECT_THAT(replayed(run + "}", search_violation), ::testing::HasSubstr("nothing to shrink"));
  const std::string actions =
      R"(,"actions":[{"command":"pause 2"},{"step":1,"us":2000000,"command":"write leader x"}]})";
  const std::string answer = replayed(run + actions, search_violation);
  EXPECT_THAT(answer, ::testing::HasSubstr("write leader x"));
  EXPECT_THAT(answer, ::testing::Not(::testing::HasSubstr("pause")));
}

TEST(PlaygroundReplay, bad_requests_are_refused_with_their_reason) {
  const std::pair<std::string_view, std::string_view> cases[] = {
      {"[", "JSON object"},
      {"{}", "names no protocol"},
      {R"({"protocol":7})", "must be a string"},
      {R"({"protocol":"chess"})", "no protocol 'chess'"},
      {R"({"protocol":"raft","scenario":"../x"})", "no scenario"},
      {R"({"protocol":"raft","seed":"-1"})", "not a seed"},
      {R"({"protocol":"raft","variant":"x"})", "no variant"},
      {R"({"protocol":"raft","set":[]})", "must be an object"},
      {R"({"protocol":"raft","set":{"batch":"0"}})", "parameter batch"},
      {R"({"protocol":"raft","until":600000001})", "`until`"},
      {R"({"protocol":"raft","until":-1})", "`until`"},
      {R"({"protocol":"raft","shrink":true})", "`shrink`"},
      {R"({"protocol":"gossip","servers":"65"})", "1 to 64"},
      {R"({"text":"protocol gossip\nservers 65"})", "at most 64 servers"},
      {R"({"protocol":"raft","actions":{}})", "list of at most"},
      {R"({"protocol":"raft","actions":[1]})", "one command"},
      {R"({"protocol":"raft","actions":[{"command":"run 1s"}]})", "no command 'run'"},
      {R"({"protocol":"raft","actions":[{"command":"crash 6"}]})", "no node '6'"},
      {R"({"protocol":"raft","actions":[{"step":9,"us":1,"command":"crash 1"}]})", "does not fit"},
  };
  for (const auto& [body, reason] : cases) {
    EXPECT_THAT(replayed(body), ::testing::AllOf(::testing::StartsWith("error: "), ::testing::HasSubstr(reason)))
        << body;
  }
}

}  // namespace
}  // namespace quorate::cli::play
