#include "sim/cluster/network.hpp"

#include <algorithm>
#include <bit>
#include <optional>
#include <string>
#include <utility>
#include <variant>

#include "base/ensure.hpp"
#include "formats/peer/peer_frame.hpp"
#include "formats/peer/peer_payload.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t notice_us = 2'000;  // Until a sender sees that a link broke.

bool is_urgent(const formats::PeerMessage& message) {
  const auto* known = std::get_if<raft::Message>(&message);
  return known != nullptr && !std::holds_alternative<raft::AppendRequest>(*known) &&
         !std::holds_alternative<raft::AppendReply>(*known) && !std::holds_alternative<raft::SnapshotChunk>(*known) &&
         !std::holds_alternative<raft::SnapshotReply>(*known);
}

bool has_entries(const formats::PeerMessage& message) {
  const auto* known = std::get_if<raft::Message>(&message);
  const auto* append = known == nullptr ? nullptr : std::get_if<raft::AppendRequest>(known);
  return append != nullptr && !append->entries.empty();
}

// Exponential, in whole numbers: half of them within one half-life, a quarter in the next.
std::int64_t draw_exponential(std::int64_t average, Prng& prng) {
  const std::int64_t half_life = average * 693 / 1000;
  const int half_lives = std::countr_zero(prng.next_u64() | (std::uint64_t{1} << 20U));
  return half_life * half_lives + prng.between(0, half_life);
}

// as bytes, with one bit or the whole end changed, or without its end, no link takes it for a message; the
// connection is closed.
void check_damaged(const formats::PeerMessage& message, Prng& prng) {
  std::string bytes;
  formats::FrameCounter counter{.connection = 1};
  formats::EncodedEntries entries;
  formats::encode_peer_message(bytes, message, counter, entries);
  const std::size_t place = prng.below(bytes.size());
  if (prng.chance(1, 3)) {
    bytes.resize(place);
  } else if (prng.chance(1, 2)) {
    bytes[place] = static_cast<char>(bytes[place] ^ (1 << prng.below(8)));
  } else {
    std::generate(bytes.begin() + static_cast<std::ptrdiff_t>(place), bytes.end(), [&prng, &bytes, place] {
      return static_cast<char>(bytes[place] + 1 + static_cast<char>(prng.below(255)));
    });
  }
  formats::FrameReader reader(formats::find_frame_rule(formats::frame_type_of(message))->lane, counter.connection);
  std::ranges::copy(bytes, reader.room(bytes.size()).begin());
  reader.received(bytes.size());
  const Result<std::optional<formats::Frame>> taken = reader.next();
  ensure(!taken || !*taken, "no damaged frame is taken for a message (R-802)");
}

}  // namespace

Network::Network(Scheduler& scheduler, Trace& trace, Prng prng, Ends ends)
    : scheduler_(scheduler), trace_(trace), prng_(prng), ends_(std::move(ends)) {}

std::size_t Network::link(NodeId from, NodeId to) {
  ensure(raw(from) < servers_max && raw(to) < servers_max, "a world has few servers");
  return raw(from) * servers_max + raw(to);
}

// Each way may rest on the other one (F-112).
void Network::tell_changes(NodeId one, NodeId other) {
  for (const auto& [from, to] : {std::pair(one, other), std::pair(other, one)}) {
    const bool is_now = one != other && is_cut(from, to);
    if (std::exchange(is_told_cut_[link(from, to)], is_now) != is_now) {
      ends_.changed(from, to, is_now);
    }
  }
}

void Network::cut(NodeId from, NodeId to) {
  ++cuts_[link(from, to)];
  tell_changes(from, to);
}

void Network::mend(NodeId from, NodeId to) {
  unsigned& cuts = cuts_[link(from, to)];
  cuts -= cuts > 0 ? 1 : 0;
  tell_changes(from, to);
  end_hush(from, to);
}

void Network::mend_bulk(NodeId from, NodeId to) {
  unsigned& cuts = bulk_cuts_[link(from, to)];
  cuts -= cuts > 0 ? 1 : 0;
}

