#pragma once

// StatusBoard holds a member's Status for its callers, and tells the log and Options::on_status of the changes. Only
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
  // `change` returns true if it has changed the members, which are not compared.
  void update(const std::function<bool(Status&)>& change);

 private:
  const Settings& settings_;
  mutable std::mutex mutex_;
  Status status_;
};

}  // namespace quorate::rsm
