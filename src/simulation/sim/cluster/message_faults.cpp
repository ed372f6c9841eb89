#include "simulation/sim/cluster/message_faults.hpp"

#include <variant>

namespace quorate::sim {

void MessageFaults::apply(std::vector<formats::PeerEnvelope>& messages) {
  std::erase_if(messages, [this](const formats::PeerEnvelope& envelope) { return !is_sent_at_once(envelope); });
}

bool MessageFaults::is_sent_at_once(const formats::PeerEnvelope& envelope) {
  Network& network = around_.network;
  const Weather& weather = network.weather();
  const auto& [to, message] = envelope;
  const std::uint32_t id = around_.trace.send(machine_, to, message);
  // Only Raft messages and standings may be lost silently. The others assume that any loss breaks the connection.
  const auto* const from_core = std::get_if<raft::Message>(&message);
  const bool is_cut = network.drops_messages(machine_, to);
  if ((from_core != nullptr || std::holds_alternative<formats::Standing>(message)) &&
      (is_cut || network.draw(weather.vanish_per_mille))) {
    around_.trace.drop(machine_, to, message, id, is_cut ? "cut" : "loss");
    return false;
  }
  std::int64_t delay_us = weather.reorders ? network.draw_delay(machine_, to) : 0;
  if (const auto* append = std::get_if<raft::AppendRequest>(from_core); append != nullptr && !append->entries.empty()) {
    delay_us += network.road(machine_, to).detour_us;
  }
  if (network.draw(weather.repeat_per_mille)) {
    const std::uint32_t copy = around_.trace.send(machine_, to, message, id);
    send_later_(delay_us + network.prng().between(0, weather.repeat_us), envelope, copy);
  }
  if (delay_us > 0) {
    send_later_(delay_us, envelope, id);
    return false;
  }
  transport_.trace_send(to, message, id);
  return true;
}

}  // namespace quorate::sim
