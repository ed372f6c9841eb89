#include "replicated_log/host/posix/last_words.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "replicated_log/formats/entry/configuration.hpp"
#include "support/base/ensure.hpp"

namespace quorate::host {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

raft::Core any_core() {
  raft::Recovered recovered;
  recovered.hard_state.term = Term{4};
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    recovered.configuration.members.push_back({.id = NodeId{id}, .incarnation_high = id});
  }
  raft::Config config;
  config.self = NodeId{1};
  config.codec = formats::configuration_codec();
  return {config, std::move(recovered), Blob(), Prng(1)};
}

TEST(last_words, tell_where_the_core_stands_and_what_it_heard_last) {
  const raft::Core core = any_core();
  LastWords words(core);
  for (std::uint64_t round = 1; round <= 20; ++round) {
    words.before_message(NodeId{2}, raft::Message(raft::Heartbeat{.term = Term{4}, .commit = Index{}, .round = round}),
                         MonoTime{1'500'000});
  }
  words.before_message(NodeId{3}, formats::StateDigest{}, MonoTime{2'000'000});
  EXPECT_THAT(words.text(), HasSubstr("server 1 follower t4 last 0"));
  EXPECT_THAT(words.text(), HasSubstr("1.500000 s from server 2: heartbeat t4 commit 0 round 20"));
  EXPECT_THAT(words.text(), HasSubstr("2.000000 s from server 3"));
  EXPECT_THAT(words.text(), Not(HasSubstr("round 5\n"))) << "the last few are enough";
}

TEST(last_words_death, are_said_when_an_assertion_fails) {
  const raft::Core core = any_core();
  const LastWords words(core);
  EXPECT_DEATH(fail("broken"), "assertion failed: broken\n(.|\n)*server 1 follower t4");
}

}  // namespace
}  // namespace quorate::host
