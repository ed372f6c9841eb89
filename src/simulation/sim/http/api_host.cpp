#include "simulation/sim/http/api_host.hpp"

#include <algorithm>
#include <span>
#include <vector>

#include "zookeeper/http_api/routes/api_call.hpp"
#include "zookeeper/http_api/routes/route_table.hpp"
#include "zookeeper/tree/common/session_ids.hpp"

namespace quorate::sim {

// The gateway's end of a connection to its own server.
struct ApiHost::Link final : http_api::Connection {
  Link(ApiHost& owner, ConnectionId connection, std::function<void()> ready)
      : host(owner), id(connection), on_ready(std::move(ready)) {
    host.links_[id] = this;
  }
  ~Link() override {
    host.links_.erase(id);
    if (host.service_ && !has_ended) {
      host.server_.hang_up(id);
    }
  }
  Link(const Link&) = delete;
  Link& operator=(const Link&) = delete;

  net::Transfer read(std::span<char> into) override {
    const std::size_t bytes = input.copy(into.data(), into.size());
    input.erase(0, bytes);
    return {.bytes = bytes, .blocked = bytes == 0 && !has_ended, .ended = bytes == 0 && has_ended};
  }
  net::Transfer send(ByteView bytes) override {
    if (has_ended) {
      return {.ended = true};
    }
    host.server_.send(id, std::string(bytes));
    return {.bytes = bytes.size()};
  }
  [[nodiscard]] replica::CloseReason close_reason() const override {
    return has_ended && input.empty() ? reason : replica::CloseReason::none;
  }

  ApiHost& host;
  ConnectionId id;
  std::function<void()> on_ready;
  std::string input;
  replica::CloseReason reason = replica::CloseReason::none;
  bool has_ended = false;
};

ApiHost::ApiHost(const Surroundings& around, ReplicaServer& server, Prng prng)
    : around_(around), server_(server), prng_(prng), hop_us_(prng_.between(10, 500)) {
  settings_.request_bytes_max = replica::FrontConfig().frame_bytes_max;
  if (prng_.chance(1, 6)) {
    settings_.waiting_max = 1;  // The few contenders then find all slots taken (W-303).
  }
  server_.tell_of_ends([this] { end_process(); });
}

ApiHost::~ApiHost() {
  end_process();
}

void ApiHost::answer(std::string_view route, const net::http::Request& request, const net::http::Responder& responder) {
  if (!server_.is_serving()) {
    return;
  }
  if (!service_) {
    begin_process();
  }
  const http_api::ApiRoute* const found = http_api::find_api_route(route, /*prefers_post=*/request.method == "POST");
  const http_api::Caller caller{.ip = "10.0.0.1",
                                .identity = replica::VerifiedIdentity{.scheme = "sasl", .id = "contender"}};
  post([this, found, call = http_api::ApiCall(found, request, responder).with_caller(caller)] {
    service_->answer(*found, call);
  });
}

void ApiHost::begin_process() {
  http_api::Host& host = *this;
  follower_.emplace(server_.process().replica(), nullptr);
  service_ = std::make_unique<http_api::Service>(host);
  fresh_reads_ = std::make_unique<http_api::FreshReads>(
      [this](std::uint64_t id, bool by_lease) { server_.process().ask_barrier(id, by_lease, now()); });
  server_.process().tell_of_barriers([this](std::uint64_t id, bool has_passed) {
    post_to_loop([this, id, has_passed](http_api::MainLoop&) { fresh_reads_->end_barrier(id, has_passed); });
  });
  tick();
}

// Without a service, nothing that is being destroyed can reach the server or add a task.
void ApiHost::end_process() {
  service_.reset();
  follower_.reset();
  fresh_reads_.reset();
  tasks_.clear();
}

void ApiHost::tick() {
  constexpr std::int64_t tick_ms = 1000;
  fresh_reads_->tick(now());
  follower_->tick(now());
  after(tick_ms, [this] { tick(); });
}

void ApiHost::run_later(std::int64_t delay_us, Task task, bool is_on_loop) {
  if (!service_) {
    return;
  }
  tasks_.emplace(++last_task_, std::move(task));
  server_.run_later(delay_us, [this, number = last_task_, is_on_loop] {
    tasks_.extract(number).mapped()();
    if (is_on_loop) {
      server_.turn();
    }
  });
}

bool ApiHost::has_leader() const {
  const MonoTime contact = server_.node().contact().last_contact();
  return elapsed_us(contact, server_.local_time()) < 2 * around_.knobs.timing.election_us;
}

void ApiHost::post(Task task) {
  run_later(hop_us_, std::move(task), /*is_on_loop=*/false);
}

bool ApiHost::post_to_loop(std::move_only_function<void(http_api::MainLoop&)> task) {
  run_later(hop_us_, [this, run = std::move(task)]() mutable { run(*this); }, /*is_on_loop=*/true);
  return service_ != nullptr;
}

void ApiHost::after(std::int64_t delay_ms, Task task) {
  if (service_) {
    const std::int64_t delay_us = server_.clock().world_us(std::max<std::int64_t>(0, delay_ms) * 1000) + 1;
    run_later(delay_us, std::move(task), /*is_on_loop=*/false);
  }
}

void ApiHost::await_fresh(bool by_lease, std::function<void(http_api::MainLoop&, bool is_fresh)> done) {
  fresh_reads_->await(by_lease, [this, then = std::move(done)](bool is_fresh) { then(*this, is_fresh); }, now());
}

std::unique_ptr<http_api::Connection> ApiHost::connect(const http_api::Caller& caller, bool is_borrowed,
                                                       std::function<void()> on_ready) {
  std::vector<replica::VerifiedIdentity> identities;
  if (caller.identity) {
    identities.push_back(*caller.identity);
  }
  if (is_borrowed) {
    identities.push_back(
        {.scheme = std::string(tree::borrowed_mark.scheme), .id = std::string(tree::borrowed_mark.id)});
  }
  const ConnectionId id = server_.connect(*this, std::move(identities));
  return id == ConnectionId{} ? nullptr : std::make_unique<Link>(*this, id, std::move(on_ready));
}

void ApiHost::receive(ConnectionId connection, ByteView bytes) {
  const auto link = links_.find(connection);
  if (link == links_.end() || link->second->has_ended) {
    return;
  }
  if (prng_.chance(breaks_per_mille_, 1000)) {
    ++broken_links_;
    server_.hang_up(connection);
    link->second->reason = replica::CloseReason::none;
    link->second->has_ended = true;
  } else {
    link->second->input.append(bytes);
  }
  notify(connection);
}

void ApiHost::closing(ConnectionId connection, replica::CloseReason reason) {
  if (const auto link = links_.find(connection); link != links_.end() && !link->second->has_ended) {
    link->second->reason = reason;
  }
}

void ApiHost::hung_up(ConnectionId connection) {
  if (const auto link = links_.find(connection); link != links_.end()) {
    link->second->has_ended = true;
    notify(connection);
  }
}

void ApiHost::notify(ConnectionId id) {
  after(0, [this, id] {
    if (const auto link = links_.find(id); link != links_.end()) {
      const std::function<void()> on_ready = link->second->on_ready;  // It may destroy the link.
      on_ready();
    }
  });
}

}  // namespace quorate::sim
