#include "simulation/sim/plan/scenes.hpp"

#include <algorithm>
#include <array>
#include <cstdint>

namespace quorate::sim {
namespace {

using Kind = Fault::Kind;

constexpr std::int64_t scene_second = 1'000'000;
constexpr NodeId leader{};

// Adds the faults of one scene to a plan. Times are in per cent of an election timeout, from the scene's start.
class Scene {
 public:
  Scene(Prng& prng, Plan& plan, std::int64_t at) : prng_(prng), plan_(plan), at_(at) {}

  [[nodiscard]] std::int64_t part(std::int64_t percent) const { return plan_.knobs.timing.election_us * percent / 100; }
  [[nodiscard]] std::int64_t draw(std::int64_t from_percent, std::int64_t to_percent) {
    return prng_.between(from_percent, to_percent);
  }
  [[nodiscard]] NodeId draw_server() {
    return NodeId{1 + static_cast<std::uint32_t>(prng_.below(plan_.knobs.servers))};
  }

  void add(Kind kind, std::int64_t begin_percent, std::int64_t for_percent, NodeId server, std::int64_t amount = 0) {
    plan_.faults.push_back(Fault{.kind = kind,
                                 .at_us = at_ + part(begin_percent),
                                 .for_us = part(for_percent),
                                 .server = server,
                                 .amount = amount});
  }

