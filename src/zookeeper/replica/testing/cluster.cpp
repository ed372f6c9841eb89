#include "zookeeper/replica/testing/cluster.hpp"

#include <algorithm>
#include <gtest/gtest.h>
#include <tuple>
#include <utility>

#include "replicated_log/formats/peer/peer_payload.hpp"
#include "support/base/ensure.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"

namespace quorate::replica::testing {
namespace {

constexpr std::size_t chunk_bytes = 4096;
constexpr std::size_t entries_a_read = 100;
constexpr int run_ms_default = 20;  // A write through a follower takes five.

tree::Tree load(const StoredSnapshot& snapshot) {
  const auto decoded = formats::decode_snapshot_header(snapshot.bytes);
  ensure(decoded.has_value(), "the header was encoded here");
  tree::Tree tree = tree::Tree::for_loading();
  std::vector<tree::AclEntry> scratch;
  for (ByteView rest = ByteView(snapshot.bytes).substr(decoded->second); !rest.empty();) {
    tree::SnapshotItem item;
    const Result<std::size_t> length = wire::decode_item(rest, scratch, item);
    ensure(length && tree.load(item), "the items were encoded here");
    rest.remove_prefix(*length);
  }
  ensure(tree.finish_loading().has_value(), "the items hold together");
  return tree;
}

Restored restore(const Machine& machine) {
  raft::Recovered log;
  log.hard_state = machine.options.hard_state;
  log.configuration.members = machine.options.members;
  log.entries = machine.options.log;
  log.loss = machine.options.loss;
  log.commit_hint = machine.options.commit_hint;
  if (!machine.snapshot) {
    return Restored{.log = std::move(log),
                    .tree = tree::Tree(1000 + machine.options.start),
                    .header = {.feature_level = machine.options.feature_level},
                    .is_forming = machine.options.is_forming};
  }
  const formats::SnapshotHeader& header = machine.snapshot->header;
  tree::Tree tree = load(*machine.snapshot);
  log.snapshot = header.point;
  log.configuration = header.configuration;
  log.configuration_entry = header.configuration_entry;
  log.time = tree.last_time();
  std::erase_if(log.entries, [&header](const raft::Entry& entry) { return entry.index <= header.point.index; });
  return Restored{.log = std::move(log), .tree = std::move(tree), .header = header};
}

// As bytes, and back: what a link would not carry fails here.
formats::PeerMessage over_the_wire(const formats::PeerMessage& message) {
  std::string bytes;
  formats::FrameCounter counter;
  formats::EncodedEntries entries;
  formats::encode_peer_message(bytes, message, counter, entries);
  Result<formats::PeerMessage> arrived = formats::decode_peer_message(
      formats::Frame{.type = formats::frame_type_of(message),
                     .payload = Blob::copy(ByteView(bytes).substr(formats::frame_header_bytes))});
  ensure(arrived.has_value(), "what one server says another one understands");
  return std::move(*arrived);
}

}  // namespace

Cluster::Cluster(unsigned servers, const ServerOptions& options) {
  std::vector<raft::Member> members = options.members;
  for (unsigned id = 1; members.size() < servers && options.members.empty(); ++id) {
    members.push_back(raft::Member{.id = NodeId{id}, .incarnation_high = Server::incarnation});
  }
  for (unsigned id = 1; id <= servers; ++id) {
    machines_[id] = std::make_unique<Machine>();
    machines_[id]->options = options;
    machines_[id]->options.id = NodeId{id};
    machines_[id]->options.members = members;
    start(id);
  }
}

void Cluster::start(unsigned id) {
  Machine& machine = *machines_.at(id);
  if (machine.server) {
    machine.dead.push_back(std::move(machine.server));
  }
  machine.server = std::make_unique<Server>(machine.options, restore(machine));
  machine.server->world = [this] { run_ms(run_ms_default); };
  machine.is_up = true;
  machine.reads.clear();
  machine.refused_reads.clear();
  machine.staging.reset();
}

unsigned Cluster::leader() const {
  unsigned newest = 0;
  for (const auto& [id, machine] : machines_) {
    const raft::Core& core = machine->server->replica.core();
    if (machine->is_up && core.role() == raft::Role::leader &&
        (newest == 0 || core.term() > machines_.at(newest)->server->replica.core().term())) {
      newest = id;
    }
  }
  return newest;
}

unsigned Cluster::follower() const {
  const unsigned leading = leader();
  for (const auto& [id, machine] : machines_) {
    if (machine->is_up && id != leading && !cut_.contains(id)) {
      return id;
    }
  }
  fail("somebody follows");
}

void Cluster::step() {
  deliver();
  for (const auto& [id, machine] : machines_) {
    if (machine->is_up) {
      machine->server->advance_ms(1);
      machine->server->turn();
      obey(*machine);
    }
  }
}

void Cluster::run_ms(int milliseconds) {
  for (; milliseconds > 0; --milliseconds) {
    step();
  }
}

void Cluster::run_until(const std::function<bool()>& holds, int limit_ms) {
  while (!holds()) {
    ensure(limit_ms-- > 0, "what a test waits for comes in time");
    step();
  }
}

unsigned Cluster::settle() {
  run_until([this] {
    const bool all_serve = std::ranges::all_of(machines_, [](const auto& each) {
      return !each.second->is_up || each.second->server->replica.node().is_serving();
    });
    return leader() != 0 && all_serve;
  });
  run_ms(run_ms_default);
  return leader();
}

void Cluster::deliver() {
  std::deque<Packet> packets;
  packets.swap(network_);
  for (Packet& packet : packets) {
    const auto to = machines_.find(static_cast<unsigned>(raw(packet.to)));
    const bool is_cut =
        cut_.contains(static_cast<unsigned>(raw(packet.from))) || cut_.contains(static_cast<unsigned>(raw(packet.to)));
    if (to == machines_.end() || !to->second->is_up || is_cut) {
      continue;
    }
    if (is_late && is_late(packet)) {
      network_.push_back(std::move(packet));
      continue;
    }
    for (unsigned left = copies ? copies(packet) : 1; left > 0; --left) {
      const Result<void> taken = to->second->server->replica.node().step(packet.from, over_the_wire(packet.message));
      if (!taken && refused) {
        refused(packet, taken.error());
      } else {
        EXPECT_TRUE(taken) << taken.error().message;
      }
    }
  }
}

Result<void> Cluster::forge(unsigned from, unsigned to, formats::PeerMessage message) {
  return replica(to).node().step(NodeId{from}, std::move(message));
}

void Cluster::kill(unsigned id) {
  Machine& gone = machine(id);
  gone.is_up = false;
  gone.options = gone.server->after_restart(gone.options);
  for (const auto& [other, machine] : machines_) {
    if (machine->is_up) {
      machine->server->replica.node().mutable_core().unreachable(NodeId{id});
    }
  }
}

void Cluster::restart(unsigned id) {
  start(id);
  for (const auto& [other, machine] : machines_) {
    if (machine->is_up && other != id) {
      machine->server->replica.node().connected(NodeId{id});
      machines_.at(id)->server->replica.node().connected(NodeId{other});
    }
  }
}

void Cluster::heal() {
  for (const unsigned id : std::exchange(cut_, {})) {
    for (const auto& [other, machine] : machines_) {
      if (machine->is_up && machines_.at(id)->is_up && other != id) {
        machine->server->replica.node().connected(NodeId{id});
        machines_.at(id)->server->replica.node().connected(NodeId{other});
      }
    }
  }
}

// ---- What a shell does beside the turn.

void Cluster::obey(Machine& machine) {
  Server& server = *machine.server;
  for (formats::PeerEnvelope& envelope : server.sent) {
    network_.push_back(Packet{.from = machine.options.id, .to = envelope.to, .message = std::move(envelope.message)});
  }
  server.sent.clear();
  const node::Output& output = server.output;
  std::ranges::copy(output.reads, std::back_inserter(machine.reads));
  std::ranges::copy(output.refused_reads, std::back_inserter(machine.refused_reads));
  if (output.change) {
    machine.change = output.change;
  }
  if (output.divergence) {
    machine.divergence = output.divergence->reason;
    machine.is_up = false;  // Stopped, with its data.
    return;
  }
  std::ranges::for_each(output.log_reads, [&](const raft::LogRead& read) { serve_log(machine, read); });
  std::ranges::for_each(output.snapshot_reads, [&](const raft::SnapshotRead& read) { serve_snapshot(machine, read); });
  std::ranges::for_each(output.snapshot_writes,
                        [&](const raft::SnapshotWrite& write) { stage_snapshot(machine, write); });
  if (output.snapshot_install) {
    install_snapshot(machine, *output.snapshot_install);
  }
}

void Cluster::take_snapshot(unsigned id) {
  Machine& taker = machine(id);
  StoredSnapshot snapshot;
  std::string items;
  snapshot.header = taker.server->replica.node().snapshot_header();
  taker.server->replica.node().begin_snapshot([&items](ByteView item) { items += item; });
  while (!taker.server->replica.node().application().step_snapshot(SIZE_MAX)) {
  }
  formats::encode_snapshot_header(snapshot.bytes, snapshot.header);
  snapshot.bytes += items;
  const raft::LogId point = snapshot.header.point;
  taker.snapshot = std::move(snapshot);
  std::erase_if(taker.server->durable, [point](const raft::Entry& entry) { return entry.index <= point.index; });
  taker.server->replica.node().snapshot_durable(point);
}

void Cluster::serve_log(Machine& machine, const raft::LogRead& read) {
  const auto fits = [&read](raft::LogId id) { return id.index <= read.bound.index && id.term <= read.bound.term; };
  raft::LogId before = machine.snapshot ? machine.snapshot->header.point : raft::LogId{};
  std::vector<raft::Entry> entries;
  for (const raft::Entry& entry : machine.server->durable) {
    const raft::LogId id{.term = entry.term, .index = entry.index};
    if (fits(id)) {
      before = id;
    } else if (entries.size() < entries_a_read && entry.index <= read.up_to) {
      entries.push_back(entry);
    }
  }
  if (fits(before) && !entries.empty()) {
    machine.server->replica.node().mutable_core().log_read(read.peer, before, std::move(entries));
  } else {
    machine.server->replica.node().mutable_core().log_unavailable(read.peer);
  }
}

void Cluster::serve_snapshot(Machine& machine, const raft::SnapshotRead& read) {
  if (!machine.snapshot) {
    machine.server->replica.node().mutable_core().snapshot_unavailable(read.peer);
    return;
  }
  const formats::SnapshotHeader& header = machine.snapshot->header;
  const std::uint64_t offset = read.id && read.id->point == header.point ? read.offset : 0;
  machine.server->replica.node().mutable_core().snapshot_chunk(
      read.peer,
      raft::SnapshotChunk{.term = {},
                          .id = {.point = header.point, .configuration = header.configuration_entry},
                          .offset = offset,
                          .total = machine.snapshot->bytes.size(),
                          .bytes = Blob::copy(ByteView(machine.snapshot->bytes).substr(offset, chunk_bytes))});
}

void Cluster::stage_snapshot(Machine& machine, const raft::SnapshotWrite& write) {
  if (write.offset == 0) {
    machine.staging.emplace(write.id, std::string());
  }
  machine.staging->second += write.bytes.view();
  machine.server->replica.node().mutable_core().snapshot_stored(write.id, machine.staging->second.size());
}

void Cluster::install_snapshot(Machine& machine, const raft::SnapshotId& id) {
  StoredSnapshot snapshot{.header = {}, .bytes = std::move(machine.staging->second)};
  snapshot.header = formats::decode_snapshot_header(snapshot.bytes)->first;
  machine.staging.reset();
  machine.server->durable.clear();
  machine.snapshot = std::move(snapshot);
  DetachedTree loaded(load(*machine.snapshot));
  machine.server->replica.node().install(id, machine.snapshot->header, loaded);
}

void Cluster::expect_equal_states() {
  const Machine* first = nullptr;
  for (const auto& [id, machine] : machines_) {
    EXPECT_FALSE(machine->divergence) << "server " << id;
    if (!machine->is_up) {
      continue;
    }
    first = first == nullptr ? machine.get() : first;
    const Replica& replica = machine->server->replica;
    EXPECT_EQ(replica.applied(), first->server->replica.applied()) << "server " << id;
    EXPECT_EQ(replica.tree().digest(), first->server->replica.tree().digest()) << "server " << id;
    EXPECT_EQ(replica.tree().digest(), replica.tree().recompute_digest()) << "server " << id;
    EXPECT_FALSE(replica.node().stats().disputed_at) << "server " << id;
  }
}

}  // namespace quorate::replica::testing
