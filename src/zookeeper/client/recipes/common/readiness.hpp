#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <quorate/error.hpp>

namespace quorate::client::recipes {

// Tracks whether a long-lived recipe is ready for use, and holds the callbacks that wait for it. A failure is final.
class Readiness {
 public:
  enum class Ticket : std::uint64_t {};

  // Runs `done` once the recipe is ready or has failed, possibly synchronously.
  Ticket await(zk::Callback<void> done);
  // Drops a callback that has not run.
  void withdraw(Ticket ticket) { waiting_.erase(ticket); }

  void set_ready(bool is_ready);
  void fail(const zk::Error& error);

  [[nodiscard]] bool is_ready() const { return is_ready_; }
  [[nodiscard]] const std::optional<zk::Error>& failure() const { return failure_; }

 private:
  void release();

  bool is_ready_ = false;
  std::optional<zk::Error> failure_;
  std::uint64_t tickets_ = 0;
  std::map<Ticket, zk::Callback<void>> waiting_;
};

}  // namespace quorate::client::recipes
