#include "simulation/lab/compare/report.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <functional>

#include "simulation/lab/framework/fields.hpp"

namespace quorate::lab::compare {
namespace {

struct Figure {
  std::string_view label;
  std::string_view key;
  Sample Consensus::* value;
  int decimals;
};

constexpr std::array<Figure, 11> figures{{
    {"messages per commit", "messages_per_commit", &Consensus::messages_per_commit, 1},
    {"  of them, commit notices", "notices_per_commit", &Consensus::notices_per_commit, 1},
    {"round trips per commit", "round_trips_per_commit", &Consensus::round_trips_per_commit, 1},
    {"disk writes per commit", "disk_writes_per_commit", &Consensus::disk_writes_per_commit, 1},
    {"commit latency (ms)", "commit_ms", &Consensus::commit_ms, 1},
    {"idle messages per second", "idle_messages_per_second", &Consensus::idle_messages_per_second, 0},
    {"failover time (ms)", "failover_ms", &Consensus::failover_ms, 0},
    {"  of it, the first timeout", "timeout_ms", &Consensus::timeout_ms, 0},
    {"failover messages", "failover_messages", &Consensus::failover_messages, 0},
    {"recovery messages", "recovery_messages", &Consensus::recovery_messages, 0},
    {"recovery bytes", "recovery_bytes", &Consensus::recovery_bytes, 0},
}};

std::string table_row(const Comparison& comparison, std::string_view label,
                      const std::function<std::string(const Consensus&)>& cell) {
  std::string row = fmt::format("{:<26}", label);
  for (const Consensus& column : comparison.consensus) {
    row += fmt::format("{:>19}", cell(column));
  }
  return row + "\n";
}

// Formats the mean and the percentiles as "359 (290-452)", or the mean alone if the percentiles are equal.
std::string with_spread(const Sample& sample, int decimals) {
  const auto rounded = [decimals](double value) { return fmt::format("{:.{}f}", value, decimals); };
  const std::string low = rounded(sample.low());
  const std::string high = rounded(sample.high());
  return rounded(sample.mean()) + (low == high ? "" : fmt::format(" ({}-{})", low, high));
}

void add_decimal(Fields& fields, std::string_view key, double number) {
  const std::string text = fmt::format("{:.2f}", number);
  fields.add_json(key, text, text);
}

// The mean goes to `means`, and the percentiles go to `spreads` under the same key.
void add_sample(Fields& means, Fields& spreads, std::string_view key, const Sample& sample) {
  add_decimal(means, key, sample.mean());
  Fields range;
  add_decimal(range, "low", sample.low());
  add_decimal(range, "high", sample.high());
  spreads.add(key, range);
}

Fields consensus_fields(const Consensus& column) {
  Fields fields;
  Fields spread;
  fields.add("name", column.protocol);
  for (const Figure& figure : figures) {
    add_sample(fields, spread, figure.key, column.*figure.value);
  }
  for (const bool is_lost : {false, true}) {
    Fields means;
    Fields spreads;
    for (std::size_t site = is_lost ? 1 : 0; site < site_names.size(); ++site) {
      add_sample(means, spreads, site_names[site], (is_lost ? column.site_ms_after_loss : column.site_ms)[site]);
    }
    const std::string_view key = is_lost ? "site_ms_after_loss" : "site_ms";
    fields.add(key, means);
    spread.add(key, spreads);
  }
  add_decimal(fields, "leader_in_c_percent", column.leader_in_c.mean());
  return fields.add("spread", spread);
}

}  // namespace

std::string as_text(const Comparison& comparison) {
  const auto name = [](const Consensus& column) { return column.protocol; };
  std::string text = fmt::format(
      "{} servers, links of 4 to 6 ms, disks of 1 to 2 ms, heartbeats every 50 ms, election timeout 300 ms.\n"
      "One client writes 100 bytes at a time. Means of {} seed{}, in simulated time.\n"
      "In brackets: the 5th to the 95th percentile, where the seeds differ.\n\n",
      servers, comparison.seeds, comparison.seeds == 1 ? "" : "s");
  text += table_row(comparison, "", name);
  for (const Figure& figure : figures) {
    text += table_row(comparison, figure.label,
                      [&](const Consensus& column) { return with_spread(column.*figure.value, figure.decimals); });
  }
  text += fmt::format("Failover: the leader crashes. Recovery: a server returns that has missed {} writes.\n\n",
                      missed_writes);
  text += table_row(comparison, "Write latency by site (ms)", name);
  for (const bool is_lost : {false, true}) {
    for (std::size_t site = is_lost ? 1 : 0; site < site_names.size(); ++site) {
      const std::string label = fmt::format("from {}{}", site_names[site], is_lost ? ", with A lost" : "");
      text += table_row(comparison, label, [&](const Consensus& column) {
        return with_spread((is_lost ? column.site_ms_after_loss : column.site_ms)[site], 0);
      });
    }
  }
  text += table_row(comparison, "C leads then (% of seeds)", [](const Consensus& column) {
    return column.protocol == "paxos" ? "-" : fmt::format("{:.0f}", column.leader_in_c.mean());
  });
  text += fmt::format("\nInconsistency window (ms), from the acknowledgement until all {} replicas have the write\n",
                      servers);
  for (const Window& window : comparison.windows) {
    text += fmt::format("{:<26}{:>19}\n", window.style, with_spread(window.ms, 1));
  }
  text += fmt::format("\n{:<26}{:>19}{:>19}\n", "Gossip rounds to reach all", "no loss", "10 % loss");
  for (const GossipRounds& group : comparison.gossip) {
    text += fmt::format("{:<26}{:>19}{:>19}\n", fmt::format("{} members", group.members), with_spread(group.rounds, 1),
                        with_spread(group.rounds_with_loss, 1));
  }
  return text;
}

std::string as_json(const Comparison& comparison) {
  std::vector<Fields> protocols(comparison.consensus.size());
  std::ranges::transform(comparison.consensus, protocols.begin(), consensus_fields);
  std::vector<Fields> windows;
  for (const Window& window : comparison.windows) {
    Fields spread;
    add_sample(windows.emplace_back().add("style", window.style), spread, "ms", window.ms);
    windows.back().add("spread", spread);
  }
  std::vector<Fields> gossip;
  for (const GossipRounds& group : comparison.gossip) {
    Fields spread;
    add_sample(gossip.emplace_back().add("members", group.members), spread, "rounds", group.rounds);
    add_sample(gossip.back(), spread, "rounds_with_loss", group.rounds_with_loss);
    gossip.back().add("spread", spread);
  }
  Fields all;
  all.add("seeds", comparison.seeds).add("servers", servers).add("protocols", protocols);
  return all.add("windows", windows).add("gossip", gossip).json() + "\n";
}

}  // namespace quorate::lab::compare
