#pragma once

// A few servers in memory, each a Replica with its Front, and a network between them that tests steer: messages are
// delivered a millisecond after they were sent unless the test says otherwise.

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "replicated_log/formats/disk/snapshot_format.hpp"
#include "replicated_log/formats/peer/peer_message.hpp"
#include "support/base/ids.hpp"
#include "support/base/result.hpp"
#include "zookeeper/replica/testing/harness.hpp"

namespace quorate::replica::testing {

struct Packet {
  NodeId from{};
  NodeId to{};
  formats::PeerMessage message;
};

struct StoredSnapshot {
  formats::SnapshotHeader header;
  std::string bytes;  // Header and items.
};

// A machine: what is on its disk outlives the process.
struct Machine {
  ServerOptions options;
  std::optional<StoredSnapshot> snapshot;
  std::unique_ptr<Server> server;  // The newest process; clients may hold on to a dead one.
  std::vector<std::unique_ptr<Server>> dead;
  bool is_up = false;
  std::optional<std::pair<raft::SnapshotId, std::string>> staging;

  // Of this process.
  std::vector<std::uint64_t> reads;
  std::vector<std::uint64_t> refused_reads;
  std::optional<raft::ChangeOutcome> change;
  std::optional<std::string> divergence;
};

class Cluster {
 public:
  // All of them found it, unless `options` names the founders.
  explicit Cluster(unsigned servers, const ServerOptions& options = {});

  [[nodiscard]] Machine& machine(unsigned id) { return *machines_.at(id); }
  [[nodiscard]] Server& server(unsigned id) { return *machine(id).server; }
  [[nodiscard]] Replica& replica(unsigned id) { return server(id).replica; }
  [[nodiscard]] std::size_t size() const { return machines_.size(); }
  // The one that leads in the highest term; 0: none.
  [[nodiscard]] unsigned leader() const;
  [[nodiscard]] unsigned follower() const;  // Some server that is up and does not lead.

  // A millisecond: what is under way is delivered, then every server has a turn.
  void step();
  void run_ms(int milliseconds);
  // Until it holds; fails the test after `limit_ms`.
  void run_until(const std::function<bool()>& holds, int limit_ms = 20'000);
  // Until a leader stands and everybody who is up serves; the leader.
  unsigned settle();

  // The process ends, or a new one starts; the others' links notice.
  void kill(unsigned id);
  void restart(unsigned id);
  // Its clients reach it still, the others do not.
  void cut(unsigned id) { cut_.insert(id); }
  void heal();
  void take_snapshot(unsigned id);

  // How often a packet is delivered; by default once.
  std::function<unsigned(const Packet&)> copies;
  // Whether a packet lets those pass that come a millisecond later; by default none does.
  std::function<bool(const Packet&)> is_late;
  // What a server said to a message that it did not like; by default that fails the test.
  std::function<void(const Packet&, const Error&)> refused;
  // Delivered to `to` now.
  Result<void> forge(unsigned from, unsigned to, formats::PeerMessage message);

  // Every server that is up has applied the same, and has the same state.
  void expect_equal_states();

 private:
  void start(unsigned id);
  void deliver();
  void obey(Machine& machine);
  void serve_log(Machine& machine, const raft::LogRead& read);
  void serve_snapshot(Machine& machine, const raft::SnapshotRead& read);
  void stage_snapshot(Machine& machine, const raft::SnapshotWrite& write);
  void install_snapshot(Machine& machine, const raft::SnapshotId& id);

  std::map<unsigned, std::unique_ptr<Machine>> machines_;
  std::set<unsigned> cut_;
  std::deque<Packet> network_;
};

}  // namespace quorate::replica::testing
