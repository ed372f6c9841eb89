#include "zookeeper/client/call_queue.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "zookeeper/wire/zookeeper/client/replies.hpp"
#include "zookeeper/wire/zookeeper/client/requests.hpp"

namespace quorate::client {

void CallQueue::push(Request&& request) {
  earliest_deadline_ = std::min(earliest_deadline_, request.deadline);
  waiting_bytes_ += request.body.size();
  waiting_.push_back(std::move(request));
}

void CallQueue::push_refused(Request&& request) {
  refused_.push_back(std::move(request));
}

std::vector<Request> CallQueue::take_refused() {
  return std::exchange(refused_, {});
}

Request CallQueue::pop_waiting() {
  Request request = std::move(waiting_.front());
  waiting_.pop_front();
  waiting_bytes_ -= request.body.size();
  return request;
}

void CallQueue::send(Request&& request, MonoTime now, std::string& output) {
  const bool is_auth = request.opcode == wire::Opcode::auth;
  request.xid = is_auth ? wire::ServerMessage::xid_of_auth : next_xid_;
  next_xid_ = next_xid_ == std::numeric_limits<std::int32_t>::max() ? 1 : next_xid_ + 1;
  request.sent_at = now;
  if (request.is_unpaged) [[unlikely]] {
    const std::string body = wire::encode_read(request.server_path(), request.body.back() != 0);
    wire::append_request_frame(output, request.xid, wire::Opcode::get_children2, body);
  } else {
    wire::append_request_frame(output, request.xid, request.opcode, request.body);
  }
  (is_auth ? auth_in_flight_ : in_flight_).push_back(std::move(request));
}

std::optional<Request> CallQueue::take_answered(std::int32_t xid, MonoTime now) {
  std::deque<Request>& queue = xid == wire::ServerMessage::xid_of_auth ? auth_in_flight_ : in_flight_;
  std::optional<Request> request;
  if (!queue.empty() && queue.front().xid == xid) {
    request.emplace(std::move(queue.front()));
    queue.pop_front();
    answered_at_ = request->is_internal ? answered_at_ : now;
  }
  return request;
}

std::vector<Request> CallQueue::take_overdue(MonoTime now) {
  std::vector<Request> overdue;
  if (now < earliest_deadline_) {
    return overdue;
  }
  earliest_deadline_ = end_of_time;
  for (std::deque<Request>* queue : {&auth_in_flight_, &in_flight_, &waiting_}) {
    for (Request& request : *queue) {
      if (answered_at_ && request.patience > zk::Duration::zero()) {
        request.deadline = std::max(request.deadline, after(*answered_at_, request.patience));
      }
      if (request.deadline > now) {
        earliest_deadline_ = std::min(earliest_deadline_, request.deadline);
        continue;
      }
      Request stand_in{.opcode = request.opcode, .deadline = end_of_time, .xid = request.xid, .is_finished = true};
      if (queue == &waiting_) {
        waiting_bytes_ -= request.body.size();
      } else if (request.opcode == wire::Opcode::remove_watches) {
        stand_in.body = request.body;  // Its late reply still removes watches.
      }
      overdue.push_back(std::exchange(request, std::move(stand_in)));
    }
  }
  std::erase_if(waiting_, [](const Request& request) { return request.is_finished; });
  return overdue;
}

std::vector<Request> CallQueue::take_all() {
  std::vector<Request> all;
  for (std::deque<Request>* queue : {&auth_in_flight_, &in_flight_, &waiting_}) {
    for (Request& request : *queue) {
      if (!request.is_finished) {
        all.push_back(std::move(request));
      }
    }
    queue->clear();
  }
  waiting_bytes_ = 0;
  earliest_deadline_ = end_of_time;
  return all;
}

bool CallQueue::has_unfinished(std::uint64_t serial) const {
  const auto counts = [serial](const Request& request) {
    return !request.is_finished && !request.is_internal && request.serial <= serial;
  };
  return std::ranges::any_of(in_flight_, counts) || std::ranges::any_of(auth_in_flight_, counts) ||
         std::ranges::any_of(waiting_, counts) || std::ranges::any_of(refused_, counts);
}

}  // namespace quorate::client
