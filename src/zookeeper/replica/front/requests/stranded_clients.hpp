#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>

#include "support/base/ids.hpp"

namespace quorate::replica {

// Tracks how long clients have been rejected for having seen a higher zxid than the whole cluster. That happens after
// the cluster's data was lost or replaced by an older copy.
//
// Such a client may merely have reached the wrong cluster, for example a single server that was restarted with empty
// data. So it gets a whole session timeout, from its first attempt here, to resume its session elsewhere.
class StrandedClients {
 public:
  // Clients beyond this number share one record.
  static constexpr std::size_t records_max = 16384;
  // A record is kept for the session timeout plus this long after the client's last attempt. This must exceed the delay
  // between a client's attempts, which can be a minute.
  static constexpr std::int64_t memory_ms = 600'000;

  // Records an attempt, and returns whether the client's first attempt was at least `timeout_ms` ago. If the client has
  // seen another zxid since then, it was served elsewhere, and its wait starts again.
  [[nodiscard]] bool is_overdue(SessionId session, Zxid seen, std::int32_t timeout_ms, MonoTime now);
  // Frees the expired records. It scans them at most once a second.
  void forget_old(MonoTime now);
  [[nodiscard]] std::size_t size() const { return records_.size(); }

 private:
  struct Record {
    MonoTime first{};
    MonoTime ends{};
  };

  std::map<std::pair<SessionId, Zxid>, Record> records_;
  Record shared_;
  MonoTime next_sweep_{};
};

}  // namespace quorate::replica
