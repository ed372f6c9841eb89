#include "programs/rsm/member/standby.hpp"

#include <chrono>
#include <utility>

#include "programs/rsm/member/member_thread.hpp"

namespace quorate::rsm {

Standby::Standby(std::function<bool()> turn, net::Waker& waker)
    : turn_(std::move(turn)), waker_(waker), thread_(start_member_thread("rsm-standby", [this] { watch(); })) {}

Standby::~Standby() {
  {
    const std::scoped_lock lock(mutex_);
    must_end_ = true;
  }
  changed_.notify_all();
  thread_.join();
}

Standby::Absence::Absence(Standby& standby) : standby_(standby) {
  const std::scoped_lock lock(standby_.mutex_);
  standby_.is_absent_ = true;
  ++standby_.absences_;
  if (std::exchange(standby_.is_asleep_, false)) {
    standby_.changed_.notify_all();
  }
}

Standby::Absence::~Absence() {
  std::unique_lock lock(standby_.mutex_);
  standby_.is_absent_ = false;
  if (standby_.is_turning_) {
    standby_.waker_.wake();
    standby_.changed_.wait(lock, [this] { return !standby_.is_turning_; });
  }
}

void Standby::watch() {
  constexpr std::chrono::milliseconds check_interval{4};
  // Waking this thread may cost the main thread its processor, so it stays awake between the flushes of a busy member.
  constexpr int idle_checks_max = 12;
  int idle_checks = 0;
  std::unique_lock lock(mutex_);
  for (bool goes_on = true; goes_on && !must_end_;) {
    const std::uint64_t seen = absences_;
    if (changed_.wait_for(lock, check_interval, [this] { return must_end_; }) || absences_ != seen) {
      idle_checks = 0;
      continue;
    }
    is_turning_ = true;
    while (is_absent_ && goes_on) {
      lock.unlock();
      goes_on = turn_();
      lock.lock();
    }
    is_turning_ = false;
    changed_.notify_all();
    is_asleep_ = ++idle_checks >= idle_checks_max;
    changed_.wait(lock, [this] { return !is_asleep_ || must_end_; });
  }
}

}  // namespace quorate::rsm
