#include "simulation/sim/nemesis/clone_greeter.hpp"

#include <fmt/format.h>

#include "simulation/sim/checkers/judges.hpp"
#include "simulation/sim/cluster/place.hpp"
#include "simulation/sim/nemesis/strangers.hpp"

namespace quorate::sim {

bool CloneGreeter::start(const Surroundings& around, const Servers& servers, const Server& original, Kind kind,
                         std::int64_t for_us) {
  if (!original.is_serving()) {
    return false;
  }
  for (const auto& member : servers) {
    if (member.get() != &original && member->is_serving()) {
      CloneGreeter(around, original, *member, kind, after_us(around.scheduler.now(), for_us)).repeat();
    }
  }
  return true;
}

CloneGreeter::CloneGreeter(const Surroundings& around, const Server& original, Server& member, Kind kind, MonoTime end)
    : around_(around),
      original_(&original),
      member_(&member),
      original_life_(original.lives()),
      member_life_(member.lives()),
      hello_{.sender = original.peer_identity(),
             .receiver = member.id(),
             .connection = 1,
             .origin = {.address = formats::address_digest(kind == Kind::image ? original.host() : "clone", peer_port),
                        .last_index = original.core().log().last().index,
                        .is_bound = kind != Kind::image,
                        .is_copy = kind == Kind::file_copy}},
      end_(end) {
  // So large that the original's start counter never reaches the clone's.
  constexpr std::uint64_t start_offset = 1'000'000'007;
  hello_.sender.start += start_offset;
}

bool CloneGreeter::is_over() const {
  return around_.scheduler.now() >= end_ || !member_->is_serving() || member_->lives() != member_life_ ||
         !original_->is_serving() || original_->lives() != original_life_;
}

bool CloneGreeter::hears_original() const {
  constexpr std::int64_t silence_us_max = 600'000;
  const std::optional<MonoTime> heard = member_->transport().last_heard(original_->id());
  return !member_->is_paused() && member_->peers().port().is_connected(original_->id()) && heard &&
         elapsed_us(*heard, around_.scheduler.now()) < silence_us_max;
}

bool CloneGreeter::is_original_dispensable() const {
  const host::PeerPort& port = member_->peers().port();
  return port.has_had_leader() && member_->core().electorate().has_quorum([&](NodeId id) {
    return id != original_->id() &&
           (id == member_->id() ? !member_->core().is_in_doubt()
                                : port.is_connected(id) && !member_->node().gate().may_be_in_doubt(id));
  });
}

void CloneGreeter::repeat() {
  constexpr std::int64_t interval_us = 100'000;
  if (!is_over()) {
    member_->turn();  // Handle pending input first, so that only the hello can change the member's links.
  }
  if (is_over()) {
    return;
  }
  if (!around_.judges.checks("F-706", unless("silent-original", !hears_original()))) {
    heard_since_.reset();
  } else if (!greet_once()) {
    return;
  }
  around_.scheduler.after(interval_us, [next = std::make_shared<CloneGreeter>(*this)] { next->repeat(); });
}

bool CloneGreeter::greet_once() {
  const MonoTime now = around_.scheduler.now();
  heard_since_ = heard_since_.value_or(now);
  // A refusal at once takes a second sign, which is an address other than the logged one. A removed server has none, so
  // its copy is refused only after the original has answered the pings.
  const bool is_logged = raft::find_member(member_->core().configuration(), original_->id()) != nullptr;
  const bool must_refuse = hello_.origin.is_copy && is_logged && is_original_dispensable();
  const std::optional<formats::Verdict> verdict = greet(*member_, hello_);
  const auto violate = [this](const char* what) {
    around_.judges.violate("F-706",
                           fmt::format("server {} {} server {}", raw(member_->id()), what, raw(original_->id())));
  };
  if (verdict == formats::Verdict::welcome) {
    violate("lets a copy displace the connected");
  } else if (verdict != formats::Verdict::contested) {
    return false;
  } else if (must_refuse && member_->is_serving() && is_original_dispensable()) {
    violate("has a majority, and does not refuse a file copy of");
  } else if (elapsed_us(*heard_since_, now) > 3'000'000 + 3 * around_.knobs.timing.election_us) {
    violate("never refuses a copy of the running");
  }
  return true;
}

}  // namespace quorate::sim
