#pragma once

// A cap is a rate limit that an operator sets, and that is stored in a znode (S-215). The servers and `quorate limit`
// share this code.

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "support/base/result.hpp"

namespace quorate::replica {

inline constexpr std::size_t caps_max = 256;
inline constexpr std::size_t cap_target_bytes_max = 1024;
inline constexpr std::uint64_t cap_rate_max = 4'000'000'000;
// Caps are the children of /zookeeper/config whose names begin with this.
inline constexpr std::string_view cap_name_prefix = "limit:";

enum class CapScope : std::uint8_t { identity, address, subtree };
inline constexpr std::array<std::string_view, 3> cap_scope_names{"identity", "address", "subtree"};

// Rates per second and per server; 0 means unlimited.
struct CapRates {
  std::uint64_t requests = 0;
  std::uint64_t bytes = 0;
  std::uint64_t sessions = 0;

  friend bool operator==(const CapRates&, const CapRates&) = default;
};

struct Cap {
  CapScope scope = CapScope::identity;
  std::string target;  // "digest:alice", "10.0.0.0/8" or "/app".
  CapRates rates = {};

  friend bool operator==(const Cap&, const Cap&) = default;
};

// These fail with ErrorCode::invalid and a message for the operator. check_cap() checks the target too.
[[nodiscard]] Result<void> check_cap_target(const Cap& cap);
[[nodiscard]] Result<void> check_cap(const Cap& cap);
// Whether two caps apply to the same clients or znodes. Address ranges are compared by value, because one range can be
// written in several ways.
[[nodiscard]] bool has_same_target(const Cap& one, const Cap& other);

// The name and data of the cap's znode, for example "limit:subtree:%2Fapp" and "requests=100 bytes=4096".
[[nodiscard]] std::string cap_znode_name(const Cap& cap);
[[nodiscard]] std::string cap_znode_data(const Cap& cap);

// A child of /zookeeper/config whose name begins with cap_name_prefix.
struct CapZnode {
  std::string name;
  std::string data;
};
struct StoredCap {
  std::string name;
  Result<Cap> cap;  // An error says why the servers ignore the znode.
};
// Parses the znodes, and returns them sorted by name. Only the first caps_max valid caps are in force.
[[nodiscard]] std::vector<StoredCap> read_caps(std::vector<CapZnode> znodes);

}  // namespace quorate::replica
