#include "simulation/lab/compare/comparison.hpp"

#include <algorithm>

#include "simulation/lab/compare/experiment.hpp"
#include "simulation/lab/gossip/spread.hpp"

namespace quorate::lab::compare {
namespace {

// Returns a scenario header that makes the protocols comparable. All get the same timeouts and batch sizes. Where the
// papers leave a choice, followers answer heartbeats, commits are announced at once, and there is no pre-vote. There
// are no snapshots, so servers recover from the log. Zab waits for a better vote as long as ZooKeeper does.
std::string header_of(const std::string& protocol) {
  std::string header = fmt::format("protocol {}\nservers {}\n", protocol, servers);
  if (protocol == "paxos") {
    return header + "set retry 300ms\n";
  }
  header += fmt::format("set heartbeat {}\nset election 300ms\nset batch 64\n", format_duration(heartbeat_interval));
  if (protocol == "raft") {
    return header + "set pre-vote off\nset stickiness off\n";
  }
  return header + (protocol == "zab" ? "set diff-limit 1000\nset finalize 200ms\n"
                                     : "set checkpoint 1000\nset announce on\nset heartbeat-replies on\n");
}

double in_ms(Time time) {
  return static_cast<double>(time) / 1000;
}

// Makes the server with the highest id the leader, as Zab does by itself, and commits a first value.
void warm_up(Experiment& run, const std::string& protocol) {
  if (protocol == "raft" || protocol == "multi-paxos") {
    run.act(fmt::format("timeout {} election", servers));
  }
  run.write();
  run.run(ms(500));
}

void measure_commits(Experiment& run, Consensus& row) {
  const Traffic before = run.traffic();
  Time latency = 0;
  for (unsigned count = 0; count < steady_writes; ++count) {
    run.idle();
    latency += run.write();
    run.run(ms(20));  // A write that overlapped the end of another could share its messages.
  }
  run.run(ms(100));
  const Traffic spent = run.traffic().since(before);
  row.commit_ms.add(in_ms(latency) / steady_writes);
  row.messages_per_commit.add(spent.messages / steady_writes);
  row.notices_per_commit.add(spent.notices / steady_writes);
  row.disk_writes_per_commit.add(spent.disk_writes / steady_writes);
}

// Adds one seed's values to `row` and `window`.
Result<void> measure_costs(Consensus& row, Window& window, std::uint64_t seed) {
  Experiment run(header_of(row.protocol), seed);
  warm_up(run, row.protocol);
  run.idle();
  Traffic before = run.traffic();
  run.run(seconds(1));
  row.idle_messages_per_second.add(run.traffic().since(before).heartbeats);
  measure_commits(run, row);

  const std::int64_t last = run.commit_index(servers) + 1;
  run.idle();
  run.write();
  Id behind = 1;
  const auto all_have_it = [&] {
    while (behind <= servers && run.commit_index(behind) >= last) {
      ++behind;
    }
    return behind > servers;
  };
  window.ms.add(in_ms(run.run_until(all_have_it)));

  run.run(ms(100));
  run.idle();
  run.act(fmt::format("crash {}", run.coordinator()));
  before = run.traffic();
  const Time timeout = run.run_until([&] { return !run.has_leaders() || run.traffic().since(before).messages > 0; });
  row.timeout_ms.add(in_ms(timeout));
  row.failover_ms.add(in_ms(timeout + run.write()));
  row.failover_messages.add(run.traffic().since(before).messages);
  return run.result();
}

// With exact link delays and disks that take no time, a commit's latency is a whole number of round trips.
Result<void> measure_round_trips(Consensus& row, std::uint64_t seed) {
  Experiment run(header_of(row.protocol), seed);
  run.act("latency 5ms");
  run.act("disk-latency 1us");
  warm_up(run, row.protocol);
  run.idle();
  row.round_trips_per_commit.add(in_ms(run.write()) / 10);
  return run.result();
}

Result<void> measure_recovery(Consensus& row, std::uint64_t seed) {
  Experiment run(header_of(row.protocol), seed);
  warm_up(run, row.protocol);
  run.act("crash 1");
  for (unsigned count = 0; count < missed_writes; ++count) {
    run.write();
  }
  run.run(ms(100));
  run.idle();
  const Traffic before = run.traffic();
  const std::int64_t last = run.commit_index(servers);
  run.act("restart 1");
  // Basic Paxos has no leader to notice a lagging server, so that server must ask for each instance.
  for (std::int64_t instance = run.commit_index(1) + 1; !run.has_leaders() && instance <= last; ++instance) {
    run.act(fmt::format("ask 1 {}", instance));
  }
  run.run(seconds(1));
  run.run_until([&] { return run.commit_index(1) >= last; });
  row.recovery_messages.add(run.traffic().since(before).messages);
  row.recovery_bytes.add(run.traffic().since(before).bytes);
  return run.result();
}

// Site A has the servers 4 and 5, site B has 2 and 3, and site C has 1.
constexpr std::array<std::string_view, 3> site_members{"4,5", "2,3", "1"};
constexpr std::array<Id, 3> site_server{5, 3, 1};
constexpr std::array<std::array<Time, 3>, 3> site_delay{
    {{500, ms(20), ms(40)}, {ms(20), 500, ms(30)}, {ms(40), ms(30), 500}}};

// Returns the write latency for a client at `site`, including its round trip to the server that takes the write.
double latency_from(Experiment& run, std::size_t site) {
  run.prefer(site_server[site]);
  run.run(ms(200));
  run.idle();
  const Id server = run.coordinator();
  const std::size_t home = server >= 4 ? 0 : server >= 2 ? 1 : 2;
  return in_ms(run.write() + 2 * site_delay[site][home]);
}

Result<void> measure_sites(Consensus& row, std::uint64_t seed) {
  Experiment run(header_of(row.protocol), seed);
  for (std::size_t from = 0; from < site_members.size(); ++from) {
    for (std::size_t to = from; to < site_members.size(); ++to) {
      run.act(
          fmt::format("latency {} {} {}", format_duration(site_delay[from][to]), site_members[from], site_members[to]));
    }
  }
  warm_up(run, row.protocol);
  for (std::size_t site = 0; site < site_members.size(); ++site) {
    row.site_ms[site].add(latency_from(run, site));
  }
  run.act(fmt::format("crash {}", site_members[0]));
  run.run(ms(200));
  run.write();
  for (std::size_t site = 1; site < site_members.size(); ++site) {
    row.site_ms_after_loss[site].add(latency_from(run, site));
  }
  row.leader_in_c.add(run.has_leaders() && run.coordinator() == site_server[2] ? 100 : 0);
  return run.result();
}

// Measures the inconsistency window of a protocol that reports it as the fact `window_us`.
Result<Window> measure_window(const std::string& style, const std::string& header, std::uint64_t seeds) {
  Window window{.style = style};
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    Experiment run(fmt::format("{}servers {}\n", header, servers), seed);
    run.run(ms(200));
    run.idle();
    run.act("write 1 x");
    run.run_until([&] { return run.fact("window_us") >= 0; });
    if (const Result<void> result = run.result(); !result) {
      return std::unexpected(result.error());
    }
    window.ms.add(in_ms(run.fact("window_us")));
  }
  return window;
}

Result<void> add_consensus(Comparison& comparison, const std::string& protocol) {
  Consensus& row = comparison.consensus.emplace_back(Consensus{.protocol = protocol});
  Window& window = comparison.windows.emplace_back(Window{.style = protocol});
  for (std::uint64_t seed = 1; seed <= comparison.seeds; ++seed) {
    for (const Result<void>& result : {measure_costs(row, window, seed), measure_round_trips(row, seed),
                                       measure_recovery(row, seed), measure_sites(row, seed)}) {
      if (!result) {
        return result;
      }
    }
  }
  return {};
}

Sample rounds_of(const gossip::Spread& spread) {
  Sample sample;
  for (const auto& [rounds, runs] : spread.runs) {
    for (std::uint64_t run = 0; run < runs; ++run) {
      sample.add(rounds);
    }
  }
  return sample;
}

}  // namespace

