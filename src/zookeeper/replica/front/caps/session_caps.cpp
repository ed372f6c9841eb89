#include "zookeeper/replica/front/caps/session_caps.hpp"

#include <algorithm>
#include <utility>

#include "zookeeper/wire/zookeeper/requests.hpp"

namespace quorate::replica {

bool SessionCaps::admit(Connection& connection, ByteView frame, CapBudgets& budgets) {
  const std::optional<wire::ConnectRequest> wanted = wire::decode_connect(frame);
  if (!wanted || wanted->session != SessionId{}) {
    return true;
  }
  applicants_.resize(std::max(applicants_.size(), table_.slots().size()));
  Applicant& applicant = applicants_[connection.self.slot];
  if (applicant.is_waiting) {
    return false;
  }
  for (const std::size_t cap : caps_.of_new_session(connection.ip)) {
    if (cap < applicant.next_cap) {
      continue;
    }
    applicant.next_cap = cap + 1;
    if (Line& line = lines_[cap]; !line.waiting.empty() || !take_token(cap, line, budgets)) {
      line.waiting.push_back(connection.self);
      applicant.is_waiting = true;
      budgets.note_hold({.cap = caps_.caps()[cap].cap,
                         .kind = CapHold::Kind::new_sessions,
                         .client = client_names(connection.credentials()),
                         .at = clock_.now()});
      stats_.sessions_delayed_by_caps += std::exchange(applicant.was_delayed, true) ? 0U : 1U;
      return false;
    }
  }
  return true;
}

bool SessionCaps::take_token(std::size_t cap, Line& line, CapBudgets& budgets) {
  if (line.grant.tokens == 0) {
    line.grant = budgets.take(caps_.caps()[cap].sessions, 1, clock_.now());
  }
  const bool is_due = line.grant.due <= clock_.now();
  line.grant.tokens -= is_due ? 1 : 0;
  return is_due;
}

// Returns null if the client has left. Closes a half-closed connection, which would otherwise stay open until its
// handshake is answered.
Connection* SessionCaps::find_waiting(ConnectionRef ref) {
  Connection* connection = table_.find(ref);
  if (connection != nullptr && connection->receiving.is_half_closed) {
    closer_.close(*connection, CloseReason::capped_session);
  }
  return connection != nullptr && connection->phase == Phase::handshake ? connection : nullptr;
}

void SessionCaps::on_closed(const Connection& connection) {
  if (connection.self.slot < applicants_.size()) {
    applicants_[connection.self.slot] = {};
  }
}

void SessionCaps::release_due(CapBudgets& budgets) {
  for (auto& [cap, line] : lines_) {
    for (; !line.waiting.empty(); line.waiting.pop_front()) {
      if (Connection* connection = find_waiting(line.waiting.front())) {
        if (!take_token(cap, line, budgets)) {
          break;
        }
        applicants_[connection->self.slot].is_waiting = false;
        table_.make_ready(*connection);
      }
    }
  }
}

std::optional<MonoTime> SessionCaps::next_due() const {
  std::optional<MonoTime> next;
  for (const auto& [cap, line] : lines_) {
    if (!line.waiting.empty()) {
      next = std::min(line.grant.due, next.value_or(line.grant.due));
    }
  }
  return next;
}

void SessionCaps::drop_departed() {
  for (auto& [cap, line] : lines_) {
    std::erase_if(line.waiting, [this](ConnectionRef ref) { return find_waiting(ref) == nullptr; });
  }
}

void SessionCaps::before_caps_change(CapBudgets& budgets) {
  for (const auto& [cap, line] : std::exchange(lines_, {})) {
    // The new queue draws its own tokens. If these were dropped, each change of any cap would prolong the wait.
    budgets.settle(caps_.caps()[cap].sessions, line.grant.tokens, clock_.now());
    for (const ConnectionRef ref : line.waiting) {
      if (Connection* connection = table_.find(ref)) {
        table_.make_ready(*connection);
      }
    }
  }
  applicants_.clear();
}

}  // namespace quorate::replica
