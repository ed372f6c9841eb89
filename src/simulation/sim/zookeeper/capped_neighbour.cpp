#include "simulation/sim/zookeeper/capped_neighbour.hpp"

#include <cstddef>
#include <fmt/format.h>
#include <utility>

#include "simulation/sim/zookeeper/user_requests.hpp"
#include "support/base/text.hpp"
#include "zookeeper/wire/zookeeper/jute.hpp"
#include "zookeeper/wire/zookeeper/replies.hpp"

namespace quorate::sim {
namespace {

constexpr std::int64_t neighbour_pulse_us = 100'000;
constexpr std::int32_t neighbour_timeout_ms = 4'000;
constexpr std::size_t neighbour_requests_max = 30;

}  // namespace

CappedNeighbour::CappedNeighbour(Society& society, Prng prng, std::function<bool()> is_user_waiting)
    : society_(society), prng_(prng), is_user_waiting_(std::move(is_user_waiting)) {
  pulse();
}

void CappedNeighbour::pulse() {
  if (society_.is_over && was_served_ && !is_user_waiting_()) {
    has_left_ = true;
    leave();
    return;
  }
  society_.around.scheduler.after(neighbour_pulse_us, [this] { pulse(); });
  if (connection_ == ConnectionId{} || prng_.chance(1, 30)) {
    leave();
    connect();
  } else if (has_session_) {
    while (unanswered_.size() < neighbour_requests_max) {
      if (unanswered_.size() % 4 < 2) {
        ask(wire::Opcode::set_data, set_data_body("/absent", std::string(prng_.below(100), 'x'), -1));
      } else {
        ask(wire::Opcode::get_data, read_body(prng_.chance(1, 2) ? "/m/a" : "/t", false));
      }
    }
  }
}

// Disconnects without closing the session, which will expire.
void CappedNeighbour::leave() {
  if (connection_ != ConnectionId{}) {
    server_->hang_up(connection_);
    hung_up(connection_);
  }
}

void CappedNeighbour::hung_up(ConnectionId connection) {
  if (connection == connection_) {
    connection_ = ConnectionId{};
    has_session_ = false;
    answers_ = 0;
    unread_.clear();
    unanswered_.clear();
  }
}

void CappedNeighbour::connect() {
  server_ = society_.servers[prng_.below(society_.servers.size())];
  connection_ = server_->connect(*this);
  if (connection_ == ConnectionId{}) {
    return;
  }
  server_->send(connection_, connect_frame(neighbour_timeout_ms, Credentials{}, Zxid{}));
  ask(wire::Opcode::auth, auth_body("digest", "user:password"));
  ask(wire::Opcode::auth, auth_body("digest", operator_secret));
  if (!society_.is_over) {
    change_caps();
  }
}

void CappedNeighbour::change_caps() {
  using enum replica::CapScope;
  for (const auto& [scope, target] :
       {std::pair(identity, "digest:user"), {address, "10.0.0.0/8"}, {subtree, "/m"}, {subtree, "/t"}}) {
    const replica::Cap cap{.scope = scope, .target = target, .rates = draw_rates(scope)};
    const std::string path = child_path(tree::members_path, replica::cap_znode_name(cap));
    if (prng_.chance(1, 2)) {
      ask(wire::Opcode::remove, delete_body(path, -1));
    }
    if (prng_.chance(1, 2)) {
      ask(wire::Opcode::create, create_body(path, replica::cap_znode_data(cap), tree::CreateMode::persistent));
    }
  }
}

// Picks rate limits that are low enough to throttle clients, but high enough to let all of them finish in time.
replica::CapRates CappedNeighbour::draw_rates(replica::CapScope scope) {
  const std::uint64_t requests = 50 + prng_.below(150);
  const std::uint64_t kind = prng_.below(3);
  return {.requests = kind == 0 ? 0 : requests,
          .bytes = kind == 1 ? 0 : requests * (200 + society_.around.knobs.padding),
          .sessions = scope == replica::CapScope::address ? prng_.below(3) : 0};
}

void CappedNeighbour::ask(wire::Opcode opcode, const std::string& body) {
  unanswered_.push_back(++last_xid_);
  server_->send(connection_, request_frame(last_xid_, opcode, body));
}

void CappedNeighbour::receive(ConnectionId connection, ByteView bytes) {
  if (connection != connection_) {
    return;
  }
  unread_.append(bytes);
  for (;;) {
    wire::Reader reader(unread_);
    const ByteView payload = reader.read_buffer();
    if (!reader.ok()) {
      return;
    }
    if (std::exchange(has_session_, true)) {
      take(payload);
    }
    unread_.erase(0, unread_.size() - reader.remaining());
  }
}

void CappedNeighbour::take(ByteView payload) {
  const std::int32_t xid = wire::Reader(payload).read_int();
  if (!unanswered_.empty() && xid == unanswered_.front()) {
    unanswered_.pop_front();
    // Require 10 extra replies, because the connection starts with up to 10 logins and changes of rate limits.
    was_served_ = was_served_ || ++answers_ > neighbour_requests_max + 10;
  } else if (society_.around.judges.checks("I-202", unless("unasked-ping", xid == wire::ping_xid))) {
    society_.around.judges.violate("I-202", fmt::format("a capped client gets the reply to {} out of order", xid));
  }
}

}  // namespace quorate::sim
