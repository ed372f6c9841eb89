#pragma once

#include <cstdint>
#include <unordered_map>
#include <utility>
#include <vector>

#include "support/base/generic/immovable.hpp"
#include "support/base/ids.hpp"
#include "zookeeper/replica/front/caps/cap_holds.hpp"

namespace quorate::replica {

// Identifies the token bucket for one of a cap's rates.
struct CapMeter {
  std::uint64_t key = 0;   // The bucket's id, which is the same on all fronts of a server.
  std::uint64_t rate = 0;  // Tokens per second; 0 means unlimited.
};

struct CapGrant {
  std::int64_t tokens = 0;
  MonoTime due{};  // When the tokens become usable.
};

// The token buckets of one server's caps (S-216). A full bucket holds one second's worth of tokens.
//
// When a bucket is empty, callers reserve its future tokens in small equal portions, first come, first served. Each
// caller waits for its portion before asking again, so all callers get equal shares, whichever front they belong to.
//
// This class is not thread-safe. To share it between threads, override the virtual functions and add a lock.
class CapBudgets : private Immovable {
 public:
  virtual ~CapBudgets() = default;

  // Takes `wanted` tokens if the bucket has that many. Otherwise takes all available tokens, but at least one small
  // fixed portion, which may become usable only later (see CapGrant::due).
  [[nodiscard]] virtual CapGrant take(const CapMeter& meter, std::int64_t wanted, MonoTime now);
  // Returns unused tokens to the bucket. A negative number charges a debt to the bucket, which delays later callers.
  virtual void settle(const CapMeter& meter, std::int64_t tokens, MonoTime now);
  // These record and list the clients that the caps have delayed (S-219).
  virtual void note_hold(CapHold hold) { holds_.note(std::move(hold)); }
  [[nodiscard]] virtual std::vector<CapHold> recent_holds(MonoTime now) { return holds_.recent(now); }

 private:
  std::int64_t& full_at_ns(const CapMeter& meter, MonoTime now);

  // By CapMeter::key, the time at which the bucket will be full again. A bucket without an entry is full.
  std::unordered_map<std::uint64_t, std::int64_t> full_at_ns_;
  MonoTime next_sweep_{};
  CapHolds holds_;
};

}  // namespace quorate::replica
