#pragma once

// Converts a history to chains of read and write events, the input of the causal consistency checker (causal.hpp).

#include <cstdint>
#include <vector>

#include "simulation/sim/history/history.hpp"

namespace quorate::sim {

enum class EventId : std::uint32_t {};
constexpr EventId no_event{0xFFFF'FFFF};

// A chain is one client's sequence of operations. A call with an unknown outcome branches off as a separate chain.
struct Event {
  History::Position position = 0;
  std::uint32_t chain = 0;
  std::uint32_t index = 0;    // The position in its chain, counted from 1.
  EventId before = no_event;  // The previous event in its chain, or the event from which its chain branches off.
  KeyId key{};
  bool is_write = false;
  EventId source = no_event;  // The write that a read saw, or no_event if it saw the initial value.
};

struct CausalEvents {
  enum class Source : std::uint8_t {
    found,
    ambiguous,  // A value was written twice, or the initial value was written, so the source of a read is unknown.
    missing,    // A read saw a value that was never written.
  };

  Source sources = Source::found;
  History::Position missing = 0;  // The offending read, if `sources` is `missing`.
  std::vector<Event> list;        // The events of each chain appear in that chain's order.
  std::uint32_t chains = 0;
};

CausalEvents make_causal_events(const History& history);

}  // namespace quorate::sim
