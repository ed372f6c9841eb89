#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "replicated_log/formats/peer/peer_message.hpp"
#include "simulation/sim/cluster/surroundings.hpp"
#include "simulation/sim/cluster/transport.hpp"

namespace quorate::sim {

// Loses, repeats and reorders the messages of one process before they reach its peer port (F-101 to F-104). TCP would
// hide those faults, but Raft must not depend on that.
class MessageFaults {
 public:
  // Makes the process send the message after the delay, with `id` as its number in the trace.
  using SendLater = std::function<void(std::int64_t delay_us, formats::PeerEnvelope envelope, std::uint32_t id)>;

  MessageFaults(const Surroundings& around, NodeId machine, Transport& transport, SendLater send_later)
      : around_(around), machine_(machine), transport_(transport), send_later_(std::move(send_later)) {}

  // Removes the lost and delayed messages from `messages`. The caller sends the rest at once.
  void apply(std::vector<formats::PeerEnvelope>& messages);

 private:
  [[nodiscard]] bool is_sent_at_once(const formats::PeerEnvelope& envelope);

  Surroundings around_;
  NodeId machine_;
  Transport& transport_;
  SendLater send_later_;
};

}  // namespace quorate::sim
