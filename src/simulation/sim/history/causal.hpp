#pragma once

// Checks whether a history is causally consistent (CONS-06). The model is causal memory (Ahamad and others 1995). Each
// client sees all writes and its own reads in an order that puts causes before their effects, but different clients may
// permanently see unrelated writes in different orders. The causes of an operation are the same client's earlier
// operations, the write that a read saw, and transitively their causes.
//
// The check takes polynomial time. It looks for the bad patterns of Bouajjani, Enea, Guerraoui and Hamza (POPL 2017,
// "On verifying causal consistency", model CM), which are listed below. It must know which write each read saw, so the
// values written to a register must be unique and differ from the initial value.
// A successful compare-and-set counts as a read and a write, and a refused one is ignored. A call with an unknown
// outcome counts only if its value was read, and its client's later operations are not ordered after it. The check
// needs eight bytes of memory for each pair of an operation and a client.

#include <cstdint>
#include <optional>
#include <string>

#include "simulation/sim/history/history.hpp"
#include "simulation/sim/history/work_budget.hpp"

namespace quorate::sim {

enum class CausalPattern : std::uint8_t {
  none,
  thin_air_read,  // A read saw a value that was never written.
  cyclic_causes,  // CyclicCO: an operation is its own cause.
  // WriteCOInitRead: a read saw the initial value, although a causally earlier write had replaced that value.
  write_causes_initial,
  write_between,  // WriteCORead: a read saw a written value, although a causally earlier write had replaced that value.
  // WriteHBInitRead: a read saw the initial value, although the same client's reads imply an earlier write.
  write_seen_initial,
  cyclic_view,  // CyclicHB: one client's reads imply that a write came before itself.
};

struct CausalConsistency {
  Verdict verdict = Verdict::holds;  // `gave_up` if the written values are not unique or a limit was reached.
  CausalPattern pattern = CausalPattern::none;  // The pattern that was found, if the verdict is `broken`.
  History::Position operation = 0;              // The offending read, or an operation in the cycle.
  std::optional<History::Position> source;      // The write that the read saw.
  std::optional<History::Position> other;       // The write that contradicts the read.
};

struct CausalLimits {
  std::size_t bytes = std::size_t{512} << 20U;
  WorkBudget* work = nullptr;  // Null means no limit.
};
CausalConsistency check_causal(const History& history, const CausalLimits& limits = {});
std::string_view describe(CausalPattern pattern);
std::string describe(const History& history, const CausalConsistency& found);

}  // namespace quorate::sim
