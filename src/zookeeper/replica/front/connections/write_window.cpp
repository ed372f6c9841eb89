#include "zookeeper/replica/front/connections/write_window.hpp"

#include <algorithm>
#include <utility>

namespace quorate::replica {
namespace {

// The fixed cost of replicating and applying a write, expressed as the equivalent number of data bytes.
constexpr std::size_t write_work_bytes = 1024;
// How much write cost a connection may use beyond the next waiting connection before its turn ends. This allowance
// keeps pipelined writes together.
constexpr std::uint64_t turn_bytes = 64U << 10;
// The credit that an idle connection can accumulate, in bytes of write cost. Without credit, a connection that rarely
// writes would lose its priority after one write, because virtual time advances only once per round of the busy
// connections. Its second write would then wait for that whole round.
constexpr std::uint64_t savings_bytes = 16U << 10;
constexpr std::size_t reserve_writes_a_connection = 4;
constexpr std::size_t bulk_writes_a_burst = 12;

}  // namespace

WriteWindow::WriteWindow(const FrontConfig& config, const FrontClock& clock, const FlowControl& flow,
                         ConnectionTable& table)
    : config_(config),
      clock_(clock),
      flow_(flow),
      table_(table),
      virtual_time_(savings_bytes),
      pacer_(bulk_writes_a_burst * config.bulk_write_bytes) {}

void WriteWindow::begin_round(std::size_t sessions, const Mailbox& mail) {
  share_ = mail.window_share;
  const auto share_of = [this](std::size_t floor) {
    constexpr std::size_t unlimited = std::size_t{1} << 48U;
    const double share = static_cast<double>(std::min(floor, unlimited)) * share_;
    return std::max<std::size_t>(static_cast<std::size_t>(share), 1);
  };
  is_shortened_ = sessions > 1 && mail.has_light_writer;
  bytes_max_ = sessions > 1 ? share_of(config_.shared_window_bytes / (is_shortened_ ? 2 : 1)) : SIZE_MAX;
  requests_max_ = is_shortened_ ? share_of(config_.shared_window_requests) : SIZE_MAX;
  pace();
}

double WriteWindow::load() const {
  const auto part = [](std::size_t used, std::size_t limit) {
    return limit == SIZE_MAX ? 0 : static_cast<double>(used) / static_cast<double>(limit);
  };
  return share_ * std::max(part(flow_.requests_in_flight(), requests_max_), part(flow_.bytes_in_flight(), bytes_max_));
}

void WriteWindow::pace() {
  if (pacer_.awaits_answer()) {
    const Connection* sender = table_.find(burst_connection_);
    if (sender == nullptr || sender->writes.unanswered.empty() || sender->writes.first_ordinal > burst_ordinal_) {
      pacer_.on_answered(clock_.now());
    }
  }
  if (!paced_.empty() && (!is_shortened_ || pacer_.is_open(clock_.now()))) {
    for (const Waiter& waiter : std::exchange(paced_, {})) {
      waiting_.push(waiter);
    }
  }
}

MonoTime WriteWindow::pause_end(MonoTime latest) const {
  return paced_.empty() || pacer_.awaits_answer() ? latest : std::min(latest, pacer_.pause_end());
}

// A write of any size fits into a window that is half empty. Otherwise smaller writes could starve a large one.
bool WriteWindow::fits(std::size_t bytes) const {
  return flow_.requests_in_flight() < requests_max_ &&
         flow_.bytes_in_flight() + std::min(bytes, bytes_max_ / 2) <= bytes_max_;
}

// Whether a small write may be admitted although the window is full. This is allowed for a connection that has used
// less than its share, so that it need not wait for a whole batch to commit.
bool WriteWindow::fits_reserve(const Connection& connection, std::size_t bytes) const {
  return connection.writes.unanswered.size() < reserve_writes_a_connection && connection.share.tag < virtual_time_ &&
         bytes < write_work_bytes && flow_.requests_in_flight() / 2 < requests_max_ &&
         flow_.bytes_in_flight() / 2 < bytes_max_ && is_shortened_;
}

bool WriteWindow::admit(Connection& connection, std::size_t bytes) {
  Connection::Share& share = connection.share;
  if (share.awaits_window) {
    return false;
  }
  const bool is_in_turn = in_turn_ == &connection;
  const bool was_idle = !is_in_turn && share.tag + savings_bytes <= virtual_time_;
  if (was_idle) {
    share.tag = virtual_time_ - savings_bytes;
  }
  const bool is_next = waiting_.empty() || share.tag < waiting_.top().tag + (is_in_turn ? turn_bytes : 0);
  if (!is_next || !(fits(bytes) || fits_reserve(connection, bytes)) ||
      (is_paced(bytes) && !pacer_.is_open(clock_.now()))) {
    wait(connection, bytes, was_idle);
    return false;
  }
  if (waiting_.empty()) {
    virtual_time_ = std::max(virtual_time_, share.tag);
  } else if (was_idle) {
    pass_time(bytes);
  }
  if (is_paced(bytes)) {
    pacer_.on_submitted(bytes, clock_.now());
    burst_connection_ = connection.self;
    burst_ordinal_ = connection.writes.first_ordinal + connection.writes.unanswered.size();
  }
  share.tag += bytes + write_work_bytes;
  return true;
}

void WriteWindow::wait(Connection& connection, std::size_t bytes, bool was_idle) {
  drop_closed();
  connection.share.awaits_window = true;
  const Waiter waiter{.tag = connection.share.tag,
                      .arrival = ++arrivals_,
                      .bytes = bytes,
                      .connection = connection.self,
                      .was_idle = was_idle};
  if (is_paced(bytes) && !pacer_.is_open(clock_.now())) {
    paced_.push_back(waiter);
  } else {
    waiting_.push(waiter);
  }
}

// Advances the virtual time when a previously idle connection writes. Idle connections get a tag just below the virtual
// time, and so go first. If the virtual time stood still, a steady stream of them would starve the busy connections.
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

// Removes closed connections from the queues. They could pile up without bound while the window stays full, for example
// without a leader.
void WriteWindow::drop_closed() {
  if (waiting_.size() + paced_.size() <= 2 * table_.slots().size()) {
    return;
  }
  std::erase_if(paced_, [this](const Waiter& waiter) { return table_.find(waiter.connection) == nullptr; });
  for (auto all = std::exchange(waiting_, {}); !all.empty(); all.pop()) {
    if (table_.find(all.top().connection) != nullptr) {
      waiting_.push(all.top());
    }
  }
}

}  // namespace quorate::replica
