#include "cli/up/supervisor.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <unistd.h>
#include <utility>

#include "net/clock.hpp"

namespace quorate::cli::up {

namespace {

constexpr std::uint64_t signal_tag = 1;
constexpr std::uint64_t keyboard_tag = 2;
constexpr std::uint64_t control_tag = 3;
// The base values of three ranges of poller tags. A tag is the base plus the index of the server or caller.
constexpr std::uint64_t process_tags = 100;
constexpr std::uint64_t probe_tags = 200;
constexpr std::uint64_t caller_tags = 300;
constexpr std::size_t callers_max = 16;

void watch(net::Poller& poller, int descriptor, std::uint64_t tag) {
  // No failure is expected, because only terminals, signalfds and sockets are added, and epoll supports them all.
  (void)poller.add(descriptor, net::Interest::input_level, net::Tag{tag});
}

}  // namespace

Supervisor::Supervisor(const Layout& layout, server::Signals& signals, ControlPort& control)
    : signals_(signals), control_(control), callers_(callers_max) {
  watch(poller_, signals.number(), signal_tag);
  watch(poller_, control.number(), control_tag);
  if (keyboard_.is_there()) {
    watch(poller_, STDIN_FILENO, keyboard_tag);
  }
  members_.reserve(layout.servers.size());
  for (const Place& place : layout.servers) {
    const Member::Tags tags{.process = net::Tag{process_tags + members_.size()},
                            .probe = net::Tag{probe_tags + members_.size()}};
    members_.emplace_back(layout, place, tags, poller_);
  }
  told_states_.resize(members_.size());
}

int Supervisor::run() {
  for (Member& member : members_) {
    if (const Result<void> started = member.start(); !started) {
      screen_.say(fmt::format("server {} cannot be started: {}\n", member.place().number, started.error().message));
    }
  }
  std::vector<net::Ready> reports;
  while (!is_over()) {
    MonoTime now = net::monotonic_now();
    MonoTime next = after_ms(now, 1000);
    for (Member& member : members_) {
      member.tick(now);
      next = std::min(next, member.next_tick());
    }
    show();
    poller_.wait(now, next, reports);
    now = net::monotonic_now();
    for (const net::Ready& report : reports) {
      take(report, now);
    }
  }
  show();
  return is_stopping_ ? 0 : members_.front().failure_code();
}

void Supervisor::take(const net::Ready& report, MonoTime now) {
  const auto tag = std::to_underlying(report.tag);
  if (tag >= caller_tags) {
    take_question(tag - caller_tags, now);
  } else if (tag >= probe_tags) {
    members_[tag - probe_tags].take_probe();
  } else if (tag >= process_tags) {
    take_end(members_[tag - process_tags]);
  } else if (tag == signal_tag) {
    take_signal(now);
  } else if (tag == keyboard_tag) {
    take_keys(now);
  } else {
    take_caller();
  }
}

void Supervisor::take_signal(MonoTime now) {
  if (!signals_.take_stop()) {
    return;
  }
  if (is_stopping_) {
    screen_.say("killing all servers\n");
    std::ranges::for_each(members_, &Member::kill);
    return;
  }
  stop_all(now);
}

void Supervisor::stop_all(MonoTime now) {
  is_stopping_ = true;
  screen_.say("stopping all servers; a second Ctrl-C kills them\n");
  for (Member& member : members_) {
    member.stop(now);
  }
}

void Supervisor::take_keys(MonoTime now) {
  const std::optional<std::string> pressed = keyboard_.read();
  if (!pressed) {  // The terminal was closed.
    poller_.remove(STDIN_FILENO);
    if (!is_stopping_) {
      stop_all(now);
    }
    return;
  }
  for (const char key : *pressed) {
    const std::optional<Order> order = keys_.press(key);
    if (order && !is_stopping_) {
      const Outcome outcome = obey(*order, now);
      screen_.say(outcome.text.empty() ? std::string() : outcome.text + "\n");
    }
  }
}

void Supervisor::take_caller() {
  std::optional<Caller> caller = control_.accept();
  const auto free = std::ranges::find(callers_, false, &std::optional<Waiting>::has_value);
  if (!caller) {
    return;
  }
  if (free == callers_.end()) {
    caller->answer(false, "too many commands are pending; try again");
    return;
  }
  watch(poller_, caller->number(), caller_tags + static_cast<std::uint64_t>(free - callers_.begin()));
  *free = Waiting{.caller = std::move(*caller), .server = 0};
}

void Supervisor::take_question(std::size_t position, MonoTime now) {
  std::optional<Waiting>& waiting = callers_[position];
  if (!waiting) {
    return;
  }
  const std::optional<std::string> question = waiting->caller.read();
  if (!question) {
    return;
  }
  const std::optional<Order> order = parse_order(*question);
  if (!order || waiting->server != 0) {  // The caller has disconnected, or sent something invalid.
    waiting.reset();
    return;
  }
  const Outcome outcome = is_stopping_
                              ? Outcome{.kind = Outcome::Kind::refused, .text = "all servers are being stopped"}
                              : obey(*order, now);
  if (outcome.kind == Outcome::Kind::ends) {
    waiting->server = order->server;
    return;
  }
  if (order->verb != Verb::status && outcome.kind == Outcome::Kind::done) {
    screen_.say(outcome.text + "\n");
  }
  waiting->caller.answer(outcome.kind == Outcome::Kind::done, outcome.text);
  waiting.reset();
}

Outcome Supervisor::obey(const Order& order, MonoTime now) {
  if (order.verb == Verb::status) {
    return {.text = describe(rows())};
  }
  if (static_cast<std::size_t>(order.server) > members_.size()) {
    return {.kind = Outcome::Kind::refused,
            .text = fmt::format("there is no server {}, only 1 to {}", order.server, members_.size())};
  }
  return members_[static_cast<std::size_t>(order.server) - 1].obey(order.verb, now);
}

void Supervisor::take_end(Member& member) {
  const std::string words = member.take_end();
  screen_.say(words + "\n");
  for (std::optional<Waiting>& waiting : callers_) {
    if (waiting && waiting->server == member.place().number) {
      waiting->caller.answer(true, words);
      waiting.reset();
    }
  }
}

// Whether the event loop should end, which is after a shutdown or when all servers have failed. Stopping each server
// individually does not end the loop, so that the user can start them again.
bool Supervisor::is_over() const {
  return std::ranges::none_of(members_, &Member::is_running) &&
         (is_stopping_ || std::ranges::all_of(members_, [](const Member& each) { return each.failure_code() != 0; }));
}

std::vector<Row> Supervisor::rows() const {
  std::vector<Row> rows;
  rows.reserve(members_.size());
  for (const Member& member : members_) {
    rows.push_back(member.row());
  }
  return rows;
}

void Supervisor::show() {
  const std::vector<Row> now = rows();
  if (screen_.has_table()) {
    screen_.show("\n" + describe(now) + (keyboard_.is_there() ? keys_.hint() + "\n" : std::string()));
  } else {
    say_changes(now);
  }
}

void Supervisor::say_changes(const std::vector<Row>& rows) {
  for (std::size_t at = 0; at < rows.size(); ++at) {
    if (rows[at].figures && rows[at].state != told_states_[at]) {
      screen_.say(fmt::format("server {} on {}: {}\n", rows[at].number, rows[at].address, rows[at].state));
    }
    told_states_[at] = rows[at].state;
  }
}

}  // namespace quorate::cli::up
