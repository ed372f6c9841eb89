#pragma once

// A session's requests from their submission to their answer: first waiting, then in flight. It keeps their order and
// finds those whose deadline has passed. It runs no callbacks.

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <vector>

#include "zookeeper/client/request.hpp"

namespace quorate::client {

class CallQueue {
 public:
  void push(Request&& request);
  // Queues a request that the client has refused to send. It is failed at the next opportunity.
  void push_refused(Request&& request);
  [[nodiscard]] std::vector<Request> take_refused();
  [[nodiscard]] Request& next_waiting() { return waiting_.front(); }
  [[nodiscard]] Request pop_waiting();
  // Gives the request its xid, appends its frame to `output`, and keeps it until it is answered.
  void send(Request&& request, MonoTime now, std::string& output);
  // Removes and returns the request that a reply with this xid answers. Returns nullopt if the reply is out of order.
  [[nodiscard]] std::optional<Request> take_answered(std::int32_t xid, MonoTime now);
  // Removes and returns the overdue requests. A request in flight is replaced by a placeholder, so that its late reply
  // can still be matched.
  [[nodiscard]] std::vector<Request> take_overdue(MonoTime now);
  // Takes out everything that is in flight or waiting, oldest first.
  [[nodiscard]] std::vector<Request> take_all();

  // The earliest time at which take_overdue() or take_refused() may return a request.
  [[nodiscard]] MonoTime next_wakeup() const { return refused_.empty() ? earliest_deadline_ : MonoTime{}; }
  [[nodiscard]] std::size_t waiting() const { return waiting_.size(); }
  [[nodiscard]] std::size_t waiting_bytes() const { return waiting_bytes_; }
  [[nodiscard]] std::size_t in_flight() const { return in_flight_.size() + auth_in_flight_.size(); }
  // Whether a request with this serial or a lower one is unfinished.
  [[nodiscard]] bool has_unfinished(std::uint64_t serial) const;

 private:
  std::deque<Request> waiting_;
  std::deque<Request> in_flight_;
  std::deque<Request> auth_in_flight_;  // ZooKeeper answers these ahead of earlier requests.
  std::vector<Request> refused_;
  std::size_t waiting_bytes_ = 0;
  std::int32_t next_xid_ = 1;
  // When the latest reply to a user's call arrived. Replies to internal requests do not count, because every reconnect
  // produces some.
  std::optional<MonoTime> answered_at_;
  // A lower bound of all deadlines. It is not raised when a request is answered, so the usual check costs one
  // comparison.
  MonoTime earliest_deadline_ = end_of_time;
};

}  // namespace quorate::client
