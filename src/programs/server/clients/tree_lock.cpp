#include "programs/server/clients/tree_lock.hpp"

namespace quorate::server {

namespace {

constexpr std::uint32_t phase_bit = 1;
constexpr std::uint32_t writer_bit = 2;
constexpr std::uint32_t writer_bits = phase_bit | writer_bit;
constexpr std::uint32_t one_reader = 4;  // The counts wrap; only their equality matters.

}  // namespace

void TreeLock::begin_writing() {
  if (!has_readers_) {
    return;
  }
  phase_ ^= phase_bit;
  const std::uint32_t readers = came_.fetch_add(writer_bit | phase_) & ~writer_bits;
  for (std::uint32_t left = left_.load(); left != readers; left = left_.load()) {
    left_.wait(left);
  }
}

void TreeLock::end_writing() {
  if (has_readers_) {
    came_.fetch_and(~writer_bits);
    came_.notify_all();
  }
}

void TreeLock::begin_reading() {
  const std::uint32_t writer = came_.fetch_add(one_reader) & writer_bits;
  if (writer == 0) {
    return;
  }
  // Wait only for the current write. The next write flips the phase bit, so this reader goes before it.
  for (std::uint32_t now = came_.load(); (now & writer_bits) == writer; now = came_.load()) {
    came_.wait(now);
  }
}

void TreeLock::end_reading() {
  left_.fetch_add(one_reader);
  left_.notify_one();
}

}  // namespace quorate::server
