#include "replicated_log/host/disk/mark_writer.hpp"

#include <utility>

namespace quorate::host {

void MarkWriter::tick() {
  const std::optional<storage::LogMark> mark = wal_.mark();
  if (!mark || is_writing_ || failed_) {
    return;
  }
  if (std::exchange(end_, mark->end) != mark->end) {
    slots_behind_ = 2;
  }
  if (slots_behind_ == 0) {
    return;
  }
  is_writing_ = true;
  environment_.run_on(DiskThread::mark, [this, mark = *mark] {
    Result<void> written = directory_.advance_mark(mark);
    environment_.run_on_loop([this, written = std::move(written)] {
      is_writing_ = false;
      if (written) {
        --slots_behind_;
      } else if (written.error().code != ErrorCode::no_space) {
        failed_ = written.error();
      }
    });
  });
}

}  // namespace quorate::host
