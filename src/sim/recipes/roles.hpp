#pragma once

// What a simulated client does with the recipes. A role lives as long as its process, and waits on the session's
// timers, so that a pause of the process stops it too.

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "client/session.hpp"
#include "sim/recipes/client_driver.hpp"
#include "sim/recipes/recipe_checker.hpp"

namespace quorate::sim {

enum class RoleKind : std::uint8_t {
  locker,  // Takes one path as a mutex, a reader or a writer.
  candidate,
  observer,
  semaphore_user,
  producer,
  consumer,
  gatekeeper,  // Closes and opens the barrier.
  gate_waiter,
  member,  // Of the double barrier.
};

// What the clients of a run have in common.
struct RecipeStage {
  Surroundings around;
  RecipeChecker& checker;
  bool is_impatient = false;  // Some waits are tries, or have a timeout.
  bool is_over = false;       // No new work begins, and no wait is given up that can still end.
  std::uint64_t last_item = 0;
  std::uint32_t entering = 0;  // Clients in DoubleBarrier::enter().
  std::uint64_t answered = 0;
  std::uint64_t unanswered = 0;
  std::map<std::string, std::uint64_t> goals = {};
};

class Role {
 public:
  Role() = default;
  Role(const Role&) = delete;
  Role& operator=(const Role&) = delete;
  virtual ~Role() = default;

  // Once the run is over: what it still does or waits for; empty if nothing.
  [[nodiscard]] virtual std::string what_waits() const = 0;
};

// The driver has a session, which outlives the role.
[[nodiscard]] std::unique_ptr<Role> make_role(RoleKind kind, RecipeStage& stage, ClientDriver& driver, unsigned client,
                                              Prng prng);

// Lists every goal that the roles count, so that a campaign notices those that it never reached (I-505).
void list_role_goals(std::map<std::string, std::uint64_t>& goals);

}  // namespace quorate::sim
