#include "programs/server/clients/client_limits.hpp"

#include <algorithm>
#include <fmt/format.h>

#include "support/base/ensure.hpp"

namespace quorate::server {

namespace {

// Descriptors that clients never get: files, wakers, and what a snapshot opens.
constexpr std::size_t descriptors_kept = 64;
// The fewest descriptors with which a server can run.
constexpr std::size_t descriptors_needed = 48;

}  // namespace

// The reserve shrinks under a low descriptor limit, so that some clients can still connect.
std::size_t ClientLimits::kept_descriptors() const {
  return std::min(descriptors_kept + config_.descriptors_for_others,
                  std::max(config_.descriptors_max / 4, std::min(descriptors_needed, config_.descriptors_max / 4 * 3)));
}

bool ClientLimits::is_tight() const {
  return config_.descriptors_max < 2 * (descriptors_kept + config_.descriptors_for_others);
}

const char* ClientLimits::enter(const std::string& host) {
  const std::lock_guard lock(mutex_);
  const auto same_host = per_host_.find(host);
  if (config_.per_address_max != 0 && !host.empty() && same_host != per_host_.end() &&
      same_host->second >= config_.per_address_max) {
    return "maxClientCnxns is reached for this address";
  }
  if (const char* limit = exhausted_under_lock()) {
    return limit;
  }
  ++per_host_[host];
  ++open_;
  return nullptr;
}

const char* ClientLimits::exhausted() {
  const std::lock_guard lock(mutex_);
  return exhausted_under_lock();
}

const char* ClientLimits::exhausted_under_lock() const {
  if (config_.total_max != 0 && open_ >= config_.total_max) {
    return "maxCnxns is reached";
  }
  if (open_ + lingering_ + kept_descriptors() >= config_.descriptors_max) {
    return "the open file limit is almost reached; raise ulimit -n";
  }
  return nullptr;
}

std::string ClientLimits::zookeeper_phrase(const std::string& host, std::string_view limit) const {
  if (limit.starts_with("maxClientCnxns")) {
    return fmt::format(" [Too many connections from /{} - max is {}]", host, config_.per_address_max);
  }
  return limit.starts_with("maxCnxns") ? fmt::format(" [Too many connections max allowed is {}]", config_.total_max)
         : limit.contains("ulimit -n") ? " [Too many open files]"
                                       : "";
}

void ClientLimits::left(const std::string& host) {
  const std::lock_guard lock(mutex_);
  const auto same_host = per_host_.find(host);
  ensure(same_host != per_host_.end() && open_ > 0, "a closing connection was counted by enter()");
  if (--same_host->second == 0) {
    per_host_.erase(same_host);
  }
  --open_;
}

void ClientLimits::lingers() {
  const std::lock_guard lock(mutex_);
  ++lingering_;
}

void ClientLimits::lingers_no_more() {
  const std::lock_guard lock(mutex_);
  ensure(lingering_ > 0, "a lingering socket was counted by lingers()");
  --lingering_;
}

}  // namespace quorate::server
