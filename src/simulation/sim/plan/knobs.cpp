#include "simulation/sim/plan/knobs.hpp"

#include <algorithm>
#include <array>

namespace quorate::sim {
namespace {

constexpr std::int64_t millisecond = 1000;

}  // namespace

void draw_odd_knobs(Prng& prng, Knobs& knobs) {
  const auto sometimes = [&prng] { return prng.chance(1, 4); };
  if (sometimes()) {
    knobs.limits.message_entries_max = 1 + prng.below(4);
  }
  if (sometimes()) {
    knobs.limits.message_bytes_max = 1 + prng.below(400);
  }
  if (sometimes()) {
    knobs.limits.inflight_messages_max = 1 + prng.below(3);
  }
  if (sometimes()) {
    knobs.limits.uncommitted_entries_max = 1 + prng.below(20);
  }
  if (sometimes()) {
    knobs.limits.tail_entries_max = prng.below(20);
  }
  if (sometimes()) {
    knobs.snapshot_entries = 10 + prng.below(200);
  }
  if (sometimes()) {
    knobs.segment_bytes = 4096 * (4 + (prng.chance(1, 2) ? 0 : prng.below(16)));  // 16 KiB is the log's minimum.
    knobs.recycled_segments = prng.below(4);
  }
  if (sometimes()) {
    knobs.snapshot_part_bytes = 50 + prng.below(300);
  }
  if (sometimes()) {
    knobs.keys = 1;
  }
  if (sometimes()) {
    knobs.requests_per_second = 5 + static_cast<std::int64_t>(prng.below(300));
  }
  if (sometimes()) {
    // The timeout may be as short as two heartbeats, but at least 200 ms, so that messages and flushes fit into it.
    knobs.timing.heartbeat_us = prng.between(1, 5) * 20 * millisecond;
    knobs.timing.election_us = std::max(knobs.timing.heartbeat_us * prng.between(2, 20), 200 * millisecond);
  }
  if (sometimes()) {
    knobs.flush_max_us = 20 * millisecond;
  }
}

// `waiting_reads_max` is at least 10, because a leader must be able to accept a read from every server at once (I-402).
void draw_limits(std::uint64_t seed, raft::Limits& limits) {
  Prng prng(seed * 2 + 5'000'000'001);
  for (std::size_t* limit :
       {&limits.uncommitted_bytes_max, &limits.tail_bytes_max, &limits.inflight_bytes_max, &limits.waiting_reads_max}) {
    if (prng.chance(1, 4)) {
      *limit = limit == &limits.waiting_reads_max ? 10 + prng.below(8) : 200 + prng.below(5000);
    }
  }
}

void draw_ahead_bound(std::uint64_t seed, raft::Limits& limits) {
  if (Prng prng(seed * 2 + 313'000'000'001); prng.chance(1, 4)) {
    limits.ahead_bytes_max = prng.chance(1, 4) ? 0 : prng.below(3000);
  }
}

void draw_lease_knobs(Prng& prng, Knobs& knobs) {
  knobs.has_leases = true;
  knobs.lease.margin_us = 0;
  knobs.timing.heartbeat_us = prng.between(1, 5) * 50 * millisecond;
  knobs.timing.election_us = knobs.timing.heartbeat_us * prng.between(3, 12);
  knobs.clients = 100;
  knobs.keys = 2;
  knobs.requests_per_second = 400;
  knobs.reads_percent = 95;
}

void draw_loops(std::uint64_t seed, bool has_users, Knobs& knobs) {
  Prng prng(seed * 2);
  knobs.client_loops = 1 + static_cast<unsigned>(prng.below(3));
  const bool is_slow = prng.chance(1, 4);
  knobs.loop_lag_us = is_slow ? prng.between(1, 50) * millisecond : prng.between(1, 2'000);
  knobs.snapshot_items = 1 + prng.below(20);
  if (!is_slow) {
    knobs.mail_a_call = 1 + prng.below(20);
  }
  knobs.asks_for_leases = prng.chance(1, 2);
  if (prng.chance(1, 4)) {
    knobs.users = 1 + static_cast<unsigned>(prng.below(3));  // Leaves some servers with one client or none.
  }
  // Do not shorten the logs in runs with leases. Under their high load, a lagging follower would need one snapshot
  // after another and never catch up.
  if (has_users && !knobs.has_leases && prng.chance(1, 4)) {
    knobs.shorten_logs();
  }
  knobs.sets_acls = prng.chance(1, 4);
  if (!knobs.is_calm && prng.chance(1, 8)) {
    knobs.tree_bytes_max = 1'000 * static_cast<std::size_t>(prng.between(20, 200));
  }
  knobs.has_keeper_extensions = has_users && seed % 5 == 4;
}

void draw_first_term(std::uint64_t seed, Knobs& knobs) {
  Prng prng(seed * 2 + 7'000'000'001);
  if (prng.chance(1, 6)) {
    constexpr std::array edges{31, 32, 47};
    const std::uint64_t edge = std::uint64_t{1} << edges[prng.below(edges.size())];
    knobs.first_term = Term{edge - 1 - prng.below(20)};
  }
}

void draw_nat(std::uint64_t seed, Knobs& knobs) {
  Prng prng(seed * 2 + 9'000'000'001);
  if (!knobs.is_calm && prng.chance(1, 6)) {
    knobs.nat_machines = prng.chance(1, 2) ? UINT64_MAX : prng.next_u64();
  }
}

}  // namespace quorate::sim