void Network::set_nameless(NodeId id, bool is_nameless) {
  is_nameless_[raw(id)] = is_nameless;
  for (std::uint32_t to = 0; to < servers_max && !is_nameless; ++to) {
    is_unfound_[link(id, NodeId{to})] = false;
    tell_changes(id, NodeId{to});
  }
}

void Network::begin_anew(NodeId id) {
  for (std::uint32_t to = 0; to < servers_max; ++to) {
    look_up(id, NodeId{to}, name_lag_us_);
  }
}

// Whoever has no link looks for the other one by its name.
void Network::look_up(NodeId from, NodeId to, std::int64_t microseconds) {
  bool& is_unfound = is_unfound_[link(from, to)];
  if (microseconds == 0) {
    is_unfound = is_nameless_[raw(from)];
  } else if (!std::exchange(is_unfound, true)) {
    scheduler_.after(microseconds, [this, from, to] { look_up(from, to, 0); });
  }
  tell_changes(from, to);
}

void Network::break_link(NodeId from, NodeId to, std::int64_t microseconds) {
  if (from != to) {
    look_up(from, to, std::max(microseconds, name_lag_us_));
    scheduler_.after(notice_us, [this, from, to] { ends_.lost(from, to); });
  }
}

void Network::set_misdialed(NodeId from, NodeId to, bool is_misdialed) {
  if (std::exchange(is_misdialed_[link(from, to)], is_misdialed) != is_misdialed) {
    tell_changes(from, to);
  }
}

void Network::mend_all() {
  name_lag_us_ = 0;
  cuts_.fill(0);
  roads_.fill(Road{});
  is_nameless_.fill(false);
  is_unfound_.fill(false);
  bulk_cuts_.fill(0);
  for (std::uint32_t from = 0; from < servers_max; ++from) {
    for (std::uint32_t to = 0; to < servers_max; ++to) {
      tell_changes(NodeId{from}, NodeId{to});
      end_hush(NodeId{from}, NodeId{to});
    }
  }
}

void Network::hush(NodeId from, NodeId to, std::int64_t microseconds) {
  MonoTime& until = hushes_[link(from, to)].until;
  until = std::max(until, after_us(scheduler_.now(), microseconds));
  scheduler_.at(until, [this, from, to] { end_hush(from, to); });
}

void Network::end_hush(NodeId from, NodeId to) {
  Hush& hush = hushes_[link(from, to)];
  if (is_cut(from, to) && scheduler_.now() < hush.until) {
    return;
  }
  hush.until = std::min(hush.until, scheduler_.now());
  if (std::exchange(hush.has_lost, false)) {
    ends_.lost(from, to);
  }
}

std::int64_t Network::draw_delay(NodeId from, NodeId to) {
  const bool is_late = weather_.tail_per_mille > 0 && prng_.chance(weather_.tail_per_mille, 1000);
  const std::int64_t delay = prng_.between(weather_.delay_min_us, is_late ? weather_.tail_us : weather_.delay_max_us);
  const Road& road = roads_[link(from, to)];
  const std::int64_t detour = road.delay_us > 0 ? draw_exponential(road.delay_us, prng_) : 0;
  return delay + lag_[raw(from)] + lag_[raw(to)] + road.lag_us + detour;
}

void Network::lose(NodeId from, NodeId to) {
  ++dropped_;
  look_up(from, to, name_lag_us_);
  if (Hush& hush = hushes_[link(from, to)]; scheduler_.now() < hush.until) {
    hush.has_lost = true;
    return;
  }
  scheduler_.after(notice_us, [this, from, to] { ends_.lost(from, to); });
}

void Network::trace_drop(Speaker from, NodeId to, const formats::PeerMessage& message, std::string_view reason) {
  trace_.drop(from.id, to, message, from.message_id, reason);
}

