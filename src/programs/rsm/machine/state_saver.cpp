#include "programs/rsm/machine/state_saver.hpp"

#include <utility>

namespace quorate::rsm {

void StateSaver::begin(const std::shared_ptr<Instance>& instance, WallTime time, formats::ItemWriter write) {
  write_ = std::move(write);
  job_ = std::make_shared<SaveJob>(host_, instance, time);
  is_job_new_ = true;
}

std::optional<quorate::Result<SavedState>> StateSaver::step() {
  if (blocks_) {
    if (take_job()) {
      job_->begin();
    }
    job_->await_news();
  }
  std::optional<quorate::Result<SavedState>> outcome = job_->drain(write_);
  if (outcome) {
    write_ = nullptr;
  }
  return outcome;
}

void StateSaver::abandon() {
  if (take_job()) {
    job_.reset();
  } else if (job_) {
    job_->abandon();
  }
  write_ = nullptr;
}

}  // namespace quorate::rsm
