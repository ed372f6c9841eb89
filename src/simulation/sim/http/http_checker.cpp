#include "simulation/sim/http/http_checker.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "simulation/sim/models/transaction_model.hpp"
#include "zookeeper/tree/common/path.hpp"
#include "zookeeper/wire/zookeeper/client/lock_line.hpp"

namespace quorate::sim {

void HttpChecker::violate(std::string_view rule, const std::string& words) const {
  around_.judges.violate(std::string(rule), words);
}

void HttpChecker::committed(const Written& written) {
  const MonoTime now = around_.scheduler.now();
  const auto lease = leases_.find(raw(written.session));
  if (lease != leases_.end() && written.kind == wire::CommandKind::expire_session && !written.is_void &&
      around_.judges.checks("W-202") && now < lease->second) {
    violate("W-202", fmt::format("session {:x} expires {} ms before the end of its lease", lease->first,
                                 elapsed_us(now, lease->second) / 1000));
  }
  for (const ZnodeChange& change : written.changes) {
    if (change.type == tree::EventType::created) {
      created(change.path, raw(written.session));
    } else if (change.type == tree::EventType::deleted) {
      departures_[std::string(tree::parent_of(change.path))] = now;
    }
  }
}

void HttpChecker::created(const std::string& path, std::int64_t session) {
  if (const auto write = writes_.find(path); write != writes_.end()) {
    executed(path, write->second);
  } else if (leases_.contains(session) && path.contains(wire::lock_mark)) {
    const std::string earlier = std::exchange(places_[{session, std::string(tree::parent_of(path))}], path);
    if (around_.judges.checks("W-301") && chronicle_.tree().znodes.contains(earlier)) {
      violate("W-301", fmt::format("session {:x} has two places in one queue: {} and {}", session, earlier, path));
    }
  }
}

void HttpChecker::executed(const std::string& path, Write& write) {
  if (around_.judges.checks("W-102") && (std::exchange(write.is_committed, true) || write.is_refused)) {
    violate("W-102",
            fmt::format("the write of {} takes effect {}", path, write.is_refused ? "after its refusal" : "twice"));
  }
  if (write.holder != 0 && around_.judges.checks("G-1") &&
      first_in_queue(chronicle_.tree(), write.lock) != write.holder) {
    violate("G-1",
            fmt::format("session {:x} makes a guarded write without holding {} (W-113)", write.holder, write.lock));
  }
  if (write.fence != 0) {
    const std::int64_t newest = std::exchange(fences_[write.lock], write.fence);
    if (around_.judges.checks("G-6") && write.fence < newest) {
      violate("G-6", fmt::format("a write with fence {} of {} takes effect after one with fence {}", write.fence,
                                 write.lock, newest));
    }
  }
}

void HttpChecker::leased(std::int64_t session, std::int64_t timeout_ms, MonoTime end) {
  const std::int64_t left_ms = elapsed_us(around_.scheduler.now(), end) / 1000;
  const bool is_gone = chronicle_.find_session(SessionId{session}) == nullptr;
  if (around_.judges.checks("W-202") && left_ms > (is_gone ? 0 : 2 * timeout_ms / 3)) {
    violate("W-202", fmt::format("session {:x}, which {}, gets a lease with {} ms left", session,
                                 is_gone ? "has ended" : fmt::format("has a timeout of {} ms", timeout_ms), left_ms));
  }
  leases_[session] = std::max(leases_[session], end);
  opened(session);
}

void HttpChecker::told_of_end(std::int64_t session) {
  if (around_.judges.checks("W-201") && chronicle_.find_session(SessionId{session}) != nullptr) {
    violate("W-201", fmt::format("a server says that session {:x} has ended, but it is alive", session));
  }
}

void HttpChecker::released(const std::string& key) {
  if (around_.judges.checks("W-302") && chronicle_.tree().znodes.contains(key)) {
    violate("W-302", fmt::format("{} is still there after its release", key));
  }
}

std::string HttpChecker::begin_write(const std::string& lock, std::int64_t holder, std::int64_t fence) {
  std::string path = fmt::format("/write{}", writes_.size());
  writes_.emplace(path, Write{.lock = lock, .holder = holder, .fence = fence});
  return path;
}

void HttpChecker::end_write(const std::string& path, Outcome outcome) {
  Write& write = writes_.at(path);
  write.is_refused = outcome == Outcome::refused;
  if (outcome != Outcome::unknown && around_.judges.checks("W-102") && write.is_committed == write.is_refused) {
    violate("W-102", fmt::format("the answer to the write of {} is the opposite of what the log says", path));
  }
}

}  // namespace quorate::sim
