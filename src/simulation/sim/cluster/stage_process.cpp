#include "simulation/sim/cluster/stage_process.hpp"

#include <utility>

namespace quorate::sim {

StageProcess::StageProcess(const Surroundings& around, const Machine& machine, const host::PeerOptions& options,
                           host::StartStage& stage, AfterTurn after_turn)
    : scheduler_(around.scheduler),
      paused_until_(machine.paused_until),
      stage_(stage),
      after_turn_(std::move(after_turn)),
      timer_(around.scheduler, [this] { turn(); }),
      transport_(around, machine.id, machine.is_second_host, machine.clock, [this] { turn(); }),
      port_(options, stage.identity(), transport_) {
  timer_.set(scheduler_.now());
}

void StageProcess::turn() {
  constexpr std::int64_t busy_us = 100;
  constexpr std::int64_t idle_us = 50'000;
  if (scheduler_.now() < paused_until_) {
    return timer_.set(paused_until_);
  }
  const MonoTime now = transport_.now();
  transport_.take_events(events_);
  for (const host::TransportEvent& event : events_) {
    port_.on_event(event, now);
  }
  port_.receive(now, received_);
  outgoing_.clear();
  stage_.set_incompatible(port_.incompatible_server());
  const Result<void> turned = stage_.turn(received_, now, outgoing_);
  port_.send(outgoing_);
  timer_.set(after_us(scheduler_.now(), port_.next_turn(now) <= now ? busy_us : idle_us));
  const AfterTurn after_turn = after_turn_;
  after_turn(turned);
}

}  // namespace quorate::sim
