#include "programs/server/process/disconnect_cause.hpp"

#include <fmt/format.h>
#include <utility>

namespace quorate::server {

DisconnectCause::DisconnectCause(std::string log_directory, std::int64_t heartbeat_ms)
    : log_directory_(std::move(log_directory)), noticeable_us_(2 * heartbeat_ms * 1000) {}

void DisconnectCause::update(const Facts& facts) {
  const std::scoped_lock lock(mutex_);
  facts_ = facts;
}

std::string DisconnectCause::describe() const {
  const std::scoped_lock lock(mutex_);
  const auto seconds = [](std::int64_t us) { return static_cast<double>(us) / 1e6; };
  if (facts_.is_removed) {
    return "this server was removed from the cluster";
  }
  // Report the longer wait, because it began first. For example, a leader with a stalled disk steps down, and then also
  // has no leader.
  if (facts_.silence_us > noticeable_us_ && facts_.silence_us >= facts_.flush_us) {
    return fmt::format("no contact with {} for {:.1f} s", facts_.is_leader ? "a majority of the voters" : "a leader",
                       seconds(facts_.silence_us));
  }
  if (facts_.is_disk_full) {
    return fmt::format("the log's disk is full (dataLogDir={})", log_directory_);
  }
  if (facts_.flush_us > noticeable_us_) {
    return fmt::format("log flush has taken {:.1f} s (dataLogDir={})", seconds(facts_.flush_us), log_directory_);
  }
  if (facts_.received < facts_.committed) {
    return fmt::format("replication lags: this server has received entries up to {} of {}", raw(facts_.received),
                       raw(facts_.committed));
  }
  if (facts_.durable < facts_.committed) {
    return fmt::format("the log's disk lags: entries are flushed up to {} of {} (dataLogDir={})", raw(facts_.durable),
                       raw(facts_.committed), log_directory_);
  }
  if (facts_.applied < facts_.committed) {
    return fmt::format("applying lags: this server has applied entries up to {} of {}", raw(facts_.applied),
                       raw(facts_.committed));
  }
  return "the leader did not confirm in time that this server is up to date";
}

}  // namespace quorate::server
