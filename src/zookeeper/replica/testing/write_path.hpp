#pragma once

// A test fixture with a node and a state machine, for testing the classes between a write's submission and the tree.

#include <cstdint>
#include <functional>
#include <memory>

#include "replicated_log/node/node.hpp"
#include "zookeeper/replica/testing/applied_log.hpp"
#include "zookeeper/replica/writes/write_queue.hpp"

namespace quorate::replica::testing {

// The node is server 1 in a cluster of `servers`. If alone, it leads at once. Otherwise it is a follower without a
// leader.
struct WritePath final : node::Application {
  explicit WritePath(std::uint64_t servers = 1)
      : node(*this, wire::content_format, {.raft = {.self = NodeId{1}}, .stream = first_stream},
             {.log = {.hard_state = {}, .snapshot = {}, .configuration = voters(servers), .entries = {}},
              .header = {.feature_level = formats::release_feature_level}},
             Blob::adopt(term_start_bytes()), Prng(1)) {
    advance_ms(1000);
    commit();
  }

  void advance_ms(std::int64_t ms) {
    const MonoTime now = after_ms(clock.now(), ms);
    node.tick(now, WallTime{raw(now) / 1000});
  }
  // Proposes what is queued, makes it durable, and applies what is committed then.
  void commit() {
    node::Output output;
    node.take_output(output);
    if (output.token) {
      node.persisted(*output.token);
    }
    node.apply(SIZE_MAX);
  }
  void enqueue(wire::Command command) { queue.enqueue(command, Origin{.front = 0, .connection = {}}); }
  SessionId open_session() {
    enqueue(command_of(wire::CommandKind::create_session, session_request_bytes()));
    commit();
    SessionId id{};
    machine.tree().sessions().for_each([&id](const tree::Session& session) { id = session.id; });
    return id;
  }

  bool execute(const node::Committed& committed) override {
    on_applied(machine.apply(committed), committed.is_own ? queue.resolve(committed.command.number) : Origin{});
    return true;
  }
  [[nodiscard]] std::uint64_t digest() const override { return machine.tree().digest(); }
  [[nodiscard]] node::StateSize size() const override { return {}; }
  [[nodiscard]] Settings settings() const override { return {}; }
  void begin_snapshot(formats::ItemWriter /*write*/) override {}
  [[nodiscard]] std::unique_ptr<node::DetachedState> load() const override { return nullptr; }
  void install(const formats::SnapshotHeader& /*header*/, node::DetachedState& /*state*/) override {}

  ReplicaConfig config;
  ReplicaStats stats;
  node::Node node;
  raft::Core& core = node.mutable_core();
  const node::LogClock& clock = node.clock().log_clock();
  node::WriteForwarder& forwarder = node.writes();
  StateMachine machine{node.state(), {}, tree::Tree(0), stats};
  WriteQueue queue{forwarder};
  std::function<void(const Outcome&, const Origin&)> on_applied = [](const Outcome&, const Origin&) {};
};

}  // namespace quorate::replica::testing
