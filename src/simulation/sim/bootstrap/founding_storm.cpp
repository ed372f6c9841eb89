#include "simulation/sim/bootstrap/founding_storm.hpp"

#include <algorithm>
#include <ranges>

#include "support/base/ensure.hpp"

namespace quorate::sim {
namespace {

using Kind = Fault::Kind;

}  // namespace

FoundingStorm::FoundingStorm(paxos::FoundingWorld& world, const Plan& plan, Trace& trace)
    : world_(world),
      trace_(trace),
      prng_(plan.seed),
      deliveries_(100 + 200 * prng_.below(3)),
      writes_(100 + 100 * prng_.below(3)),
      ticks_(20 + 40 * prng_.below(2)),
      admissions_(20 * prng_.below(2)),
      starts_(20 + 40 * prng_.below(2)),
      faults_(plan.faults) {}

bool FoundingStorm::is_held(NodeId id, std::initializer_list<Kind> by) const {
  return std::ranges::any_of(lasting_, [id, by](const Fault& fault) {
    return fault.server == id && std::ranges::find(by, fault.kind) != by.end();
  });
}

std::uint64_t FoundingStorm::amount_of(Kind kind) const {
  const auto newest = std::ranges::find(lasting_ | std::views::reverse, kind, &Fault::kind);
  return newest == lasting_.rend() ? 0 : static_cast<std::uint64_t>(newest->amount);
}

// Returns the server that a fault strikes. An `id` of 0 leaves the choice open. In that case this picks the first
// server that already belongs to a cluster, because the others may need that server to learn of the cluster.
NodeId FoundingStorm::chosen(NodeId id) const {
  if (raw(id) != 0) {
    return id;
  }
  const auto member =
      std::ranges::find_if(world_.ids(), [this](NodeId each) { return world_.disk(each).cluster.has_value(); });
  return member == world_.ids().end() ? world_.ids().front() : *member;
}

void FoundingStorm::begin_faults() {
  for (; next_ < faults_.size() && faults_[next_].at_us <= raw(world_.now()); ++next_) {
    Fault fault = faults_[next_];
    fault.server = chosen(fault.server);
    trace_.event(fault.server, "fault", describe(fault));
    lasting_.push_back(fault);
    ++counts_[fault.kind];
    strike(fault);
  }
}

void FoundingStorm::end_faults() {
  const auto is_over = [this](const Fault& fault) { return fault.at_us + fault.for_us <= raw(world_.now()); };
  for (const Fault& fault : lasting_) {
    if (fault.for_us > 0 && is_over(fault)) {
      trace_.event(fault.server, "over", name_of(fault.kind));
    }
  }
  std::erase_if(lasting_, is_over);
  if (std::ranges::find(lasting_, Kind::overtaken, &Fault::kind) == lasting_.end()) {
    late_ = 0;
  }
  for (const NodeId id : world_.ids()) {
    world_.cut(id, is_held(id, {Kind::isolate}));
  }
}

void FoundingStorm::strike(const Fault& fault) {
  switch (fault.kind) {
    case Kind::kill:
      world_.crash(fault.server, static_cast<std::size_t>(fault.amount));
      return;
    case Kind::wipe:
      world_.wipe(fault.server);
      return;
    case Kind::restore:
      world_.restore(fault.server, {.fingerprint = static_cast<std::uint64_t>(fault.amount), .source = {}});
      return;
    case Kind::found:
      world_.crash(fault.server, world_.writes(fault.server));
      world_.start(fault.server, true);
      return;
    case Kind::isolate:
      world_.cut(fault.server, true);
      return;
    case Kind::overtaken:
      late_ = world_.packets();
      return;
    case Kind::loss:
    case Kind::repeat:
    case Kind::reorder:
      return;  // deliver_any() applies these faults.
    default:
      fail("a bootstrap plan has an unsupported kind of fault");
  }
}

void FoundingStorm::deliver_any() {
  if (world_.packets() <= late_) {
    return;
  }
  // A reordering fault may pick any packet. Otherwise one of the four oldest is delivered.
  const std::size_t packets = world_.packets() - late_;
  const bool is_any = prng_.below(1000) < amount_of(Kind::reorder);
  const std::size_t packet = late_ + prng_.below(is_any ? packets : std::min<std::size_t>(packets, 4));
  if (prng_.below(1000) < amount_of(Kind::loss)) {
    world_.lose(packet);
  } else {
    world_.deliver(packet, prng_.below(1000) < amount_of(Kind::repeat));
  }
}

void FoundingStorm::start_any() {
  for (const NodeId id : world_.ids()) {
    if (prng_.chance(1, 2) && !is_held(id, {Kind::kill, Kind::wipe})) {
      world_.start(id);
    }
  }
}

void FoundingStorm::step() {
  end_faults();
  begin_faults();
  std::uint64_t dice = prng_.below(1000);
  const auto falls_on = [&dice](std::uint64_t share) {
    const bool is_it = dice < share;
    dice -= is_it ? 0 : share;
    return is_it;
  };
  if (falls_on(deliveries_)) {
    for (std::uint64_t burst = 1 + prng_.below(6 * world_.ids().size()); burst > 0; --burst) {
      deliver_any();
    }
  } else if (falls_on(writes_)) {
    for (const NodeId id : world_.ids()) {
      if (prng_.chance(1, 2)) {
        world_.finish_write(id);
      }
    }
  } else if (falls_on(ticks_)) {
    world_.tick(static_cast<std::int64_t>(prng_.below(250'000)));
  } else if (falls_on(admissions_)) {
    for (const NodeId id : world_.ids()) {
      world_.admit(id);
    }
  } else if (falls_on(starts_)) {
    start_any();
  }
}

}  // namespace quorate::sim
