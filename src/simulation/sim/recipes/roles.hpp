#pragma once

// The roles of the simulated clients that use the recipes. A role lives as long as its client's process. It uses the
// session's timers, so that pausing the process pauses the role too.

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "simulation/sim/recipes/client_driver.hpp"
#include "simulation/sim/recipes/recipe_checker.hpp"
#include "support/base/generic/immovable.hpp"

namespace quorate::sim {

enum class RoleKind : std::uint8_t {
  locker,  // Locks /lock, as a mutex, a read lock or a write lock.
  candidate,
  observer,
  semaphore_user,
  producer,
  consumer,
  gatekeeper,  // Closes and opens the barrier.
  gate_waiter,
  member,  // Enters and leaves the double barrier.
};

// The state that the clients of a run share.
struct RecipeStage {
  Surroundings around;
  RecipeChecker& checker;
  bool delays_retries = false;  // Some consumers of the queue have a retry delay.
  bool is_impatient = false;    // Some acquisitions are non-blocking or have a timeout.
  bool is_over = false;         // The run is ending. No new work begins, and waits no longer time out.
  std::uint64_t last_item = 0;
  std::uint32_t entering = 0;  // The number of clients that are waiting in DoubleBarrier::enter().
  std::uint64_t answered = 0;
  std::uint64_t unanswered = 0;
  std::map<std::string, std::uint64_t> goals = {};
};

class Role : private Immovable {
 public:
  virtual ~Role() = default;

  // At the end of a run, describes what the role is still doing or waiting for. Returns an empty string if it is idle.
  [[nodiscard]] virtual std::string what_waits() const = 0;
};

// `driver` must have a session, which must outlive the role.
[[nodiscard]] std::unique_ptr<Role> make_role(RoleKind kind, RecipeStage& stage, ClientDriver& driver, unsigned client,
                                              Prng prng);

// Adds each coverage goal of the roles to `goals` with a count of 0, so that unreached goals are reported (I-505).
void list_role_goals(std::map<std::string, std::uint64_t>& goals);

}  // namespace quorate::sim
