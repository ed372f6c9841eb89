// The comparison as an SVG document of eight panels. All text in it is the program's own, so none needs escaping.

#include <algorithm>
#include <cmath>
#include <fmt/format.h>

#include "simulation/lab/compare/report.hpp"

namespace quorate::lab::compare {
namespace {

constexpr int panel_width = 480;
// From the palette of Okabe and Ito, which colour-blind readers can tell apart.
constexpr std::array<std::string_view, 5> colours{"#0072b2", "#e69f00", "#009e73", "#cc79a7", "#777777"};

struct Bar {
  std::string label;
  Sample value;
  std::size_t colour = 0;
};

std::string label_at(double x, double y, std::string_view anchor, std::string_view text) {
  return fmt::format("<text x='{:.1f}' y='{:.1f}' text-anchor='{}'>{}</text>\n", x, y, anchor, text);
}

std::string panel(int column, int top, std::string_view title, const std::string& content) {
  return fmt::format(
      "<g transform='translate({},{})'>\n<text x='20' y='24' font-size='14' font-weight='bold'>{}</text>\n{}</g>\n",
      column * panel_width, top, title, content);
}

// Draws bars from zero to the mean, with a line from the 5th to the 95th percentile. The scale ends at `full`, or at
// the highest value if that is larger.
std::string bar_chart(const std::vector<Bar>& bars, double full = 0) {
  for (const Bar& bar : bars) {
    full = std::max(full, bar.value.high());
  }
  std::string svg;
  double y = 40;
  for (const Bar& bar : bars) {
    const double scale = full > 0 ? 260 / full : 0;
    const double mean = bar.value.mean();
    const double length = scale * mean;
    svg += label_at(150, y + 12, "end", bar.label);
    svg += fmt::format("<rect x='158' y='{:.1f}' width='{:.1f}' height='16' fill='{}'/>\n", y, length,
                       colours[bar.colour]);
    if (scale * (bar.value.high() - bar.value.low()) >= 1) {
      svg += fmt::format("<path d='M{:.1f} {:.1f}v8m0 -4H{:.1f}m0 -4v8' fill='none' stroke='black'/>\n",
                         158 + scale * bar.value.low(), y + 4, 158 + scale * bar.value.high());
    }
    svg += label_at(164 + std::max(length, scale * bar.value.high()), y + 12, "start",
                    fmt::format("{:.{}f}", mean, mean < 100 ? 1 : 0));
    y += 22;
  }
  return svg;
}

std::string figure_chart(const Comparison& comparison, Sample Consensus::* figure) {
  std::vector<Bar> bars;
  bars.reserve(comparison.consensus.size());
  for (const Consensus& row : comparison.consensus) {
    bars.push_back({row.protocol, row.*figure, bars.size()});
  }
  return bar_chart(bars);
}

// Draws the latency by site, before or after site A is lost. Both charts have the same scale.
std::string site_chart(const Comparison& comparison, bool is_lost) {
  std::vector<Bar> bars;
  double full = 0;
  for (std::size_t site = is_lost ? 1 : 0; site < site_names.size(); ++site) {
    for (std::size_t at = 0; at < comparison.consensus.size(); ++at) {
      const Consensus& row = comparison.consensus[at];
      full = std::max({full, row.site_ms[site].high(), row.site_ms_after_loss[site].high()});
      bars.push_back({fmt::format("{} from {}", row.protocol, site_names[site]),
                      (is_lost ? row.site_ms_after_loss : row.site_ms)[site], at});
    }
  }
  return bar_chart(bars, full);
}

std::string window_chart(const Comparison& comparison) {
  std::vector<Bar> bars;
  for (const Window& window : comparison.windows) {
    const auto row = std::ranges::find(comparison.consensus, window.style, &Consensus::protocol);
    bars.push_back({window.style, window.ms, static_cast<std::size_t>(row - comparison.consensus.begin())});
  }
  return bar_chart(bars);
}

// The group sizes double from step to step, so logarithmic growth is a straight line.
std::string gossip_chart(const std::vector<GossipRounds>& groups) {
  double step = 1;
  for (const GossipRounds& group : groups) {
    step = std::max(step, std::ceil(std::max(group.rounds.mean(), group.rounds_with_loss.mean()) / 4));
  }
  const auto x = [](std::size_t at) { return 70 + 60 * static_cast<double>(at); };
  const auto y = [step](double rounds) { return 190 - 36 * rounds / step; };
  std::string svg = label_at(250, 226, "middle", "members");
  for (int line = 0; line <= 4; ++line) {
    svg += fmt::format("<path d='M55 {:.1f}H445' stroke='#dddddd'/>\n", y(line * step));
    svg += label_at(48, y(line * step) + 4, "end", fmt::format("{:.0f}", line * step));
  }
  for (std::size_t at = 0; at < groups.size(); ++at) {
    svg += label_at(x(at), 208, "middle", std::to_string(groups[at].members));
  }
  for (const bool has_loss : {false, true}) {
    std::string points;
    for (std::size_t at = 0; at < groups.size(); ++at) {
      points +=
          fmt::format("{:.1f},{:.1f} ", x(at), y((has_loss ? groups[at].rounds_with_loss : groups[at].rounds).mean()));
    }
    const std::string stroke =
        fmt::format("fill='none' stroke='#333333' stroke-width='2'{}", has_loss ? " stroke-dasharray='5 4'" : "");
    const int legend = has_loss ? 164 : 180;
    svg += fmt::format("<polyline points='{}' {}/>\n<path d='M340 {}h28' {}/>\n", points, stroke, legend, stroke);
    svg += label_at(376, legend + 4, "start", has_loss ? "10 % loss" : "no loss");
  }
  return svg;
}

}  // namespace

std::string as_svg(const Comparison& comparison) {
  return fmt::format(
             "<svg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 {0} 840' width='{0}' height='840' role='img' "
             "font-family='sans-serif' font-size='12'>\n<title>Consensus and replication protocols compared</title>\n"
             "<rect width='100%' height='100%' fill='white'/>\n",
             2 * panel_width) +
         panel(0, 0, "Messages per commit", figure_chart(comparison, &Consensus::messages_per_commit)) +
         panel(1, 0, "Round trips per commit", figure_chart(comparison, &Consensus::round_trips_per_commit)) +
         panel(0, 140, "Failover time (ms)", figure_chart(comparison, &Consensus::failover_ms)) +
         panel(1, 140, fmt::format("Recovery traffic after {} missed writes (bytes)", missed_writes),
               figure_chart(comparison, &Consensus::recovery_bytes)) +
         panel(0, 280, "Gossip rounds to reach all members", gossip_chart(comparison.gossip)) +
         panel(1, 280, "Inconsistency window (ms)", window_chart(comparison)) +
         panel(0, 520, "Write latency with three sites (ms)", site_chart(comparison, false)) +
         panel(1, 520, "Write latency with site A lost (ms)", site_chart(comparison, true)) + "</svg>\n";
}

}  // namespace quorate::lab::compare