 private:
  Prng& prng_;
  Plan& plan_;
  std::int64_t at_;
};

// the leader is paused while the replies to its latest heartbeat round are in flight, and another server takes
// over. When the old leader resumes, it receives new read requests first, and then those old replies.
void answer_old_round(Scene& scene) {
  scene.add(Kind::late_mail, 0, 100, leader, scene.part(400));
  scene.add(Kind::pause, 15, 450, leader);
}

// in a cluster of five, the leader and one follower are cut off from the rest. The follower's acknowledgements
// are delayed until that leader has been deposed and re-elected, and has a different log.
void acknowledge_late(Scene& scene, const Plan& plan) {
  const NodeId first = scene.draw_server();
  const NodeId second_one{raw(first) % plan.knobs.servers + 1};
  const std::int64_t both = (std::int64_t{1} << (raw(first) - 1)) | (std::int64_t{1} << (raw(second_one) - 1));
  scene.add(Kind::transfer, 0, 0, first, 1);
  scene.add(Kind::late_word, 30, 200, second_one, scene.part(500));
  scene.add(Kind::split, 35, 300, first, both);
  scene.add(Kind::deaf, 150, 650, second_one);
  scene.add(Kind::transfer, 500, 0, first, 1);
}

// in a cluster of five, server `absent` is down while server `replaced` gets an empty disk. The two are then cut
// off from the rest. `absent` does not know of the replacement, and so asks the new incarnation for its vote.
void ask_new_incarnation(Scene& scene, const Plan& plan) {
  const NodeId absent = scene.draw_server();
  const NodeId replaced{raw(absent) % plan.knobs.servers + 1};
  const std::int64_t both = (std::int64_t{1} << (raw(absent) - 1)) | (std::int64_t{1} << (raw(replaced) - 1));
  scene.add(Kind::kill, 0, 700, absent);
  scene.add(Kind::wipe, 200, 10, replaced);
  scene.add(Kind::split, 690, 400, absent, both);
}

// a leader's order to campaign (TimeoutNow) arrives late, when another server already leads.
void order_late(Scene& scene) {
  const NodeId heir = scene.draw_server();
  scene.add(Kind::late_mail, 0, 10, heir, scene.part(600));
  scene.add(Kind::transfer, 1, 0, heir, 1);
  scene.add(Kind::kill, 5, scene.draw(0, 700), leader);
}

// a learner becomes ready for promotion while leadership is being transferred to a slow server.
void hand_over_amid_change(Scene& scene, std::int64_t change) {
  const NodeId heir = scene.draw_server();
  scene.add(Kind::slow_disk, 0, 200, heir, scene.part(60));
  scene.add(Kind::members, 10, 0, leader, change);
  scene.add(Kind::transfer, 11, 0, heir, 1);
}

// two learners are to be promoted. The first catches up, but is down or lags by the time the second is ready.
void lose_first_joiner(Scene& scene, const Plan& plan, std::int64_t change) {
  const NodeId first{plan.knobs.servers + 1};
  scene.add(Kind::slow_disk, 0, 400, NodeId{raw(first) + 1}, scene.part(150));
  scene.add(Kind::insist, 1, 100, leader, 2 * change);
  switch (change % 3) {
    case 0:
      scene.add(Kind::pause, 150, 500, first);
      break;
    case 1:
      scene.add(Kind::slow_disk, 150, 500, first, scene.part(600));
      break;
    default:
      scene.add(Kind::kill, scene.draw(300, 500), 500, first);
      break;
  }
}

// Three servers with consecutive ids, starting at a random one.
struct Cast {
  NodeId first;
  NodeId second;
  NodeId third;
};

Cast draw_cast(Scene& scene, const Plan& plan) {
  const auto behind = [&plan](NodeId id) { return NodeId{raw(id) % plan.knobs.servers + 1}; };
  const NodeId first = scene.draw_server();
  return Cast{.first = first, .second = behind(first), .third = behind(behind(first))};
}

// all three servers lose power, so one of them may have lost its last entry and must wait before voting. The
// server with the longest log requests that vote during the wait, and is then killed. Later, the remaining server
// requests the vote too.
void ask_in_doubt(Scene& scene, const Cast& cast) {
  scene.add(Kind::transfer, 0, 0, cast.first, 1);
  scene.add(Kind::slow_disk, 50, 50, cast.second, scene.part(20));
  scene.add(Kind::slow_disk, 50, 50, cast.third, scene.part(20));
  scene.add(Kind::power_all, 99, 1, cast.first);
  scene.add(Kind::power, 100, 300, cast.second);
  scene.add(Kind::kill, scene.draw(300, 390), 900, cast.first);
}

// a server restarts repeatedly, while the network delivers late duplicates of the writes that the server
// forwarded to the leader.
void write_late(Scene& scene) {
  scene.add(Kind::repeat, 0, 900, leader, 900);
  scene.add(Kind::storm, 0, 800, scene.draw_server(), scene.part(250));
}

// a power loss tears a voter's last write. The leader is killed too, so the voter is soon asked for its vote.
void tear_voter(Scene& scene) {
  const NodeId voter = scene.draw_server();  // Drawn separately, because compilers differ in argument evaluation order.
  scene.add(Kind::power, 0, scene.draw(1, 30), voter);
  const std::int64_t downtime = scene.draw(200, 900);
  scene.add(Kind::kill, scene.draw(0, 30), downtime, leader);
}

// Draws scenes with torn writes. Writes span several sectors, and one is nearly always in progress.
void draw_tears(Prng& prng, Plan& plan) {
  plan.knobs.tears_writes = true;
  plan.knobs.padding = 2000;
  plan.knobs.reads_percent = 20;
  plan.knobs.flush_max_us = 30'000;
  for (std::int64_t at = 2 * scene_second; at < plan.safety_us;) {
    Scene scene(prng, plan, at);
    if (plan.knobs.servers == 3 && prng.chance(1, 2)) {
      ask_in_doubt(scene, draw_cast(scene, plan));
      at += scene.part(400);
    } else {
      tear_voter(scene);
    }
    at += scene.part(scene.draw(900, 1200));
  }
}

// a follower falls so far behind that it needs a snapshot, but its disk is full.
void refuse_snapshot(Scene& scene) {
  const NodeId late = scene.draw_server();
  scene.add(Kind::isolate, 0, 400, late);
  scene.add(Kind::full_disk, 390, 300, late);
}

// a follower with a slow disk receives a snapshot, and its replies to the chunks are duplicated.
void answer_twice(Scene& scene) {
  const NodeId late = scene.draw_server();
  scene.add(Kind::isolate, 0, 400, late);
  scene.add(Kind::slow_disk, 390, 500, late, scene.part(30));
  scene.add(Kind::repeat, 390, 500, late, 900);
}

// entries to a follower are delayed until the leader has compacted its log and sent a snapshot instead. They
// arrive while the follower writes that snapshot. Another follower's disk is slow, so that the last of those entries
// are sent before they are committed.
void overtake_log(Scene& scene, const Cast& cast) {
  constexpr std::int64_t detour = 300;
  scene.add(Kind::transfer, 0, 0, cast.first, 1);
  scene.add(Kind::slow_disk, 50, 800, cast.second, scene.part(60));
  scene.add(Kind::isolate, 100, 100, cast.third);
  scene.add(Kind::overtaken, 190, 400, cast.third, scene.part(detour));
  scene.add(Kind::slow_disk, 190, 400, cast.third, scene.part(detour - scene.draw(30, 90)));
}

// one server of five is paused. Meanwhile, a leader that is cut off from the majority sends entries to that
// server, and the next leader sends conflicting ones. On resuming, the server reads both messages before it writes
// either to disk.
void read_two_leaders(Scene& scene, const Cast& cast) {
  const auto bit = [](NodeId id) { return std::int64_t{1} << (raw(id) - 1); };
  scene.add(Kind::transfer, 0, 0, cast.first, 1);
  scene.add(Kind::split, 35, 70, cast.first, bit(cast.first) | bit(cast.second));
  scene.add(Kind::pause, 40, 300, cast.second);
  scene.add(Kind::kill, 100, scene.draw(300, 600), cast.first);
}

void draw_awakenings(Prng& prng, Plan& plan) {
  plan.knobs.servers = 5;
  plan.knobs.reads_percent = 20;
  for (std::int64_t at = 2 * scene_second; at < plan.safety_us;) {
    Scene scene(prng, plan, at);
    read_two_leaders(scene, draw_cast(scene, plan));
    at += scene.part(scene.draw(900, 1200));
  }
}

// F-706: an operator restores one member from a copy that is a few restarts old, while the others are healthy.
void draw_backups(Prng& prng, Plan& plan) {
  for (std::int64_t at = 2 * scene_second; at < plan.safety_us;) {
    Scene scene(prng, plan, at);
    const NodeId one = scene.draw_server();
    for (std::int64_t starts = scene.draw(0, 3); starts > 0; --starts) {
      scene.add(Kind::kill, 100 * starts, 0, one);
    }
    scene.add(Kind::put_back, 600, scene.draw(0, 100), one, scene.part(600));
    scene.add(Kind::kill, 1500, 0, one);  // Restart the server, so that the checkers verify its repaired log.
    at += scene.part(scene.draw(1800, 2200));
  }
}

// until healing, the cluster has no leader for longer than any session timeout. Then each client reconnects to
// its only server, which has to report the session to the new leader.
void draw_outage(Plan& plan) {
  // Includes the half timeout for which servers keep their clients while waiting for a leader.
  constexpr std::int64_t outage_us = 13 * scene_second;
  plan.knobs.users_stay = true;
  plan.knobs.users = 2 * plan.knobs.servers;
  const std::int64_t at = std::max(plan.safety_us - outage_us, plan.safety_us / 2);
  for (unsigned id = 1; id <= plan.knobs.servers; ++id) {
    plan.faults.push_back(Fault{.kind = Kind::isolate, .at_us = at, .for_us = outage_us, .server = NodeId{id}});
  }
}

void draw_snapshot_scenes(Prng& prng, Plan& plan) {
  Knobs& knobs = plan.knobs;
  knobs.shorten_logs();
  knobs.limits.uncommitted_entries_max = raft::Limits{}.uncommitted_entries_max;
  knobs.padding = 500;
  knobs.reads_percent = 20;
  for (std::int64_t at = 2 * scene_second; at < plan.safety_us;) {
    Scene scene(prng, plan, at);
    switch (prng.below(3)) {
      case 0:
        refuse_snapshot(scene);
        break;
      case 1:
        answer_twice(scene);
        break;
      default:
        overtake_log(scene, draw_cast(scene, plan));
        break;
    }
    at += scene.part(scene.draw(1000, 1300));
  }
}

// an isolated leader writes entries that no other server has. Its disk then loses one of those writes, but keeps
// a later one.
void lose_write_of_one(Scene& scene) {
  const NodeId alone = scene.draw_server();
  scene.add(Kind::transfer, 0, 0, alone, 1);
  scene.add(Kind::isolate, 100, 400, alone);
  scene.add(Kind::kill, scene.draw(130, 250), 600, alone);
  scene.add(Kind::stale, 500, 100, alone, scene.part(400));
}

// a follower's write of the last snapshot chunk stalls. The leader gives up and begins to send a newer snapshot.
// Then a duplicate of the old snapshot's first chunk arrives.
void begin_snapshot_again(Scene& scene) {
  const NodeId late = scene.draw_server();
  scene.add(Kind::isolate, 0, 800, late);
  scene.add(Kind::slow_disk, 790, 50, late, scene.part(50));
  scene.add(Kind::repeat, 790, 100, late, 900);
  scene.add(Kind::slow_disk, 841, 700, late, scene.part(3000));
  scene.add(Kind::mute, 920, 650, late);
}

// For a quarter of the seeds, fills the plan with disk scenes and returns true. A separate random generator keeps the
// plans of the other seeds unchanged.
bool draw_disk_scenes(Plan& plan) {
  Prng prng(plan.seed * 2 + 153'000'000'001);
  if (!prng.chance(1, 4)) {
    return false;
  }
  const bool is_about_snapshots = plan.program == ProgramKind::registers;
  if (is_about_snapshots) {
    plan.knobs.shorten_logs();
    plan.knobs.snapshot_part_bytes = 100;
    plan.knobs.timing.heartbeat_us = 20'000;
    plan.knobs.timing.election_us = 200'000;
  }
  // Healing does not speed up a write that has already stalled, so such a scene has to end within the fault phase.
  const std::int64_t end_us = plan.safety_us - (is_about_snapshots ? 50 * plan.knobs.timing.election_us : 0);
  for (std::int64_t at = 2 * scene_second; at < end_us;) {
    Scene scene(prng, plan, at);
    if (is_about_snapshots) {
      begin_snapshot_again(scene);
      at += scene.part(scene.draw(5000, 6000));
    } else {
      lose_write_of_one(scene);
      at += scene.part(scene.draw(1200, 1500));
    }
  }
  return true;
}

// a server with a slow disk applies ahead of its log, and begins a snapshot. Before the disk has caught up, the
// server crashes, its disk fails, or all machines lose power.
void crash_ahead_of_disk(Scene& scene) {
  constexpr std::array endings{Kind::kill, Kind::power, Kind::power_all, Kind::bad_disk, Kind::hung_disk};
  const NodeId slow = scene.draw_server();
  if (scene.draw(0, 1) == 0) {
    scene.add(Kind::transfer, 0, 0, slow, 1);
  }
  scene.add(Kind::slow_disk, 100, 400, slow, scene.part(scene.draw(5, 120)));
  scene.add(Kind::snapshot, scene.draw(150, 300), 0, slow);
  const Kind ending = endings.at(static_cast<std::size_t>(scene.draw(0, std::ssize(endings) - 1)));
  const std::int64_t ends_at = scene.draw(200, 450);
  scene.add(ending, ends_at, scene.draw(20, 200), slow, ending == Kind::bad_disk ? 1 : 0);
}

// For a fifth of the seeds, fills the plan with that scene and returns true.
bool draw_crashes_ahead(Plan& plan) {
  Prng prng(plan.seed * 2 + 313'000'000'003);
  if (plan.knobs.servers < 3 || !prng.chance(1, 5)) {
    return false;
  }
  draw_ahead_bound(plan.seed, plan.knobs.limits);
  for (std::int64_t at = 2 * scene_second; at < plan.safety_us;) {
    Scene scene(prng, plan, at);
    crash_ahead_of_disk(scene);
    at += scene.part(scene.draw(900, 1200));
  }
  return true;
}

// For some seeds, fills the plan with a single kind of rare scene and returns true. A separate random generator keeps
// the plans of the other seeds unchanged.
bool draw_rare_run(Plan& plan) {
  Prng prng(plan.seed * 2 + 9'000'000'001);
  if (plan.knobs.spares > 0 || plan.knobs.servers < 3 || !prng.chance(1, 3)) {
    return false;
  }
  const bool is_replica = plan.program == ProgramKind::replica;
  const bool may_be_five = plan.servers == 0 || plan.servers == 5;
  const std::uint64_t kind = prng.below(is_replica ? 4 : 2);
  if (kind >= 2) {
    draw_outage(plan);
  } else if (kind == 0 && !is_replica && may_be_five) {  // This scene tests only Raft, so `replica` skips it.
    draw_awakenings(prng, plan);
  } else {
    draw_backups(prng, plan);
  }
  return true;
}

}  // namespace

// The timing of these scenes relies on a lease being shorter than an election timeout.
void draw_lease_scenes(Prng& prng, Plan& plan) {
  for (std::int64_t at = 2 * scene_second; at < plan.safety_us;) {
    Scene scene(prng, plan, at);
    const NodeId one = scene.draw_server();
    const std::int64_t later = scene.draw(0, 50);
    switch (prng.below(7)) {
      case 0: {  // a voter that reaches both sides of a partition is paused.
        const std::int64_t begin = scene.draw(100, 300);
        scene.add(Kind::bridge, 0, 400, one);
        scene.add(Kind::pause, begin, scene.draw(30, 100), one);
        break;
      }
      case 1: {  // a voter restarts and forgets its leader, which has just been cut off.
        const std::int64_t begin = scene.draw(100, 300);
        scene.add(Kind::bridge, 0, 500, one);
        // Stall the voter's disk, so that its log does not get ahead of the candidate's.
        scene.add(Kind::slow_disk, 0, begin, one, scene.part(1000));
        scene.add(Kind::isolate, begin, 200, leader);
        scene.add(Kind::kill, begin + 1, 0, one);
        break;
      }
      case 2:  // An isolated leader is paused, and must check its lease when it resumes.
        scene.add(Kind::isolate, 0, 300, leader);
        scene.add(Kind::pause, later, scene.draw(80, 190), leader);
        break;
      case 3:  // the leader transfers its leadership, and does not hear that the transfer has succeeded.
        scene.add(Kind::deaf, 0, 200, leader);
        scene.add(Kind::transfer, later, 0, one);
        break;
      case 4: {  // the only reachable follower lacks the term's first entry, so it is unaware of the lease.
        const Cast cast = draw_cast(scene, plan);
        scene.add(Kind::transfer, 0, 0, cast.second, 1);
        scene.add(Kind::thin, 100, 500, cast.first);
        scene.add(Kind::transfer, 110, 0, cast.third, 1);
        scene.add(Kind::isolate, scene.draw(220, 300), 250, cast.second);
        break;
      }
      case 5:  // the slow target of a transfer gets a vote request from a server cut off from the leader.
        scene.add(Kind::bridge, 0, 500, one);
        scene.add(Kind::slow_disk, 200 + later, 50, one, scene.part(40));
        scene.add(Kind::transfer, 200 + later, 0, one, 1);
        break;
      default:  // The clocks of an isolated leader and its followers drift apart as fast as leases allow.
        for (unsigned id = 1; id <= plan.knobs.servers; ++id) {
          scene.add(Kind::drift, 0, 400, NodeId{id}, 10'000);
        }
        scene.add(Kind::drift, 1, 400, leader, -10'000);
        scene.add(Kind::isolate, 1, 300, leader);
        break;
    }
    at += scene_second + scene.part(scene.draw(500, 900));
  }
}

void draw_scenes(Prng& prng, Plan& plan) {
  // Short timeouts leave time for many scenes. With many clients, some request arrives during each scene.
  plan.knobs.timing.heartbeat_us = 50'000;
  plan.knobs.timing.election_us = 500'000;
  plan.knobs.clients = 100;
  plan.knobs.keys = 2;
  plan.knobs.requests_per_second = 100;
  plan.knobs.reads_percent = 80;
  if (prng.chance(1, 2)) {
    plan.knobs.limits.uncommitted_entries_max = 3;  // An isolated leader soon reaches this limit.
  }
  if (draw_disk_scenes(plan) || draw_rare_run(plan) || draw_crashes_ahead(plan)) {
    return;
  }
  const std::uint64_t kind = plan.knobs.spares == 0 ? prng.below(3) : 0;
  if (kind == 1) {
    return draw_tears(prng, plan);
  }
  if (kind == 2) {
    return draw_snapshot_scenes(prng, plan);
  }
  for (std::int64_t at = 2 * scene_second; at < plan.safety_us;) {
    Scene scene(prng, plan, at);
    const auto choice = static_cast<std::int64_t>(prng.below(1'000'000));
    if (plan.knobs.spares > 0 && choice % 4 == 2) {
      lose_first_joiner(scene, plan, choice / 4);
    } else if (plan.knobs.spares > 0 && choice % 4 == 3) {
      hand_over_amid_change(scene, choice / 4);
    } else if (plan.knobs.spares > 0 && choice % 3 == 0) {  // Ask a new leader for a change at once.
      scene.add(Kind::kill, 0, scene.draw(0, 200), leader);
      scene.add(Kind::insist, 1, 400, leader, choice / 3);
    } else if (plan.knobs.spares > 0) {  // Interrupt a change. The transfer may then bring the old leader back.
      scene.add(Kind::amid_change, 0, 300, leader, choice / 3);
      scene.add(Kind::transfer, 500, 0, scene.draw_server(), 1);
    } else if (choice % 4 == 1) {
      order_late(scene);
    } else if (plan.program == ProgramKind::replica && choice % 2 == 0) {
      write_late(scene);
    } else if (plan.knobs.servers == 5 && choice % 2 == 0) {
      acknowledge_late(scene, plan);
    } else if (plan.knobs.servers == 5 && choice % 8 == 3) {
      ask_new_incarnation(scene, plan);
    } else {
      answer_old_round(scene);
    }
    at += scene.part(scene.draw(900, 1200));
  }
}

}  // namespace quorate::sim
