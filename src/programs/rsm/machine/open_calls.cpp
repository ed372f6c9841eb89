#include "programs/rsm/machine/open_calls.hpp"

#include <algorithm>

#include "programs/rsm/machine/stored_form.hpp"

namespace quorate::rsm {

namespace {

constexpr std::int64_t expiry_interval_ms = 10;

node::Caller caller_of(std::uint64_t number) {
  return {.thread = 0, .connection = number};
}

}  // namespace

bool OpenCalls::take(Call& call, MonoTime now) {
  if (!has_room()) {
    return false;
  }
  if (call.kind == Call::Kind::local_read) {
    ended_reads_.emplace_back(std::move(call.on_read), std::nullopt);
    return true;
  }
  if (call.kind == Call::Kind::read) {
    if (reads_.size() >= CallQueue::calls_max) {
      return false;
    }
    reads_.push_back({.deadline = call.deadline, .done = std::move(call.on_read)});
    return true;
  }
  if (call.kind == Call::Kind::write && node_.disk().disk_space() != node::DiskSpace::enough) {
    node_.disk().transfer_if_full(now);
    ended_writes_.emplace_back(std::move(call.on_reply), error(Code::refused, "this member's disk is full"));
    return true;
  }
  if (writes_.size() >= window_.size() || !node_.writes().has_room(call.bytes.size())) {
    return false;
  }
  const std::uint64_t number = node_.writes().first_unapplied() + node_.writes().unapplied();
  const std::uint8_t kind = call.kind == Call::Kind::write ? formats::opaque_kind : set_members_kind;
  ensure(node_.writes().enqueue(caller_of(number), kind, call.bytes) == number,
         "a member's writes have consecutive numbers (R-715)");
  writes_.push_back({.number = number,
                     .in_flight = writes_.size() + 1,
                     .deadline = call.deadline,
                     .done = std::move(call.on_reply),
                     .is_blocking = call.owner != nullptr});
  return true;
}

void OpenCalls::end_untaken(Call&& call, Result<std::string> result) {
  if (call.owner == nullptr && call.on_read) {
    ended_reads_.emplace_back(std::move(call.on_read), std::move(result.error()));
  } else if (call.owner == nullptr) {
    ended_writes_.emplace_back(std::move(call.on_reply), std::move(result));
  } else if (result) {
    call.on_reply(std::move(result));
  } else {
    call.fail(std::move(result.error()));
  }
}

void OpenCalls::tick(MonoTime now) {
  if (now >= next_expiry_) {
    next_expiry_ = after_ms(now, expiry_interval_ms);
    expire(now);
  }
  if (now >= next_barrier_ && std::ranges::any_of(reads_, [](const Read& read) { return read.barrier == 0; })) {
    ++last_barrier_;
    for (Read& read : reads_) {
      if (read.barrier == 0) {
        read.barrier = last_barrier_;
      }
    }
    node_.read_index(last_barrier_, now);
  }
}

void OpenCalls::expire(MonoTime now) {
  for (std::size_t position = 0; position < writes_.size(); ++position) {
    if (Write& write = writes_[position]; write.done && now >= write.deadline) {
      node_.writes().withdraw(caller_of(write.number));  // Do not resend it to the next leader.
      end(write, error(Code::unknown, obstacle_()));
    }
  }
  if (change_ && now >= change_->deadline) {
    end_change(error(Code::unknown, "the change of members had not ended until the timeout"));
  }
  if (const auto is_late = [now](const Read& read) { return now >= read.deadline; };
      std::ranges::any_of(reads_, is_late)) {
    end_reads(Error{Code::refused, obstacle_()}, is_late);
  }
}

template <class Predicate>
void OpenCalls::end_reads(const std::optional<Error>& why, Predicate has_ended) {
  for (Read& read : reads_) {
    if (has_ended(read)) {
      ended_reads_.emplace_back(std::exchange(read.done, nullptr), why);
    }
  }
  std::erase_if(reads_, [](const Read& read) { return !read.done; });
}

void OpenCalls::on_output(const node::Output& output, bool is_behind, MonoTime now) {
  const auto repeat = [&](std::uint64_t barrier) {
    next_barrier_ = after_ms(now, expiry_interval_ms);
    for (Read& read : reads_) {
      if (read.barrier == barrier) {
        read.barrier = 0;
      }
    }
  };
  for (const std::uint64_t barrier : output.reads) {
    if (is_behind) {
      repeat(barrier);
    } else {
      end_reads(std::nullopt, [barrier](const Read& read) { return read.barrier == barrier; });
    }
  }
  std::ranges::for_each(output.refused_reads, repeat);
}

// Returns nothing for the node's internal commands, which share the numbering with the user's writes.
std::optional<OpenCalls::Write> OpenCalls::take_write(std::uint64_t number) {
  return !writes_.empty() && writes_.front().number == number ? std::optional(writes_.pop_front()) : std::nullopt;
}

void OpenCalls::end(Write& write, Result<std::string> reply) {
  if (write.done) {
    ended_writes_.emplace_back(std::exchange(write.done, nullptr), std::move(reply), write.is_blocking);
  }
}

void OpenCalls::answer(std::uint64_t number, Result<std::string> reply) {
  if (std::optional<Write> write = take_write(number)) {
    window_.note_answered(write->in_flight);
    end(*write, std::move(reply));
  }
}

void OpenCalls::begin_change(std::uint64_t number) {
  ensure(!change_, "one change of members is pending at a time");
  change_ = take_write(number);
}

void OpenCalls::end_change(Result<std::string> outcome) {
  if (std::optional<Write> change = std::exchange(change_, std::nullopt)) {
    end(*change, std::move(outcome));
  }
}

void OpenCalls::on_installed() {
  const auto skipped = [] { return error(Code::unknown, "this member fell behind, and caught up with a snapshot"); };
  while (!writes_.empty() && writes_.front().number < node_.writes().first_unapplied()) {
    answer(writes_.front().number, skipped());
  }
  end_change(skipped());
}

void OpenCalls::abandon(const std::string& reason) {
  while (!writes_.empty()) {
    answer(writes_.front().number, error(Code::unknown, reason));
  }
  end_change(error(Code::unknown, reason));
  end_reads(Error{Code::refused, reason}, [](const Read& /*read*/) { return true; });
  for (auto& [done, why] : ended_reads_) {
    why = Error{Code::refused, reason};  // The state may be wrong.
  }
}

// Writes and reads take turns, so that slow callbacks of one kind do not starve the other.
UserTask::Work OpenCalls::take_callback() {
  was_write_delivered_ = !ended_writes_.empty() && (ended_reads_.empty() || !was_write_delivered_);
  if (was_write_delivered_) {
    UserTask::Reply reply = std::move(ended_writes_.front());
    ended_writes_.pop_front();
    return reply;
  }
  UserTask::Read read = std::move(ended_reads_.front());
  ended_reads_.pop_front();
  return read;
}

void OpenCalls::wake_writers() {
  for (; !ended_writes_.empty() && ended_writes_.front().is_blocking; ended_writes_.pop_front()) {
    ended_writes_.front().done(std::move(ended_writes_.front().result));
  }
}

}  // namespace quorate::rsm
