#pragma once

// A non-blocking DNS cache, with which the membership code compares server addresses. A host is resolved on
// first use, and is dropped soon after its last use. The hosts come from the server list, which bounds the cache's
// size. Only one event loop may use the cache.

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "replicated_log/host/peers/transport.hpp"
#include "support/base/ids.hpp"

namespace quorate::host {

class HostCache {
 public:
  explicit HostCache(Transport& transport) : transport_(transport) {}

  // Returns the host's IP addresses, an empty list if it cannot be resolved, or nullopt while the first lookup is
  // pending. If a later lookup fails, the previous addresses are still returned.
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
