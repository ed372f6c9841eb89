#include "replica/front/connections/write_window.hpp"

#include <algorithm>
#include <utility>

namespace quorate::replica {
namespace {

// Replicating and applying a write takes about as long as moving this many bytes of its data.
constexpr std::size_t write_work_bytes = 1024;
// In one turn, a connection may get this far ahead of the next one. That keeps the writes of a pipeline together.
constexpr std::uint64_t turn_bytes = 64U << 10;

}  // namespace

void WriteWindow::set_demand(std::size_t sessions, bool has_light_writer) {
  bytes_max_ = sessions > 1 ? config_.shared_window_bytes / (has_light_writer ? 2 : 1) : SIZE_MAX;
  requests_max_ = sessions > 1 && has_light_writer ? config_.shared_window_requests : SIZE_MAX;
}

// A write of any size fits into a window that is half empty, or smaller ones could keep it out for ever.
bool WriteWindow::fits(std::size_t bytes) const {
  return flow_.requests_in_flight() < requests_max_ &&
         flow_.bytes_in_flight() + std::min(bytes, bytes_max_ / 2) <= bytes_max_;
}

bool WriteWindow::admit(Connection& connection, std::size_t bytes) {
  Connection::Share& share = connection.share;
  if (share.awaits_window) {
    return false;
  }
  const bool is_in_turn = in_turn_ == &connection;
  const bool was_idle = !is_in_turn && share.tag <= virtual_time_;
  if (was_idle) {
    share.tag = virtual_time_;
  }
  if (!fits(bytes) || !(waiting_.empty() || share.tag < waiting_.top().tag + (is_in_turn ? turn_bytes : 0))) {
    drop_closed();
    share.awaits_window = true;
    waiting_.push({.tag = share.tag,
                   .arrival = ++arrivals_,
                   .bytes = bytes,
                   .connection = connection.self,
                   .was_idle = was_idle});
    return false;
  }
  if (waiting_.empty()) {
    virtual_time_ = std::max(virtual_time_, share.tag);
  } else if (was_idle) {
    pass_time(bytes);
  }
  share.tag += bytes + write_work_bytes;
  return true;
}

// An idle connection starts at the present time. If its write did not move that on, a stream of them would always go
// first.
void WriteWindow::pass_time(std::size_t bytes) {
  virtual_time_ += 1 + (bytes + write_work_bytes) / (waiting_.size() + 1);
}

Connection* WriteWindow::next_turn() {
  while (has_turn()) {
    const Waiter waiter = waiting_.top();
    waiting_.pop();
    if (Connection* connection = table_.find(waiter.connection)) {
      virtual_time_ = std::max(virtual_time_, waiter.tag);
      if (waiter.was_idle) {
        pass_time(waiter.bytes);
      }
      connection->share.awaits_window = false;
      in_turn_ = connection;
      return connection;
    }
  }
  return nullptr;
}

// While the window stays full, as without a leader, connections may come and go without end.
void WriteWindow::drop_closed() {
  if (waiting_.size() <= 2 * table_.slots().size()) {
    return;
  }
  for (auto all = std::exchange(waiting_, {}); !all.empty(); all.pop()) {
    if (table_.find(all.top().connection) != nullptr) {
      waiting_.push(all.top());
    }
  }
}

}  // namespace quorate::replica
