#include "simulation/sim/journal/gap_checker.hpp"

#include <fmt/format.h>
#include <utility>

namespace quorate::sim {

void GapChecker::prepared(std::uint64_t incarnation, bool is_off) {
  const bool is_new = std::exchange(incarnation_, incarnation) != incarnation;
  is_off_ = is_off;
  is_restricted_ = is_restricted_ || is_new || is_off;
}

void GapChecker::started(std::int64_t snapshot, std::int64_t log_end) {
  log_end_ = log_end;
  // A later snapshot that an earlier process has begun is lost, and must not hide one that the leader sends.
  if (snapshot > std::exchange(own_snapshot_, snapshot)) {
    explain(snapshot);  // The last process ended while it installed the leader's snapshot.
  }
}

void GapChecker::caught_up(std::int64_t applied) {
  if (!is_off_ && std::exchange(is_restricted_, false)) {
    explain(std::max(applied, log_end_));
  }
}

void GapChecker::check(const zk::ChangeQuery& query, const zk::ChangePage& page, std::int64_t applied,
                       bool is_damaged) {
  if (is_restricted_ || !judges_.checks("H-304", unless("damaged-disk", is_damaged)) ||
      page.state != zk::ChangePage::State::not_kept) {
    return;
  }
  const zk::Position end = query.backwards ? page.start : page.next;
  if (const std::int64_t last = std::min(end.ordinal > 0 ? end.zxid : end.zxid - 1, applied); last > explained_) {
    judges_.violate("H-304", fmt::format("a history has a gap up to zxid {}, but nothing after zxid {} has a cause",
                                         last, explained_));
  }
}

}  // namespace quorate::sim
