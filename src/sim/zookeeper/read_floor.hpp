#pragma once

// ReadFloor is the oldest state that one machine may show to a client (I-211). It remembers what the machine's earlier
// processes had applied, which the server itself cannot know after damage or on an empty disk.
//
// A start with an intact log may show an older state, because the commit index reaches the disk late.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "base/ids.hpp"

namespace quorate::sim {

class ReadFloor {
 public:
  void on_start(std::uint64_t incarnation, bool is_log_cut) {
    if (std::exchange(incarnation_, incarnation) != incarnation) {
      of_earlier_disks_ = std::max(of_earlier_disks_, applied_);
    }
    if (!is_log_cut) {
      applied_ = Zxid{};
    }
  }
  void on_end(Zxid applied) { applied_ = std::max(applied_, applied); }

  // Returns the lowest zxid that the running process may show.
  [[nodiscard]] Zxid zxid() const { return std::max(of_earlier_disks_, applied_); }

 private:
  std::uint64_t incarnation_ = 0;
  Zxid of_earlier_disks_{};
  Zxid applied_{};  // The highest zxid that ended processes have applied since the last start with an intact log.
};

}  // namespace quorate::sim
