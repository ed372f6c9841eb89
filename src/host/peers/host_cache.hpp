#pragma once

// The IP addresses of the hosts that the membership code is comparing. A host is looked up when it is first
// asked for, and is forgotten soon after it was last asked for. The hosts come from server lines, so their number is
// bounded by that of the servers. It runs on one event loop and never blocks.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.hpp"
#include "host/peers/transport.hpp"

namespace quorate::host {

class HostCache {
 public:
  explicit HostCache(Transport& transport) : transport_(transport) {}

  // See node::HostLookup. While the name service fails, the last answer stays.
  [[nodiscard]] std::optional<std::vector<std::string>> addresses_of(const std::string& host, MonoTime now);

 private:
  struct Entry {
    std::unique_ptr<Lookup> lookup;  // The lookup in progress, if any.
    MonoTime started{};              // When the latest lookup started.
    MonoTime used{};
    std::optional<std::vector<std::string>> addresses;
  };

  void forget_unused(MonoTime now);

  Transport& transport_;
  std::map<std::string, Entry> entries_;
};

}  // namespace quorate::host
