#pragma once

// One request of a pipeline, in which a client sends writes and reads of one znode without waiting for replies.

#include <string>
#include <vector>

#include "base/prng.hpp"
#include "wire/zookeeper/opcodes.hpp"

namespace quorate::sim {

struct PipelineStep {
  wire::Opcode opcode{};
  std::string path;  // Set only for reads.
  std::string body;
  bool watches = false;
};

// Creates and deletes `path`, and reads it and its parent. The next write often fires the watch of a read.
[[nodiscard]] std::vector<PipelineStep> draw_pipeline(Prng& prng, const std::string& path, const std::string& data);

}  // namespace quorate::sim
