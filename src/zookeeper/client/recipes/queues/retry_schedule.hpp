#pragma once

// The growing delay before a queue's failed item is claimed again (T-27).

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "zookeeper/client/recipes/common/retrier.hpp"

namespace quorate::client::recipes {

// The internal form of zk::QueueOptions::retry_delay and max_retry_delay.
struct RetryDelay {
  zk::Duration first{0};  // 0 turns the delay off.
  zk::Duration longest{0};
};

// Tells one consumer when each failed item of the queue at path P is due. A consumer may live for a single item, so
// each failure is stored as a marker, the persistent znode P/delayed/ITEM@ATTEMPT@TIME. The name says all, so that one
// listing is enough however many items wait. TIME is from the leader's clock, and no client's wall clock is used.
//
// Markers only delay claims. A missing, repeated or outdated one can neither lose an item nor deliver it twice.
// The callbacks of all methods but record() refer to this object, so their scope must not outlive it.
class RetrySchedule {
 public:
  RetrySchedule(Session& session, std::string path, RetryDelay delay)
      : session_(&session), path_(std::move(path)), delay_(delay) {}

  [[nodiscard]] bool is_enabled() const { return delay_.first != zk::Duration(0); }
  // Errors: bad_arguments.
  [[nodiscard]] zk::Result<void> check_delay() const;

  // Reads the markers. If the delay is off, `done` runs at once.
  void refresh(Retrier calls, zk::Callback<void> done);
  // When the item may be claimed; nullopt if no marker holds it back any longer.
  [[nodiscard]] std::optional<MonoTime> waits_until(const std::string& item) const;
  [[nodiscard]] bool is_recorded(const std::string& item, std::int32_t attempt) const;

  // Starts the delay after this attempt. Fails with no_node, node_exists or bad_version if the item is gone or has
  // been claimed again.
  void record(Retrier calls, const std::string& item, std::int32_t attempt, zk::Callback<void> done) const;
  // Deletes the item's markers in the background.
  void forget(const std::string& item);
  // Does the same for every item that is not in `items`, which must have been listed after the last refresh().
  void keep_only(const std::vector<std::string>& items);

 private:
  struct Marker {
    std::int32_t attempt = 0;
    std::int64_t failed_ms = 0;
    std::optional<MonoTime> due{};  // Computed once, so that later changes of the leader's clock do not move it.
  };
  using Markers = std::map<std::string, Marker>;  // By the name of the znode.

  [[nodiscard]] bool replace_markers(const std::vector<std::string>& names);
  void set_due_times(std::int64_t leader_ms);

  Session* session_;
  std::string path_;
  RetryDelay delay_;
  std::map<std::string, Markers> by_item_;
};

}  // namespace quorate::client::recipes
