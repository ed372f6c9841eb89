#include "replicated_log/host/disk/level_writer.hpp"

#include <utility>

#include "replicated_log/host/disk/member_levels_file.hpp"

namespace quorate::host {

void LevelWriter::step() {
  if (written_ == levels_.revision() || is_writing_ || (has_failed_ && !may_retry_)) {
    return;
  }
  is_writing_ = true;
  may_retry_ = false;
  environment_.run_on(DiskThread::mark, [this, revision = levels_.revision(), reports = levels_.reports()] {
    environment_.run_on_loop([this, revision, written = write_member_levels(directory_, reports)] {
      is_writing_ = false;
      written_ = written ? revision : written_;
      if (!std::exchange(has_failed_, !written) && !written) {
        logger_.warning("cannot store the members' feature levels, and will try again: " + written.error().message);
      }
    });
  });
}

}  // namespace quorate::host
