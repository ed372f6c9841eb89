#include "programs/rsm/simulation/machine_workload.hpp"

#include <array>
#include <fmt/format.h>
#include <utility>

namespace quorate::rsm {

namespace {

constexpr int clients = 6;
constexpr std::int64_t pause_us_max = 120'000;
constexpr std::int64_t call_timeout_us = 2'000'000;
// Speed factors for Command::time. Ten simulated seconds appear as four months, ten seconds, a quarter of an hour or a
// day.
constexpr std::array<std::int64_t, 4> time_factors{1'000'000, 1, 100, 10'000};

}  // namespace

std::unique_ptr<sim::Server> MachineWorkload::make_server(NodeId id, raft::Configuration& founding, bool is_founder,
                                                          std::uint64_t seed) {
  auto server = std::make_unique<MachineServer>(id, around_, founding, is_founder, seed);
  server->set_subject(subject_, checker_, time_factors[seed_ % time_factors.size()],
                      TaskFaults(around_, tasks_, ~seed));
  servers_.push_back(server.get());
  return server;
}

void MachineWorkload::begin() {
  for (int client = 0; client < clients; ++client) {
    call_later();
  }
}

void MachineWorkload::call_later() {
  around_.scheduler.after(prng_.between(1, pause_us_max), [this] { call(); });
}

void MachineWorkload::call() {
  if (is_stopped_) {
    return;
  }
  MachineServer& server = *servers_[prng_.below(servers_.size())];
  const bool is_attractive = server.takes_calls() && (server.takes_clients() || prng_.chance(1, 20));
  if (!is_attractive) {
    call_later();
    return;
  }
  const Then go_on = [this](bool /*has_succeeded*/) { call_later(); };
  if (prng_.chance(1, 4)) {
    read(server, go_on);
  } else {
    write(server, go_on);
  }
}

void MachineWorkload::write(MachineServer& server, Then then) {
  std::string bytes = subject_.next_command(random_);
  if (bytes.size() > bytes_max) {
    around_.judges.violate(std::string(), "next_command() has made a command that is longer than rsm::bytes_max");
    return;
  }
  checker_.submitted(bytes);
  ++open_calls_;
  auto on_reply = [this, bytes, floor = checker_.newest(), then = std::move(then)](const Result<std::string>& reply) {
    --open_calls_;
    if (reply && around_.judges.checks("I-502", around_.judges.unless_rolled_back())) {
      checker_.answered(bytes, *reply, floor);
    } else if (!reply && reply.error().code == Code::refused) {
      checker_.refused(bytes);
    }
    then(reply.has_value());
  };
  server.submit({.bytes = std::move(bytes), .on_reply = std::move(on_reply)}, call_timeout_us);
}

void MachineWorkload::read(MachineServer& server, Then then) {
  ++open_calls_;
  auto on_read = [this, &server, floor = checker_.newest(), then = std::move(then)](const auto& state) {
    --open_calls_;
    if (state && around_.judges.checks("I-502", around_.judges.unless_rolled_back())) {
      checker_.read(server.id(), server.applied(), floor);
    }
    then(state.has_value());
  };
  server.submit({.kind = Call::Kind::read, .on_read = std::move(on_read)}, call_timeout_us);
}

void MachineWorkload::try_write(NodeId at, std::function<void()> on_success) {
  if (MachineServer& server = *servers_[raw(at) - 1]; server.takes_calls()) {
    write(server, [on_success = std::move(on_success)](bool has_succeeded) {
      if (has_succeeded) {
        on_success();
      }
    });
  }
}

void MachineWorkload::ask_all(NodeId leader, const std::vector<NodeId>& members) {
  const auto await = [this](const std::string& name) -> Then {
    last_calls_.insert(name);
    return [this, name](bool has_succeeded) { last_calls_.erase(has_succeeded ? name : std::string()); };
  };
  for (const NodeId id : members) {
    read(*servers_[raw(id) - 1], await(fmt::format("a read at member {}", raw(id))));
  }
  write(*servers_[raw(leader) - 1], await("a write"));
}

}  // namespace quorate::rsm
