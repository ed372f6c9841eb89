#pragma once

// StatusBoard holds a member's Status for its callers, logs its changes, and queues them for Options::on_status. Only
// the thread that runs the member's loop changes it.

#include <cstddef>
#include <deque>
#include <functional>
#include <mutex>
#include <optional>
#include <quorate/rsm/member.hpp>

#include "programs/rsm/member/settings.hpp"

namespace quorate::rsm {

class StatusBoard {
 public:
  static constexpr std::size_t news_max = 64;  // Beyond so many waiting changes, the oldest is dropped.

  explicit StatusBoard(const Settings& settings) : settings_(settings) {}

  [[nodiscard]] Status get() const;
  // `change` must return true if it has changed Status::members. Changes of the other reported fields are detected
  // here.
  void update(const std::function<bool(Status&)>& change);
  // Returns the oldest change that Options::on_status has not got yet.
  [[nodiscard]] std::optional<Status> take_news();
  // Calls Options::on_status with all of them. This is for a member whose loop has ended.
  void deliver_news();

 private:
  const Settings& settings_;
  mutable std::mutex mutex_;
  Status status_;
  std::deque<Status> news_;
};

}  // namespace quorate::rsm
