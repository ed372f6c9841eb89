#include "simulation/lab/gossip/spread.hpp"

#include <algorithm>
#include <cmath>

#include "simulation/lab/framework/session.hpp"
#include "support/base/generic/collect.hpp"

namespace quorate::lab::gossip {
namespace {

constexpr Time measured_period = ms(200);
constexpr unsigned measured_periods_max = 1000;

std::uint64_t total_runs(const Spread& spread) {
  return total_of<std::uint64_t>(spread.runs, [](const auto& each) { return each.second; });
}

// Returns the periods that the write took.
Result<unsigned> run_until_spread(Session& session) {
  if (const Result<void> started = session.finish(); !started) {
    return std::unexpected(started.error());
  }
  for (unsigned periods = 0; periods < measured_periods_max; ++periods) {
    if (const Result<void> advanced = session.advance_to(session.now() + measured_period); !advanced) {
      return std::unexpected(advanced.error());
    }
    if (!session.violations().empty()) {
      return invalid("an invariant was violated");
    }
    if (const std::optional<std::string> rounds = session.facts().find("rounds")) {
      return static_cast<unsigned>(std::stoul(*rounds));
    }
  }
  return invalid(fmt::format("the write has not reached every member after {} periods", measured_periods_max));
}

}  // namespace

unsigned Spread::percentile(unsigned percent) const {
  const std::uint64_t total = total_runs(*this);
  std::uint64_t so_far = 0;
  for (const auto& [rounds, count] : runs) {
    so_far += count;
    if (so_far * 100 >= total * percent) {
      return rounds;
    }
  }
  return 0;
}

Result<Spread> measure_spread(const SpreadOptions& options) {
  if (options.first_seed > options.last_seed || options.loss_percent > 99) {
    return invalid("the seeds must be in rising order, and the loss below 100 %");
  }
  const Protocol protocol = gossip_protocol();
  Result<Scenario> scenario =
      parse_scenario(fmt::format("protocol gossip\nservers {}\nset period {}\nloss 0.{:02}\nwrite 1 news\n",
                                 options.members, format_duration(measured_period), options.loss_percent));
  if (!scenario) {
    return std::unexpected(scenario.error());
  }
  Spread spread;
  double messages = 0;
  double periods = 0;
  for (std::uint64_t seed = options.first_seed;; ++seed) {
    scenario->setup.seed = seed;
    const Result<std::unique_ptr<Session>> session = Session::open(protocol, *scenario, {});
    if (!session) {
      return std::unexpected(session.error());
    }
    const Result<unsigned> rounds = run_until_spread(**session);
    if (!rounds) {
      return invalid(fmt::format("seed {}: {}", seed, rounds.error().message));
    }
    ++spread.runs[*rounds];
    spread.mean_rounds += *rounds;
    messages += static_cast<double>((*session)->counters().messages);
    periods += static_cast<double>((*session)->now()) / measured_period;
    if (seed == options.last_seed) {
      break;
    }
  }
  spread.mean_rounds /= static_cast<double>(total_runs(spread));
  spread.messages_per_period = messages / periods / options.members;
  return spread;
}

double spread_bound(Id members, unsigned loss_percent) {
  return (0.75 * std::log2(members) + 2) * (loss_percent > 0 ? 1.5 : 1);
}

std::string draw(const Spread& spread) {
  const std::uint64_t total = total_runs(spread);
  std::string text = "periods   runs\n";
  for (const auto& [rounds, runs] : spread.runs) {
    text += fmt::format("{:7} {:6}  {}\n", rounds, runs, std::string(std::max<std::size_t>(1, runs * 60 / total), '#'));
  }
  return text;
}

}  // namespace quorate::lab::gossip
