#include "programs/rsm/member/status_board.hpp"

#include <fmt/format.h>
#include <tuple>
#include <utility>

#include "programs/rsm/machine/stored_form.hpp"

namespace quorate::rsm {

namespace {

auto news_in(const Status& status) {
  return std::tuple(status.is_serving, status.is_voter, status.leader, status.term, status.is_disk_full,
                    status.is_repairing, status.failure.has_value(), status.snapshot_failure);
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
    if (news_.size() == news_max) {
      news_.pop_front();
    }
    news_.push_back(status);
  }
}

std::optional<Status> StatusBoard::take_news() {
  if (news_.empty()) {
    return std::nullopt;
  }
  Status status = std::move(news_.front());
  news_.pop_front();
  return status;
}

void StatusBoard::deliver_news() {
  while (const std::optional<Status> status = take_news()) {
    try {
      settings_.on_status(*status);
    } catch (...) {
      settings_.start.logger.error("Options::on_status threw: " + describe_exception());
    }
  }
}

}  // namespace quorate::rsm
