#pragma once

#include <optional>

#include "zookeeper/subtree/context.hpp"
#include "zookeeper/subtree/step_writer.hpp"

namespace quorate::subtree {

// Carries out an undo plan (H-504), which must outlive this object. After a failure, a new plan can do the remaining
// work.
class Undo : Machine<void> {
 public:
  // Returns how many requests the plan takes on a server with this request size limit.
  [[nodiscard]] static std::size_t count_requests(const Plan& plan, std::size_t request_bytes_max,
                                                  std::size_t chroot_bytes, bool is_forced);

  // With `is_forced`, the undo also overwrites changes that were made after the plan was computed.
  Undo(Context& context, const Plan& plan, bool is_forced) : Machine(context), plan_(plan), is_forced_(is_forced) {}

  // Runs the undo. Fails with bad_version if it conflicts with a later change, or with any error of
  // Context::check_upgraded() or StepWriter.
  void start(zk::Callback<void> done);

  // Whether a part of the plan may have taken effect.
  [[nodiscard]] bool has_written() const {
    return (writer_ && !writer_->begun().empty()) || (second_writer_ && !second_writer_->begun().empty());
  }
  [[nodiscard]] bool has_restored_counters() const { return !second_writer_; }

 private:
  void on_written(zk::Result<void> written);

  const Plan& plan_;
  const bool is_forced_;
  std::optional<StepWriter> writer_;
  Plan without_counters_;  // The plan for a second attempt, without the counters that the caller may not raise.
  std::optional<StepWriter> second_writer_;
};

}  // namespace quorate::subtree
