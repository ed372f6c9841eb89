#include "rsm/machine/state_saver.hpp"

#include <utility>

namespace quorate::rsm {

void StateSaver::begin(const std::shared_ptr<Instance>& instance, WallTime time, formats::ItemWriter write) {
  const StateMachine& machine = *instance->machine;
  std::unique_ptr<FrozenState> view;
  try {
    view = machine.freeze();
  } catch (...) {
    outcome_ = failure(ErrorCode::invalid, "freeze() threw: " + describe_exception());
    return;
  }
  if (!view) {
    outcome_ = save_state(host_, [&machine](RecordWriter& out) { machine.save(out); }, time, write);
    return;
  }
  write_ = std::move(write);
  job_ = std::make_shared<SaveJob>(host_, instance, std::move(view), time);
  host_.start(job_);
}

std::optional<quorate::Result<SavedState>> StateSaver::step() {
  if (write_) {
    if (blocks_) {
      job_->await_news();
    }
    outcome_ = job_->drain(write_);
  }
  if (outcome_) {
    write_ = nullptr;
  }
  return std::exchange(outcome_, std::nullopt);
}

void StateSaver::abandon() {
  if (job_) {
    job_->abandon();
  }
  write_ = nullptr;
  outcome_.reset();
}

}  // namespace quorate::rsm
