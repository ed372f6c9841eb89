#include "replica/front/connections/write_window.hpp"

#include <algorithm>
#include <utility>

namespace quorate::replica {
namespace {

// Replicating and applying a write takes about as long as moving this many bytes of its data.
constexpr std::size_t write_work_bytes = 1024;

}  // namespace

void WriteWindow::set_demand(std::size_t sessions, bool has_light_writer) {
  bytes_max_ = sessions > 1 ? config_.shared_window_bytes : SIZE_MAX;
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
  const std::uint64_t tag = std::max(share.tag, virtual_time_);
  const bool is_in_turn = in_turn_ == &connection;
  if (!fits(bytes) || !(waiting_.empty() || is_in_turn || tag < waiting_.top().tag)) {
    drop_closed();
    share.awaits_window = true;
    waiting_.push({.tag = tag, .arrival = ++arrivals_, .bytes = bytes, .connection = connection.self});
    return false;
  }
  const std::uint64_t cost = bytes + write_work_bytes;
  share.tag = tag + cost;
  if (waiting_.empty()) {
    virtual_time_ = tag;
  } else if (!is_in_turn) {
    virtual_time_ += 1 + cost / (waiting_.size() + 1);  // Or a stream of new connections would always go first.
  }
  return true;
}

Connection* WriteWindow::next_turn() {
  while (has_turn()) {
    const Waiter waiter = waiting_.top();
    waiting_.pop();
    if (Connection* connection = table_.find(waiter.connection)) {
      virtual_time_ = std::max(virtual_time_, waiter.tag);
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