void Network::send(Speaker from, NodeId to, formats::PeerMessage&& message) {
  ++sent_;
  if (is_cut(from.id, to) || (bulk_cuts_[link(from.id, to)] > 0 && !is_urgent(message))) {
    trace_drop(from, to, message, "cut");
    lose(from.id, to);
    return;
  }
  // Of the core's alone: what else servers tell each other rests on links that break when something is lost.
  if (weather_.vanish_per_mille > 0 && std::holds_alternative<raft::Message>(message) &&
      prng_.chance(weather_.vanish_per_mille, 1000)) {
    trace_drop(from, to, message, "loss");
    ++dropped_;
    return;
  }
  const std::uint64_t loss = std::max(weather_.loss_per_mille, roads_[link(from.id, to)].loss_per_mille);
  if (loss > 0 && prng_.chance(loss, 1000)) {
    trace_drop(from, to, message, "loss");
    lose(from.id, to);
    return;
  }
  if (weather_.garble_per_mille > 0 && prng_.chance(weather_.garble_per_mille, 1000)) {
    check_damaged(message, prng_);
    trace_drop(from, to, message, "corrupt");
    lose(from.id, to);
    return;
  }
  MonoTime arrival = after_us(scheduler_.now(), draw_delay(from.id, to));
  const std::int64_t detour_us = road(from.id, to).detour_us;
  if (detour_us > 0 && has_entries(message)) {
    arrival = after_us(arrival, detour_us);
  } else if (!weather_.reorders) {
    const bool has_own_lane = is_urgent(message);
    MonoTime& newest = newest_[link(from.id, to)][has_own_lane ? 1 : 0];
    const std::int64_t pace = has_own_lane ? 0 : std::max(pace_[raw(from.id)], pace_[raw(to)]);
    const std::int64_t room = std::max(room_[raw(from.id)], room_[raw(to)]);
    if (pace > 0 && newest > after_us(scheduler_.now(), room * pace)) {
      trace_drop(from, to, message, "overflow");
      lose(from.id, to);
      return;
    }
    arrival = newest = std::max(arrival, after_us(newest, pace));
  }
  if (weather_.repeat_per_mille > 0 && prng_.chance(weather_.repeat_per_mille, 1000)) {
    Speaker copy = from;
    copy.message_id = trace_.send(from.id, to, message, from.message_id);
    carry(copy, to, formats::PeerMessage(message), after_us(arrival, prng_.between(0, weather_.repeat_us)));
  }
  if (weather_.stray_per_mille > 0 && prng_.chance(weather_.stray_per_mille, 1000)) {
    stray(from, to, message, arrival);
  }
  carry(from, to, std::move(message), arrival);
}

// Taken for one of its own cluster's, it would do harm: its term is a later one, and more is committed there.
void Network::stray(Speaker from, NodeId to, const formats::PeerMessage& message, MonoTime arrival) {
  const auto* known = std::get_if<raft::Message>(&message);
  if (known == nullptr) {
    return;
  }
  raft::Message other = *known;
  const Term later{raw(raft::term_of(other)) + 1 + prng_.below(3)};
  std::visit(
      [later](auto& it) {
        if constexpr (requires { it.part; }) {
          it.part.term = later;
        } else {
          it.term = later;
        }
      },
      other);
  if (auto* append = std::get_if<raft::AppendRequest>(&other)) {
    append->commit = Index{raw(append->commit) + 1'000'000};
  }
  from.is_of_another_cluster = true;
  from.other_life = 0;
  from.message_id = 0;
  carry(from, to, std::move(other), arrival);
}

void Network::carry(Speaker from, NodeId to, formats::PeerMessage&& message, MonoTime arrival) {
  last_arrival_ = std::max(last_arrival_, arrival);
  scheduler_.at(arrival, [this, from, to, message = std::move(message)]() mutable {
    if (is_cut(from.id, to)) {
      trace_drop(from, to, message, "cut");
      ++dropped_;
      return;
    }
    ends_.deliver(from, to, std::move(message));
  });
}

}  // namespace quorate::sim
