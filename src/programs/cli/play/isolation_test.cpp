#include "programs/cli/play/isolation.hpp"

#include <csignal>
#include <gtest/gtest.h>
#include <string>
#include <unistd.h>

namespace quorate::cli::play {
namespace {

constexpr unsigned ample_seconds = 600;

TEST(PlaygroundIsolation, results_larger_than_a_pipe_and_errors_reach_the_parent) {
  std::string large(1U << 20, 'x');
  EXPECT_EQ(run_isolated([&large]() -> Result<std::string> { return large; }, ample_seconds).value_or(""), large);
  const auto refused =
      run_isolated([]() -> Result<std::string> { return failure(ErrorCode::invalid, "no"); }, ample_seconds);
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, ErrorCode::invalid);
  EXPECT_EQ(refused.error().message, "no");
}

TEST(PlaygroundIsolation, a_child_that_dies_or_never_ends_is_an_error) {
  const auto died =
      run_isolated([]() -> Result<std::string> { return std::to_string(std::raise(SIGKILL)); }, ample_seconds);
  ASSERT_FALSE(died);
  EXPECT_EQ(died.error().code, ErrorCode::io);
  const auto endless = run_isolated([]() -> Result<std::string> { return std::to_string(::pause()); }, 1);
  ASSERT_FALSE(endless);
  EXPECT_EQ(endless.error().code, ErrorCode::refused);
}

}  // namespace
}  // namespace quorate::cli::play
