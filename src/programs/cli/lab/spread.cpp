#include "programs/cli/lab/spread.hpp"

#include <cstdio>

#include "simulation/lab/gossip/spread.hpp"

namespace quorate::cli {
namespace {

Result<lab::gossip::SpreadOptions> parse_spread_options(const LabSpreadOptions& options) {
  const auto members = lab::parse_in_range(options.servers, 2, lab::gossip::members_max);
  const auto loss_ppm = lab::parse_probability(options.loss);
  if (!members || !loss_ppm) {
    return std::unexpected(members ? loss_ppm.error() : members.error());
  }
  if (*loss_ppm % 10'000 != 0) {
    return lab::invalid(fmt::format("'{}' is not a loss in whole percent, such as 0.1 or 0.25", options.loss));
  }
  const std::size_t dots = options.seeds.find("..");
  const auto first = lab::parse_seed(options.seeds.substr(0, dots));
  const auto last = lab::parse_seed(dots == std::string::npos ? "" : options.seeds.substr(dots + 2));
  if (!first || !last) {
    return lab::invalid(fmt::format("'{}' is not a range of seeds, such as 1..1000", options.seeds));
  }
  return lab::gossip::SpreadOptions{static_cast<lab::Id>(*members), static_cast<unsigned>(*loss_ppm / 10'000), *first,
                                    *last};
}

}  // namespace

Result<bool> show_lab_spread(const LabSpreadOptions& options) {
  const auto asked = parse_spread_options(options);
  if (!asked) {
    return std::unexpected(asked.error());
  }
  const auto spread = lab::gossip::measure_spread(*asked);
  if (!spread) {
    return std::unexpected(spread.error());
  }
  std::string text = fmt::format("One write to {} members with {} % loss, seeds {}\n\n{}\n", asked->members,
                                 asked->loss_percent, options.seeds, lab::gossip::draw(*spread));
  text += fmt::format("Median {} periods, 99th percentile {}; {:.1f} messages per member and period.\n",
                      spread->percentile(50), spread->percentile(99), spread->messages_per_period);
  const double bound = lab::gossip::spread_bound(asked->members, asked->loss_percent);
  const bool has_bound = asked->loss_percent <= lab::gossip::bounded_loss_percent_max;
  const bool is_within = spread->percentile(99) <= bound;
  if (has_bound) {
    text += fmt::format("That is {} the bound of {:.2f} periods.\n", is_within ? "within" : "ABOVE", bound);
  }
  std::fputs(text.c_str(), stdout);
  return is_within || !has_bound;
}

}  // namespace quorate::cli
