#pragma once

// StatusBoard holds a member's Status for its callers, and reports changes to the log and to Options::on_status. Only
// the member's thread changes it.

#include <functional>
#include <mutex>
#include <quorate/rsm/member.hpp>

#include "rsm/member/settings.hpp"

namespace quorate::rsm {

class StatusBoard {
 public:
  explicit StatusBoard(const Settings& settings) : settings_(settings) {}

  [[nodiscard]] Status get() const;
  // `change` must return true if it has changed Status::members. Changes of the other reported fields are detected
  // here.
  void update(const std::function<bool(Status&)>& change);

 private:
  const Settings& settings_;
  mutable std::mutex mutex_;
  Status status_;
};

}  // namespace quorate::rsm
