#include "simulation/sim/http/http_workload.hpp"

#include <algorithm>
#include <deque>
#include <string>

#include "simulation/sim/http/contender.hpp"
#include "simulation/sim/http/register_client.hpp"
#include "simulation/sim/recipes/recipe_workload.hpp"

namespace quorate::sim {
namespace {

// Adds Contenders and RegisterClients to the clients of the recipes, and the HTTP API to their servers.
class HttpWorkload final : public RecipeWorkload {
 public:
  HttpWorkload(const Surroundings& around, std::uint64_t seed)
      : RecipeWorkload(around, seed),
        seeds_(fork(seed, 301)),
        balancer_(around, Prng(seeds_.next_u64())),
        answers_(around, chronicle()),
        registers_(around, chronicle()),
        http_{.around = around,
              .balancer = balancer_,
              .checker = answers_,
              .grants = checker(),
              .borrows_sessions = seeds_.chance(1, 3)} {}

  void begin() override {
    constexpr unsigned contenders = 3;
    constexpr unsigned register_clients = 3;
    constexpr unsigned first_number = 101;  // The library's clients have the numbers from 1 on.
    RecipeWorkload::begin();
    for (ReplicaServer* server : servers()) {
      balancer_.add(*server);
    }
    const bool elects = has_role(RoleKind::candidate) && (!has_role(RoleKind::locker) || seeds_.chance(1, 2));
    for (unsigned each = 0; each < contenders; ++each) {
      contenders_.emplace_back(http_, first_number + each, elects ? recipe_paths::election : recipe_paths::lock,
                               /*is_steady=*/each == 0, Prng(seeds_.next_u64()));
    }
    for (unsigned each = 0; each < register_clients; ++each) {
      clients_.emplace_back(http_, registers_, first_number + contenders + each, Prng(seeds_.next_u64()));
    }
  }

  void stop() override {
    RecipeWorkload::stop();
    http_.is_over = true;
    balancer_.stop_faults();
  }

  [[nodiscard]] std::string what_waits() const override {
    std::string all;
    const auto add = [&all](const auto& client) {
      const std::string waits = client.what_waits();
      all += (all.empty() || waits.empty() ? "" : "; ") + waits;
    };
    std::ranges::for_each(contenders_, add);
    std::ranges::for_each(clients_, add);
    return all.empty() ? RecipeWorkload::what_waits() : all;
  }

  void judge() override { registers_.judge(); }

  void add_to(Report& report) const override {
    RecipeWorkload::add_to(report);
    balancer_.add_to(report);
    registers_.add_to(report);
    for (const auto& [goal, times] : http_.goals) {
      report.goals[goal] += times;
    }
  }

 private:
  void on_commit(const Written& written) override {
    answers_.committed(written);
    registers_.committed(written);
  }

  Prng seeds_;
  LoadBalancer balancer_;
  HttpChecker answers_;
  RegisterChecker registers_;
  HttpStage http_;
  std::deque<Contender> contenders_;
  std::deque<RegisterClient> clients_;
};

}  // namespace

std::unique_ptr<Workload> make_http_workload(const Surroundings& around, std::uint64_t seed) {
  return std::make_unique<HttpWorkload>(around, seed);
}

}  // namespace quorate::sim
