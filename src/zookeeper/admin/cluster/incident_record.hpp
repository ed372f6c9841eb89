#pragma once

// What a server keeps across restarts to explain an incident. docs/internals/formats/incidents.md has the bytes.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "support/base/bytes.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "zookeeper/admin/cluster/reports.hpp"

namespace quorate::admin {

struct IncidentRecord {
  std::uint64_t cluster_high = 0;
  std::uint64_t cluster_low = 0;
  NodeId server{};
  Term term{};
  std::uint64_t time_ms = 0;               // The last time at which the server is known to have run.
  std::vector<LeaderChange> changes = {};  // All lists have the oldest first.
  std::vector<LeaderChange> interrupted = {};
  std::vector<Outage> outages = {};
  std::vector<EndReport> ends = {};
  std::vector<ClientReport> clients = {};

  static void fields(auto& it, auto& pass) {
    pass(it.cluster_high, it.cluster_low, it.server, it.term, it.time_ms, it.changes, it.interrupted, it.outages,
         it.ends, it.clients);
  }
};

// Full lists with the longest texts take about half of this.
inline constexpr std::size_t incident_bytes_max = 4U << 20;
inline constexpr std::size_t incident_stamp_offset = 20;

[[nodiscard]] std::string encode_incidents(const IncidentRecord& record);
// Returns the bytes at incident_stamp_offset that advance a file's time_ms. `head` is the file's bytes before them.
[[nodiscard]] std::string encode_incident_stamp(ByteView head, std::uint64_t time_ms);
// A damaged stamp is ignored. Errors: corrupt, also for another version.
Result<IncidentRecord> decode_incidents(ByteView file);

}  // namespace quorate::admin
