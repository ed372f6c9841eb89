#pragma once

// Finds the writes and the changes of access rules that a step gives up, by comparing each server's data with the data
// that is kept.

#include <cstdint>
#include <optional>
#include <vector>

#include "zookeeper/recovery/sources.hpp"

namespace quorate::recovery {

// Data of one history that the kept data is not shown to contain.
struct GivenUp {
  std::vector<NodeId> servers{};
  DataEnd end{};
  bool is_certain = false;  // Otherwise it cannot be told whether the kept data lacks any of its writes.
  bool is_serving = false;
  // Its writes up to this zxid are kept. It is 0 if that is unknown, or if the two have nothing in common.
  std::uint64_t after_zxid = 0;
  std::optional<formats::RuleLog> rules{};  // It is not set if no report of these servers has them.
};

// Compares the data of `servers` with `kept`, whose cluster was started from `origin` if that is set.
[[nodiscard]] std::vector<GivenUp> find_given_up(const ServerReports& reports, const std::vector<NodeId>& servers,
                                                 const DataEnd& kept, const std::optional<DataEnd>& origin);

}  // namespace quorate::recovery
