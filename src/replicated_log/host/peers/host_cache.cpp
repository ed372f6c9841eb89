#include "replicated_log/host/peers/host_cache.hpp"

#include <cstdint>

namespace quorate::host {
namespace {

// If a host's first lookup takes longer than this, the host counts as unresolvable until the answer arrives.
constexpr std::int64_t host_wait_ms = 3000;
constexpr std::int64_t host_refresh_ms = 5000;
constexpr std::int64_t host_unused_ms = 2500;

}  // namespace

std::optional<std::vector<std::string>> HostCache::addresses_of(const std::string& host, MonoTime now) {
  if (const std::optional<net::Address> literal = net::parse_address(host, 0)) {
    return std::vector{literal->host()};
  }
  forget_unused(now);
  const auto [place, is_new] = entries_.try_emplace(host);
  Entry& entry = place->second;
  entry.used = now;
  if (is_new || (!entry.lookup && now >= after_ms(entry.started, host_refresh_ms))) {
    entry.lookup = transport_.look_up(host, 0);
    entry.started = now;
  }
  const Lookup::Addresses* const answer = entry.lookup ? entry.lookup->answer() : nullptr;
  if (answer != nullptr && *answer) {
    entry.addresses.emplace();
    for (const net::Address& address : **answer) {
      entry.addresses->push_back(address.host());
    }
  } else if (!entry.addresses && (answer != nullptr || now >= after_ms(entry.started, host_wait_ms))) {
    entry.addresses.emplace();
  }
  if (answer != nullptr) {
    entry.lookup.reset();
  }
  return entry.addresses;
}

// Drops the unused entries, except those with a pending lookup. Each lookup occupies a thread, so a host whose lookup
// hangs must not get a second one.
void HostCache::forget_unused(MonoTime now) {
  std::erase_if(entries_, [now](const auto& each) {
    const Entry& entry = each.second;
    return now >= after_ms(entry.used, host_unused_ms) && (!entry.lookup || entry.lookup->answer() != nullptr);
  });
}

}  // namespace quorate::host
