#include "zookeeper/client/load/fleet.hpp"

#include <algorithm>
#include <sys/timerfd.h>
#include <utility>

#include "support/base/ensure.hpp"
#include "support/net/clock.hpp"

namespace quorate::client::load {

namespace {

constexpr std::size_t buffer_bytes = std::size_t{256} << 10;
constexpr std::int64_t tick_ms = 100;  // The interval of tick(), and so the pause before a lost connection is reopened.
constexpr net::Tag alarm_tag{UINT64_MAX};
// Only shorter waits use the timerfd. Longer ones may end a millisecond late.
constexpr std::int64_t alarm_below_us = 20'000;
constexpr std::size_t openings_in_flight = 64;  // Less than any server's accept backlog.

}  // namespace

Fleet::Fleet(std::vector<Destination> servers, const Settings& settings)
    : alarm_(::timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC)),
      servers_(std::move(servers)),
      settings_(settings),
      buffer_(buffer_bytes) {
  ensure(!servers_.empty(), "there is a server to connect to");
  ensure(alarm_.is_open(), "the timerfd can be created");
  ensure(poller_.add(alarm_.number(), net::Interest::input_edge, alarm_tag).has_value(),
         "the timerfd can be added to the poller");
}

void Fleet::arm_alarm(MonoTime now, MonoTime deadline) {
  const std::int64_t left_us = elapsed_us(now, deadline);
  if (left_us <= 0 || left_us >= alarm_below_us) {
    return;
  }
  itimerspec when{};
  when.it_value.tv_nsec = left_us * 1000;
  (void)::timerfd_settime(alarm_.number(), 0, &when, nullptr);
}

bool Fleet::is_open(std::size_t position) const {
  const std::optional<Channel>& channel = channels_[position];
  return channel && channel->failure() == nullptr && channel->connection().is_open();
}

Result<void> Fleet::start(std::size_t position) {
  at_[position] = next_server_++ % servers_.size();
  Result<Channel> channel = Channel::open(servers_[at_[position]], settings_, poller_, net::Tag{position});
  if (!channel) {
    return std::unexpected(channel.error());
  }
  channels_[position].emplace(std::move(*channel));
  ++generations_[position];
  return {};
}

// Tries the other servers after one has failed. If all have failed, returns the last one's error.
Result<void> Fleet::start_elsewhere(std::size_t position, Error error) {
  for (;;) {
    absent_.insert(at_[position]);
    if (absent_.size() == servers_.size()) {
      return failure(error.code, net::describe(servers_[at_[position]].address) + ": " + error.message);
    }
    while (absent_.contains(next_server_ % servers_.size())) {
      ++next_server_;
    }
    const Result<void> started = start(position);
    if (started) {
      return {};
    }
    error = started.error();
  }
}

void Fleet::take_opening(std::size_t position) {
  (void)read(position);
  Incoming incoming;
  while (connection(position).next(incoming)) {
  }
}

Result<void> Fleet::open(std::size_t count, MonoTime deadline) {
  ensure(count >= channels_.size(), "open() never reduces the number of connections");
  std::size_t is_standing = channels_.size();
  std::size_t next = channels_.size();
  channels_.resize(count);
  generations_.resize(count);
  at_.resize(count);
  absent_.clear();
  std::vector<std::size_t> ready;
  while (is_standing < count) {
    for (; next < count && next - is_standing < openings_in_flight; ++next) {
      if (Result<void> started = start(next); !started) {
        if (started = start_elsewhere(next, started.error()); !started) {
          return started;
        }
      }
    }
    const MonoTime now = net::monotonic_now();
    if (now >= deadline) {
      return failure(ErrorCode::io, std::to_string(is_standing) + " of " + std::to_string(count) +
                                        " sessions were established before the connect timeout" +
                                        (losses_.count > 0 ? ": " + losses_.first_reason : std::string()));
    }
    wait(std::min(deadline, after_ms(now, tick_ms)), ready);
    for (const std::size_t position : ready) {
      take_opening(position);
      if (const Error* error = channels_[position]->failure(); error != nullptr) {
        if (Result<void> started = start_elsewhere(position, *error); !started) {
          return started;
        }
      }
    }
    // Recount, because an established session may have been lost in the meantime.
    is_standing = 0;
    for (std::size_t position = 0; position < next; ++position) {
      is_standing += is_open(position) ? 1U : 0U;
    }
  }
  return {};
}

void Fleet::wait(MonoTime deadline, std::vector<std::size_t>& into) {
  into.clear();
  MonoTime now = net::monotonic_now();
  if (now >= next_tick_) {
    tick(now);
    next_tick_ = after_ms(now, tick_ms);
  }
  const MonoTime until = std::min(deadline, next_tick_);
  arm_alarm(now, until);
  poller_.wait(now, until, ready_);
  for (const net::Ready& report : ready_) {
    if (report.tag == alarm_tag) {
      continue;
    }
    const auto position = static_cast<std::size_t>(std::to_underlying(report.tag));
    Channel& channel = *channels_[position];
    if (report.output) {
      channel.on_output();
    }
    if (report.input) {
      into.push_back(position);
    }
  }
}

bool Fleet::read(std::size_t position) {
  return channels_[position]->read(buffer_);
}

void Fleet::tick(MonoTime now) {
  for (std::size_t position = 0; position < channels_.size(); ++position) {
    if (!channels_[position]) {
      continue;
    }
    Channel& channel = *channels_[position];
    channel.tick(now);
    const Error* error = channel.failure();
    if (error == nullptr || is_closing_) {
      continue;
    }
    if (losses_.count++ == 0) {
      losses_.first_reason = error->message;
    }
    if (Result<void> started = start(position); !started && losses_.count == 1) {
      losses_.first_reason += "; " + started.error().message;
    }
  }
}

void Fleet::close(MonoTime deadline) {
  is_closing_ = true;
  std::size_t is_left = 0;
  for (std::size_t position = 0; position < channels_.size(); ++position) {
    if (is_open(position)) {
      (void)connection(position).submit_close(0);
      flush(position);
      ++is_left;
    }
  }
  std::vector<std::size_t> ready;
  Incoming incoming;
  while (is_left > 0 && net::monotonic_now() < deadline) {
    wait(deadline, ready);
    for (const std::size_t position : ready) {
      const bool was_waiting = connection(position).requests_pending() > 0 && channels_[position]->failure() == nullptr;
      bool has_more = true;
      while (has_more) {
        has_more = read(position);
        while (connection(position).next(incoming)) {
        }
      }
      const bool is_done = connection(position).requests_pending() == 0 || channels_[position]->failure() != nullptr;
      is_left -= was_waiting && is_done ? 1U : 0U;
    }
  }
}

}  // namespace quorate::client::load
