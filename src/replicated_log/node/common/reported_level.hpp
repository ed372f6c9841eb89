#pragma once

#include <cstdint>

#include "replicated_log/paxos/cluster.hpp"
#include "support/base/ids.hpp"

namespace quorate::node {

// What one incarnation of a member has last reported to this server.
struct ReportedLevel {
  NodeId server{};
  paxos::Incarnation incarnation{};
  std::uint32_t level = 0;  // The highest feature level that its release supports and its pin allows.
  std::uint32_t pin = 0;    // Its maxFeatureLevel, or 0.
  // The formats::Origin::birth of the directory on which it last ran while this server had a leader, or 0.
  std::uint64_t birth = 0;

  friend bool operator==(const ReportedLevel&, const ReportedLevel&) = default;
};

}  // namespace quorate::node
