#include "simulation/lab/raft/scripts.hpp"

#include <fmt/format.h>
#include <utility>

#include "replicated_log/raft/testing/failure.hpp"
#include "replicated_log/raft/testing/scenario.hpp"

namespace quorate::lab {
namespace {

thread_local std::vector<std::string> script_failures;

}  // namespace

ScriptResult play_raft_script(std::string_view text) {
  auto blocks = raft::testing::parse_scenario(std::string(text));
  auto outputs = raft::testing::play(blocks);
  for (std::size_t i = 0; i < blocks.size(); ++i) {
    if (blocks[i].expected != outputs[i]) {
      script_failures.push_back(fmt::format("the output of block {} is not what the script expects", i + 1));
    }
    blocks[i].expected = std::move(outputs[i]);
  }
  return ScriptResult{.transcript = raft::testing::written(blocks), .failures = std::exchange(script_failures, {})};
}

}  // namespace quorate::lab

void quorate::raft::testing::report_failure(const std::string& what) {
  lab::script_failures.push_back(what);
}
