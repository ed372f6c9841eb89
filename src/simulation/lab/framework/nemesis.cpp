#include "simulation/lab/framework/nemesis.hpp"

#include <algorithm>
#include <array>
#include <fmt/ranges.h>
#include <tuple>
#include <utility>

namespace quorate::lab {

Nemesis::Nemesis(Simulation& simulation) : simulation_(simulation), random_(~simulation.setup().seed) {}

void Nemesis::start() {
  stop();
  is_running_ = true;
  victims_.clear();
  for (Id id = 1; id <= simulation_.size(); ++id) {
    if (simulation_.info(id).may_fail) {
      victims_.push_back(id);
    }
  }
  const Faults& survives = simulation_.protocol().survives;
  static constexpr std::array<std::string_view, 4> rates = {"0.02", "0.05", "0.1", "0.25"};
  for (const auto& [is_survived, command] :
       {std::pair(survives.loss, "loss"), std::pair(survives.duplication, "duplicate"),
        std::pair(survives.delay, "delay")}) {
    if (is_survived && random_.chance(1, 2)) {
      run(fmt::format("{} {}", command, rates.at(random_.below(rates.size()))));
    }
  }
  choose_kinds();
  interval_ = std::max<Time>(2, simulation_.protocol().random_run.fault_interval * random_.between(2, 6) / 4);
  schedule_next();
}

void Nemesis::stop() {
  ++round_;
  is_running_ = false;
  simulation_.on_write(nullptr);
}

void Nemesis::choose_kinds() {
  const Faults& survives = simulation_.protocol().survives;
  const bool has_links = survives.partition && simulation_.size() > 1;
  const bool has_victims = !victims_.empty();
  kinds_ = {Kind::own};
  for (const auto& [is_possible, kind] :
       {std::pair(survives.crash && has_victims, Kind::crash), std::pair(has_links, Kind::partition),
        std::pair(has_links && has_victims, Kind::isolation), std::pair(has_links, Kind::cut),
        std::pair(survives.pause && has_victims, Kind::pause),
        std::pair(survives.clock_jump && has_victims, Kind::clock_jump),
        std::pair(survives.delay && has_victims, Kind::slow_disk)}) {
    if (is_possible && random_.chance(2, 3)) {
      kinds_.insert(kinds_.end(), kind == Kind::crash ? 2 : 1, kind);
    }
  }
  static constexpr std::array<std::uint64_t, 6> write_crashes = {0, 0, 0, 10, 50, 200};
  write_crashes_per_thousand_ = write_crashes.at(random_.below(write_crashes.size()));
  if (survives.crash && write_crashes_per_thousand_ > 0) {
    simulation_.on_write([this](Id id, Time until_durable) { crash_around_write(id, until_durable); });
  }
}

void Nemesis::schedule_next() {
  simulation_.after(random_.between(1, 2 * interval_), [this, round = round_] {
    if (round == round_) {
      inject(kinds_[random_.below(kinds_.size())]);
      schedule_next();
    }
  });
}

Id Nemesis::pick_victim() {
  const Id leader = simulation_.cluster().leader();
  if (leader != 0 && simulation_.info(leader).may_fail && random_.chance(1, 2)) {
    return leader;
  }
  return victims_[random_.below(victims_.size())];
}

// Draws a fault's duration, in whole milliseconds so that the story is easier to read.
Time Nemesis::pick_length() {
  const Time longest = 3 * simulation_.protocol().random_run.fault_interval / ms(1);
  const Time bound = random_.chance(1, 4) ? longest / 50 : longest;
  return ms(random_.between(1, std::max<Time>(1, bound)));
}

void Nemesis::inject(Kind kind) {
  const Time length = pick_length();
  const Id victim = victims_.empty() ? 0 : pick_victim();
  switch (kind) {
    case Kind::crash:
      if (simulation_.is_up(victim)) {
        run(fmt::format("crash {}", victim));
        run_later(length, fmt::format("start {}", victim));
      }
      break;
    case Kind::partition:
    case Kind::isolation:
      partition(kind == Kind::isolation ? victim : 0);
      run_later(length, "heal");
      break;
    case Kind::cut: {
      const Id from = static_cast<Id>(random_.between(1, simulation_.size()));
      const Id to = (from - 1 + static_cast<Id>(random_.between(1, simulation_.size() - 1))) % simulation_.size() + 1;
      run(fmt::format("cut {}{} {}", from, random_.chance(1, 2) ? " >" : "", to));
      run_later(length, fmt::format("heal {} {}", from, to));
      break;
    }
    case Kind::pause:
      if (simulation_.is_running(victim)) {
        run(fmt::format("pause {}", victim));
        run_later(length, fmt::format("resume {}", victim));
      }
      break;
    case Kind::clock_jump:
      run(fmt::format("clock {} {}{}", victim, random_.chance(2, 3) ? '+' : '-', format_duration(length)));
      break;
    case Kind::slow_disk:
      run(fmt::format("disk-latency 5ms..50ms {}", victim));
      run_later(length, fmt::format("disk-latency 1ms..2ms {}", victim));
      break;
    case Kind::own:
      run(simulation_.cluster().random_fault(random_));
      break;
  }
}

void Nemesis::partition(Id alone) {
  const Id first = alone != 0 ? alone : static_cast<Id>(random_.between(1, simulation_.size()));
  const Id second = first % simulation_.size() + 1;  // These two go to different sides, so neither is empty.
  std::array<std::vector<Id>, 2> sides;
  for (Id id = 1; id <= simulation_.size(); ++id) {
    const bool is_with_first = id == first || (alone == 0 && id != second && random_.chance(1, 2));
    sides.at(is_with_first ? 0 : 1).push_back(id);
  }
  run(fmt::format("partition {}/{}", fmt::join(sides[0], ","), fmt::join(sides[1], ",")));
}

// May crash the node just before or just after its write is durable, which is when durability bugs show.
void Nemesis::crash_around_write(Id id, Time until_durable) {
  if (!simulation_.info(id).may_fail || !random_.chance(write_crashes_per_thousand_, 1000)) {
    return;
  }
  const Time delay = random_.between(0, until_durable * 3 / 2);
  const Time length = random_.chance(2, 3) ? random_.between(1, ms(5)) : pick_length();
  run_later(delay, fmt::format("crash {}", id));
  run_later(delay + length, fmt::format("start {}", id));
}

void Nemesis::run(const std::string& command) {
  // A protocol-specific fault may be impossible in the current state, and is then skipped.
  if (!command.empty()) {
    std::ignore = simulation_.execute("faults", command);
  }
}

void Nemesis::run_later(Time delay, std::string command) {
  simulation_.after(delay, [this, round = round_, command = std::move(command)] {
    if (round == round_) {
      run(command);
    }
  });
}

}  // namespace quorate::lab
