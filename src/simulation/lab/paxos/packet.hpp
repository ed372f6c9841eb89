#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "replicated_log/paxos/decree.hpp"
#include "simulation/lab/framework/node.hpp"

namespace quorate::lab::basic_paxos {

// A message of the decree core on the lab's network, with the number of the decree that it belongs to.
struct Packet final : Payload {
  static constexpr std::array<std::string_view, std::variant_size_v<paxos::Message>> types{
      "prepare", "promise", "accept", "accepted", "refusal", "question", "chosen"};

  Packet(std::uint64_t number, paxos::Message content) : decree(number), message(std::move(content)) {}

  [[nodiscard]] std::string_view type() const override;
  [[nodiscard]] std::size_t bytes() const override;
  void describe(Fields& fields) const override;

  std::uint64_t decree;
  paxos::Message message;
};

// "2.5:x" for the value x in ballot 2.5, or "none".
[[nodiscard]] std::string proposal_text(const std::optional<paxos::Proposal>& proposal);

}  // namespace quorate::lab::basic_paxos
