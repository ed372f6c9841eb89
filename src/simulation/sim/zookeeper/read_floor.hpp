#pragma once

// ReadFloor tracks the oldest state that one machine may show to a client (I-211). A server that has lost data must not
// serve a state older than the one it had before. The server cannot remember that state, so this class does.
//
// An ordinary restart with an intact log is exempt. The commit index is persisted lazily, so such a server may briefly
// show an older state. A repair has to restore only what the server had flushed, because a crash alone takes the rest
//

#include <algorithm>
#include <cstdint>
#include <utility>

#include "support/base/ids.hpp"

namespace quorate::sim {

class ReadFloor {
 public:
  void on_start(std::uint64_t incarnation, bool is_log_cut) {
    if (std::exchange(incarnation_, incarnation) != incarnation) {
      of_earlier_disks_ = std::max(of_earlier_disks_, applied_);
    }
    if (!is_log_cut) {
      applied_ = flushed_ = Zxid{};
    }
  }
  // The process has applied `entries_ahead` entries that it has not flushed.
  void on_end(Zxid applied, std::int64_t entries_ahead) {
    applied_ = std::max(applied_, applied);
    flushed_ = std::max(flushed_, Zxid{raw(applied) - entries_ahead});
  }

  // Returns the lowest zxid that the running process may show.
  [[nodiscard]] Zxid zxid() const { return std::max(of_earlier_disks_, flushed_); }

 private:
  std::uint64_t incarnation_ = 0;
  Zxid of_earlier_disks_{};
  // The highest zxid applied by this machine's earlier processes. A start with an intact log resets it.
  Zxid applied_{};
  Zxid flushed_{};  // The part of `applied_` that was also flushed.
};

}  // namespace quorate::sim
