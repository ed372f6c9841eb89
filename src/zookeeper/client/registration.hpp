#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <vector>

namespace quorate::client {

// Names a watch, a timer or a listener. The registrations of one owner (a Scope or a Watcher) sort together.
struct Registration {
  std::uint64_t owner = 0;  // 0 is the session itself.
  std::uint64_t serial = 0;

  friend auto operator<=>(const Registration&, const Registration&) = default;
};

// A copy of one owner's keys, so that the map may change while they are visited.
template <class T>
std::vector<Registration> registrations_of(const std::map<Registration, T>& all, std::uint64_t owner) {
  std::vector<Registration> found;
  for (auto entry = all.lower_bound({.owner = owner}); entry != all.end() && entry->first.owner == owner; ++entry) {
    found.push_back(entry->first);
  }
  return found;
}

}  // namespace quorate::client
