#include "rsm/member/status_board.hpp"

#include <fmt/format.h>
#include <tuple>
#include <utility>

namespace quorate::rsm {

namespace {

auto news_in(const Status& status) {
  return std::tuple(status.is_serving, status.is_voter, status.leader, status.term, status.is_disk_full,
                    status.is_repairing, status.failure.has_value());
}

}  // namespace

Status StatusBoard::get() const {
  const std::scoped_lock lock(mutex_);
  return status_;
}

void StatusBoard::update(const std::function<bool(Status&)>& change) {
  std::unique_lock lock(mutex_);
  const auto before = news_in(status_);
  const std::pair led(status_.leader, status_.term);
  if (!change(status_) && news_in(status_) == before) {
    return;
  }
  const Status status = status_;
  lock.unlock();
  if (status.leader != 0 && led != std::pair(status.leader, status.term)) {
    const bool is_self = node_id(status.leader) == settings_.start.node;
    settings_.start.logger.info(fmt::format(
        "{} is the leader in term {}", is_self ? "this member" : fmt::format("member {}", status.leader), status.term));
  } else if (status.leader == 0 && led.first != 0) {
    settings_.start.logger.info(fmt::format("member {} is no longer known to be the leader", led.first));
  }
  if (settings_.on_status) {
    settings_.on_status(status);
  }
}

}  // namespace quorate::rsm
