#include "simulation/sim/zookeeper/pipeline.hpp"

#include <array>
#include <cstdint>

#include "simulation/sim/zookeeper/user_requests.hpp"

namespace quorate::sim {
namespace {

PipelineStep draw_pipelined_read(Prng& prng, const std::string& path) {
  using wire::Opcode;
  constexpr std::array opcodes{Opcode::get_data, Opcode::exists, Opcode::get_children, Opcode::get_acl, Opcode::sync};
  const Opcode opcode = opcodes.at(prng.below(opcodes.size()));
  if (opcode == Opcode::get_acl || opcode == Opcode::sync) {
    return {.opcode = opcode, .path = path, .body = path_body(path)};
  }
  const std::string read = opcode == Opcode::get_children ? path.substr(0, path.rfind('/')) : path;
  const bool watches = prng.chance(1, 2);
  return {.opcode = opcode, .path = read, .body = read_body(read, watches), .watches = watches};
}

}  // namespace

std::vector<PipelineStep> draw_pipeline(Prng& prng, const std::string& path, const std::string& data) {
  std::vector<PipelineStep> steps;
  for (std::uint64_t writes = 1 + prng.below(2); writes > 0; --writes) {
    if (prng.chance(1, 2)) {
      steps.push_back(
          {.opcode = wire::Opcode::create2, .path = "", .body = create_body(path, data, tree::CreateMode::persistent)});
    } else {
      steps.push_back({.opcode = wire::Opcode::remove, .path = "", .body = delete_body(path, -1)});
    }
    for (std::uint64_t reads = prng.below(3); reads > 0; --reads) {
      steps.push_back(draw_pipelined_read(prng, path));
    }
  }
  return steps;
}

}  // namespace quorate::sim
