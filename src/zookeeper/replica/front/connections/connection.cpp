#include "zookeeper/replica/front/connections/connection.hpp"

#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::replica {

void ByteQueue::tidy() {
  ensure(begin_ <= bytes_.size(), "the consumed bytes do not exceed the queued bytes");
  if (begin_ == bytes_.size()) {
    clear();
  } else if (begin_ >= moved_from_bytes && begin_ >= bytes_.size() / 2) {
    bytes_.erase(0, begin_);
    begin_ = 0;
  }
}

void ByteQueue::clear() {
  begin_ = 0;
  if (bytes_.capacity() > kept_bytes_max) {
    release();
  } else {
    bytes_.clear();
  }
}

void OutputQueue::end_reply() {
  constexpr std::size_t piece_bytes = 1U << 20;
  if (newest_.size() >= piece_bytes) {
    older_bytes_ += newest_.size();
    older_.push_back(std::exchange(newest_, ByteQueue()));
  }
}

void OutputQueue::consume(std::size_t count) {
  ensure(count <= view().size(), "only bytes of view() are consumed");
  if (older_.empty()) {
    newest_.consume(count);
    newest_.tidy();
    return;
  }
  older_[0].consume(count);
  older_bytes_ -= count;
  if (older_[0].empty()) {
    older_.pop_front();
  }
}

void OutputQueue::release() {
  older_.reset();
  older_bytes_ = 0;
  newest_.release();
}

void ByteQueue::release() {
  begin_ = 0;
  std::string().swap(bytes_);
}

std::size_t ByteQueue::give_up() {
  const std::size_t kept = bytes_.capacity();
  if (!empty() || kept < given_up_bytes_min) {
    return 0;
  }
  release();
  return kept;
}

}  // namespace quorate::replica
