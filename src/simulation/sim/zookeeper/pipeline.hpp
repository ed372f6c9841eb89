#pragma once

// One request of a pipeline, in which a client sends writes and reads of one znode without waiting for replies.

#include <string>
#include <vector>

#include "support/base/prng.hpp"
#include "zookeeper/wire/zookeeper/opcodes.hpp"

namespace quorate::sim {

struct PipelineStep {
  wire::Opcode opcode{};
  std::string path;  // Set only for reads.
  std::string body;
  bool watches = false;
};

// Returns a random pipeline that creates or deletes `path`, with reads of that znode and its parent in between. Some
// reads set a watch, which the next write often fires.
[[nodiscard]] std::vector<PipelineStep> draw_pipeline(Prng& prng, const std::string& path, const std::string& data);

}  // namespace quorate::sim
