#include "programs/rsm/machine/save_job.hpp"

#include <new>

#include "replicated_log/formats/disk/snapshot_format.hpp"

namespace quorate::rsm {

void SaveJob::begin() {
  const char* trouble = "freeze() threw: ";
  try {
    view_ = instance_->machine->freeze();
    trouble = "the save could not begin: ";
    return view_ ? host_.start(shared_from_this()) : run(SIZE_MAX, [] {});
  } catch (...) {
    end(failure(ErrorCode::invalid, trouble + describe_exception()));
  }
}

void SaveJob::run(std::size_t batches_max, const std::function<void()>& on_news) {
  Batch batch;
  std::size_t batch_bytes = 0;
  const auto hand_over = [&] {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [&] { return batches_.size() < batches_max || is_abandoned_; });
    if (!is_abandoned_) {
      batches_.push_back(std::move(batch));
    }
    batch.clear();
    batch_bytes = 0;
    changed_.notify_all();
    on_news();
  };
  const auto queue = [&](ByteView item) {
    batch_bytes += batch.emplace_back(item).size() + sizeof(std::string);
    if (batch_bytes >= formats::snapshot_block_bytes) {
      hand_over();
    }
  };
  const auto save = [this](RecordWriter& out) {
    host_.before_save();
    return view_ ? view_->save(out) : instance_->machine->save(out);
  };
  try {
    quorate::Result<SavedState> saved = save_state(host_, save, time_, queue, &is_abandoned_);
    hand_over();
    end(std::move(saved));
  } catch (const std::bad_alloc&) {
    end(failure(ErrorCode::busy, describe_exception()));
  }
  on_news();
}

void SaveJob::end(quorate::Result<SavedState> outcome) {
  view_.reset();
  instance_.reset();
  const std::scoped_lock lock(mutex_);
  if (!is_abandoned_) {
    outcome_ = std::move(outcome);
  }
  has_ended_ = true;
  changed_.notify_all();
}

std::optional<quorate::Result<SavedState>> SaveJob::drain(const formats::ItemWriter& write) {
  std::unique_lock lock(mutex_);
  if (batches_.empty()) {
    return std::exchange(outcome_, std::nullopt);
  }
  const Batch batch = std::move(batches_.front());
  batches_.pop_front();
  changed_.notify_all();
  lock.unlock();
  for (const std::string& item : batch) {
    write(item);
  }
  return std::nullopt;
}

bool SaveJob::has_news() const {
  const std::scoped_lock lock(mutex_);
  return !batches_.empty() || has_ended_;
}

void SaveJob::await_news() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return !batches_.empty() || has_ended_; });
}

void SaveJob::abandon() {
  const std::scoped_lock lock(mutex_);
  is_abandoned_ = true;
  batches_.clear();
  outcome_.reset();
  changed_.notify_all();
}

}  // namespace quorate::rsm
