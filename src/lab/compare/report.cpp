#include "lab/compare/report.hpp"

#include <fmt/format.h>
#include <functional>

#include "lab/framework/fields.hpp"

namespace quorate::lab::compare {
namespace {

struct Figure {
  std::string_view label;
  std::string_view key;
  double Consensus::* value;
  int decimals;
};

constexpr std::array<Figure, 9> figures{{
    {"messages per commit", "messages_per_commit", &Consensus::messages_per_commit, 1},
    {"round trips per commit", "round_trips_per_commit", &Consensus::round_trips_per_commit, 1},
    {"disk writes per commit", "disk_writes_per_commit", &Consensus::disk_writes_per_commit, 1},
    {"commit latency (ms)", "commit_ms", &Consensus::commit_ms, 1},
    {"idle messages per second", "idle_messages_per_second", &Consensus::idle_messages_per_second, 0},
    {"failover time (ms)", "failover_ms", &Consensus::failover_ms, 0},
    {"failover messages", "failover_messages", &Consensus::failover_messages, 0},
    {"recovery messages", "recovery_messages", &Consensus::recovery_messages, 0},
    {"recovery bytes", "recovery_bytes", &Consensus::recovery_bytes, 0},
}};

std::string table_row(const Comparison& comparison, std::string_view label,
                      const std::function<std::string(const Consensus&)>& cell) {
  std::string row = fmt::format("{:<28}", label);
  for (const Consensus& column : comparison.consensus) {
    row += fmt::format("{:>13}", cell(column));
  }
  return row + "\n";
}

void add_decimal(Fields& fields, std::string_view key, double number) {
  const std::string text = fmt::format("{:.2f}", number);
  fields.add_json(key, text, text);
}

}  // namespace

std::string as_text(const Comparison& comparison) {
  const auto name = [](const Consensus& column) { return column.protocol; };
  std::string text = fmt::format(
      "{} servers, links of 4 to 6 ms, disks of 1 to 2 ms, heartbeats every 50 ms, election timeout 300 ms.\n"
      "One client writes 100 bytes at a time. Means of {} seed{}, in simulated time.\n\n",
      servers, comparison.seeds, comparison.seeds == 1 ? "" : "s");
  text += table_row(comparison, "", name);
  for (const Figure& figure : figures) {
    text += table_row(comparison, figure.label, [&](const Consensus& column) {
      return fmt::format("{:.{}f}", column.*figure.value, figure.decimals);
    });
  }
  text += fmt::format("Failover: the leader crashes. Recovery: a server returns that has missed {} writes.\n\n",
                      missed_writes);
  text += table_row(comparison, "Write latency by site (ms)", name);
  for (const bool is_lost : {false, true}) {
    for (std::size_t site = is_lost ? 1 : 0; site < site_names.size(); ++site) {
      const std::string label = fmt::format("from {}{}", site_names[site], is_lost ? ", with A lost" : "");
      text += table_row(comparison, label, [&](const Consensus& column) {
        return fmt::format("{:.0f}", (is_lost ? column.site_ms_after_loss : column.site_ms)[site]);
      });
    }
  }
  text += "\nInconsistency window (ms), from the acknowledgement until every replica has the write\n";
  for (const Window& window : comparison.windows) {
    text += fmt::format("{:<28}{:>13.1f}\n", window.style, window.ms);
  }
  text += fmt::format("\n{:<28}{:>13}{:>13}\n", "Gossip rounds to reach all", "no loss", "10 % loss");
  for (const GossipRounds& group : comparison.gossip) {
    text += fmt::format("{:<28}{:>13.1f}{:>13.1f}\n", fmt::format("{} members", group.members), group.rounds,
                        group.rounds_with_loss);
  }
  return text;
}

std::string as_json(const Comparison& comparison) {
  std::vector<Fields> protocols;
  for (const Consensus& column : comparison.consensus) {
    Fields& fields = protocols.emplace_back();
    fields.add("name", column.protocol);
    for (const Figure& figure : figures) {
      add_decimal(fields, figure.key, column.*figure.value);
    }
    Fields before;
    Fields after;
    for (std::size_t site = 0; site < site_names.size(); ++site) {
      add_decimal(before, site_names[site], column.site_ms[site]);
      if (site > 0) {
        add_decimal(after, site_names[site], column.site_ms_after_loss[site]);
      }
    }
    fields.add("site_ms", before).add("site_ms_after_loss", after);
  }
  std::vector<Fields> windows;
  for (const Window& window : comparison.windows) {
    add_decimal(windows.emplace_back().add("style", window.style), "ms", window.ms);
  }
  std::vector<Fields> gossip;
  for (const GossipRounds& group : comparison.gossip) {
    add_decimal(gossip.emplace_back().add("members", group.members), "rounds", group.rounds);
    add_decimal(gossip.back(), "rounds_with_loss", group.rounds_with_loss);
  }
  Fields all;
  all.add("seeds", comparison.seeds).add("servers", servers).add("protocols", protocols);
  return all.add("windows", windows).add("gossip", gossip).json() + "\n";
}

}  // namespace quorate::lab::compare
