#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "simulation/sim/http/http_checker.hpp"
#include "simulation/sim/http/load_balancer.hpp"
#include "simulation/sim/recipes/recipe_checker.hpp"

namespace quorate::sim {

// The state that the HTTP clients of a run share.
struct HttpStage {
  Surroundings around;
  LoadBalancer& balancer;
  HttpChecker& checker;
  RecipeChecker& grants;
  bool borrows_sessions = false;  // Some writes name no session.
  bool is_over = false;           // All faults have ended.
  std::map<std::string, std::uint64_t> goals = {};
};

}  // namespace quorate::sim
