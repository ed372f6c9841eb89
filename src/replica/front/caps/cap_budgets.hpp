#pragma once

#include <cstddef>
#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/ids.hpp"
#include "replica/front/caps/cap_holds.hpp"

namespace quorate::replica {

// Identifies the token bucket for one of a cap's rates.
struct CapMeter {
  std::uint64_t key = 0;   // The same on all fronts of a server.
  std::uint64_t rate = 0;  // Tokens per second; 0 means unlimited.
};

struct CapGrant {
  std::int64_t tokens = 0;
  MonoTime due{};  // When the tokens become usable.
};

// The token buckets of one server's caps (S-216). A full bucket holds one second's worth of tokens.
//
// An empty bucket hands out its future tokens in small equal portions, in the order of the calls. Each caller waits for
// its portion before it asks again, so callers take turns and get equal shares, whichever front they belong to.
// The shell overrides the calls with a lock if fronts on several threads share the object.
class CapBudgets {
 public:
  CapBudgets() = default;
  CapBudgets(const CapBudgets&) = delete;
  CapBudgets& operator=(const CapBudgets&) = delete;
  virtual ~CapBudgets() = default;

  // Takes `wanted` tokens if the bucket has them. Otherwise takes what it has, or reserves one portion if that is more.
  [[nodiscard]] virtual CapGrant take(const CapMeter& meter, std::int64_t wanted, MonoTime now);
  // Gives back unused tokens. A negative number is a debt, which later callers wait for.
  virtual void settle(const CapMeter& meter, std::int64_t tokens, MonoTime now);
  // These record and list the clients that the caps have delayed (S-219).
  virtual void note_hold(CapHold hold) { holds_.note(std::move(hold)); }
  [[nodiscard]] virtual std::vector<CapHold> recent_holds(MonoTime now) { return holds_.recent(now); }

 private:
  std::int64_t& full_at_ns(const CapMeter& meter, MonoTime now);

  // When each bucket is full again. A bucket that is missing is full.
  std::unordered_map<std::uint64_t, std::int64_t> full_at_ns_;
  MonoTime next_sweep_{};
  CapHolds holds_;
};

}  // namespace quorate::replica