Result<Comparison> measure(std::uint64_t seeds) {
  Comparison comparison{.seeds = seeds, .consensus = {}, .windows = {}, .gossip = {}};
  for (const char* protocol : {"raft", "multi-paxos", "zab", "paxos"}) {
    if (const Result<void> added = add_consensus(comparison, protocol); !added) {
      return std::unexpected(added.error());
    }
  }
  for (const auto& [style, header] : {std::pair("synchronous backup", "protocol primary-backup\nset mode sync\n"),
                                      std::pair("asynchronous backup", "protocol primary-backup\nset mode async\n"),
                                      std::pair("gossip", "protocol gossip\nset period 50ms\n")}) {
    const Result<Window> window = measure_window(style, header, seeds);
    if (!window) {
      return std::unexpected(window.error());
    }
    comparison.windows.push_back(*window);
  }
  const auto mean_of = [](const Window& window) { return window.ms.mean(); };
  for (Window& window : std::exchange(comparison.windows, {})) {
    const auto place = std::ranges::upper_bound(comparison.windows, mean_of(window), {}, mean_of);
    comparison.windows.insert(place, std::move(window));
  }
  for (unsigned members = 8; members <= gossip::members_max; members *= 2) {
    const auto plain = gossip::measure_spread({.members = members, .loss_percent = 0, .last_seed = seeds});
    const auto lossy = gossip::measure_spread({.members = members, .loss_percent = 10, .last_seed = seeds});
    if (!plain || !lossy) {
      return std::unexpected(plain ? lossy.error() : plain.error());
    }
    comparison.gossip.push_back({members, rounds_of(*plain), rounds_of(*lossy)});
  }
  return comparison;
}

}  // namespace quorate::lab::compare
