#include "replicated_log/node/writes/own_stream.hpp"

#include <algorithm>
#include <utility>

#include "support/base/ensure.hpp"

namespace quorate::node {
namespace {

constexpr std::size_t reserve_max = 1U << 20;

}  // namespace

void OwnStream::close_batch() {
  if (open_ends_.empty()) {
    return;
  }
  const std::size_t bytes = open_.size();
  const std::size_t commands = open_ends_.size();
  batches_.push_back(Batch{.first = closed_last_ + 1,
                           .offset = closed_end_,
                           .bytes = Blob::adopt(std::exchange(open_, {})),
                           .ends = std::exchange(open_ends_, std::exchange(spare_ends_, {}))});
  closed_end_ += bytes;
  closed_last_ += commands;
  ensure(closed_last_ == last_number_, "every number is in a batch");
  open_.reserve(std::min(bytes, reserve_max));  // The next batch is likely to have a similar size.
}

std::size_t OwnStream::batch_of(std::uint64_t number) const {
  ensure(!batches_.empty() && number >= batches_[0].first && number <= closed_last_, "the number is in a closed batch");
  std::size_t low = 0;
  std::size_t high = batches_.size();
  while (high - low > 1) {
    const std::size_t middle = low + (high - low) / 2;
    if (batches_[middle].first <= number) {
      low = middle;
    } else {
      high = middle;
    }
  }
  return low;
}

bool OwnStream::expect(std::uint64_t number) {
  if (number > closed_last_ + 1) {
    return false;
  }
  next_ = std::max(number, first_unresolved_);  // Never resend applied commands, which every leader already has.
  if (next_ > closed_last_) {
    next_offset_ = closed_end_;
    return true;
  }
  const Batch& batch = batches_[batch_of(next_)];
  next_offset_ = batch.offset + (next_ == batch.first ? 0 : batch.ends[next_ - batch.first - 1]);
  return true;
}

Blob OwnStream::abandoned(std::uint64_t number) const {
  std::string bytes;
  formats::encode_command(bytes, {.kind = formats::abandoned_kind, .stream = id_, .number = number}, {});
  return Blob::adopt(std::move(bytes));
}

void OwnStream::withdraw(Caller caller) {
  withdrawn_.insert(caller);
  withdrawn_through_ = last_number_;
}

[[gnu::flatten]] void OwnStream::resolve() {
  ensure(first_unresolved_ <= closed_last_, "only a command of a closed batch is applied");
  const Batch& oldest = batches_[0];
  const std::size_t position = first_unresolved_ - oldest.first;
  resolved_offset_ = oldest.offset + oldest.ends[position];
  if (position + 1 == oldest.ends.size()) {
    spare_ends_ = batches_.pop_front().ends;
    spare_ends_.clear();
  }
  ++first_unresolved_;
  if (first_unresolved_ > withdrawn_through_) {
    withdrawn_.clear();
  }
  if (next_ < first_unresolved_) {
    // The cursor points at the command that was just applied, which no longer needs to be resent. Move the cursor
    // forwards to the oldest unapplied command.
    rewind();
  }
  callers_.pop_front();
}

}  // namespace quorate::node
