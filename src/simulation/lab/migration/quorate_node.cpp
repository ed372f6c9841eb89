#include "simulation/lab/migration/quorate_node.hpp"

#include <algorithm>
#include <array>

#include "simulation/lab/migration/zab_link.hpp"
#include "support/base/ensure.hpp"
#include "zookeeper/replica/writes/migration_proposer.hpp"
#include "zookeeper/wire/disk/snapshot_items.hpp"
#include "zookeeper/wire/migration/step.hpp"

namespace quorate::lab::migration {
namespace {

using PeerPayload = Opaque<"raft", formats::PeerMessage>;

constexpr std::uint64_t quorate_incarnation = 9;

replica::Restored restore_from(const QuorateDisk& disk, Id servers) {
  replica::Restored restored{.log = {}, .tree = tree::Tree(0)};
  restored.log.hard_state = disk.hard_state;
  for (Id id = 1; id <= servers; ++id) {
    restored.log.configuration.members.push_back({.id = node_id(id), .incarnation_high = quorate_incarnation});
  }
  if (!disk.snapshot.empty()) {
    const auto decoded = formats::decode_snapshot_header(disk.snapshot);
    ensure(decoded.has_value(), "a snapshot's header decodes");
    restored.tree = tree::Tree::for_loading();
    std::vector<tree::AclEntry> scratch;
    for (ByteView rest = ByteView(disk.snapshot).substr(decoded->second); !rest.empty();) {
      tree::SnapshotItem item;
      const Result<std::size_t> length = wire::decode_item(rest, scratch, item);
      ensure(length && restored.tree.load(item), "a snapshot's items decode");
      rest.remove_prefix(*length);
    }
    ensure(restored.tree.finish_loading().has_value(), "a snapshot of the copied tree is consistent");
    const formats::SnapshotHeader& header = decoded->first;
    restored.log.snapshot = header.point;
    restored.log.time = restored.tree.last_time();
    ensure(restored.log.time == disk.log.at(raw(header.point.index) - 1).time,
           "a snapshot has the time of its last entry (R-709)");
    restored.header = header;
  }
  restored.log.entries.assign(disk.log.begin() + static_cast<std::ptrdiff_t>(raw(restored.log.snapshot.index)),
                              disk.log.end());
  return restored;
}

// Returns null for the steps after which no crash is aimed.
const char* name_of_step(wire::MigrationStep::Kind kind) {
  using Kind = wire::MigrationStep::Kind;
  static constexpr auto names = std::to_array<std::pair<Kind, const char*>>({{Kind::attempt, "attempt"},
                                                                             {Kind::tail, "tail"},
                                                                             {Kind::abort, "abort"},
                                                                             {Kind::take_over, "take-over"},
                                                                             {Kind::items, "snapshot"},
                                                                             {Kind::hand_out, "hand-out"},
                                                                             {Kind::freeze, "freeze"},
                                                                             {Kind::release, "release"},
                                                                             {Kind::recall, "recall"},
                                                                             {Kind::go_on, "return to Quorate"},
                                                                             {Kind::finish, "end"}});
  const auto* const found = std::ranges::find(names, kind, &std::pair<Kind, const char*>::first);
  return found == names.end() ? nullptr : found->second;
}

}  // namespace

void QuorateNode::start() {
  replica::ReplicaConfig config;
  config.raft.self = node_id(number_);
  config.raft.timing = {.heartbeat_us = ms(25), .election_us = ms(150)};
  // Sometimes replicate one entry at a time, so that a crash can separate the tail entry from the take-over entry.
  if (random().chance(1, 3)) {
    config.raft.limits.message_entries_max = config.raft.limits.inflight_messages_max = 1;
  }
  config.stream = {.server = node_id(number_), .incarnation = quorate_incarnation, .start = ++disk_.starts};
  config.term_start.leader = node_id(number_);
  config.retired_attempt = disk_.mark.attempt;
  config.tick_ms = stage_.goes_back ? 100 : config.tick_ms;
  replica_ = std::make_unique<replica::Replica>(config, restore_from(disk_, stage_.servers), Prng(random().next_u64()));
  if (stage_.goes_back) {
    back_ = std::make_unique<BackMember>(stage_, number_, *replica_, disk_.mark);
  } else {
    replica_->attach(0, mail_, watches_);
  }
  set_timer("tick", ms(1));
}

void QuorateNode::on_payload(Id from, const Payload& payload) {
  if (payload.type() == "raft") {
    formats::PeerMessage message = static_cast<const PeerPayload&>(payload).content;
    const Result<void> taken = replica_->node().step(node_id(from - stage_.server(0)), std::move(message));
    ensure(taken.has_value(), taken ? "" : taken.error().message);
  } else if (back_) {
    back_->receive(from, static_cast<const ReportMessage&>(payload).content);
  } else {
    const std::optional<migrate::SealerReport> report =
        migrate::decode_report(static_cast<const ReportMessage&>(payload).content);
    ensure(report.has_value(), "a report decodes");
    if (coordinator() != nullptr) {
      coordinator_->receive(*report, MonoTime{world().now()});
    }
    polls_[from] = {*report, world().now() + ms(100)};
  }
  turn();
}

void QuorateNode::on_timer(std::string_view /*name*/, std::uint64_t /*key*/) {
  step_snapshot();
  turn();
  set_timer("tick", ms(10));
}

migrate::Coordinator* QuorateNode::coordinator() {
  if (!replica_->node().is_ready_leader() || replica_->core().term() != term_) {
    coordinator_.reset();
  }
  return coordinator_.get();
}

bool QuorateNode::try_write() {
  std::string request;
  wire::encode_session_request(request, {.password = {}, .timeout_ms = 1000});
  return replica_->submit(0, {.kind = wire::CommandKind::create_session, .request = request});
}

bool QuorateNode::has_throttled_backlog() const {
  const raft::Core& core = replica_->core();
  return core.config().limits.inflight_messages_max == 1 &&
         std::ranges::any_of(core.peers(), [](const raft::Progress& peer) {
           return peer.state() == raft::ProgressState::replicate && peer.lag.is_behind();
         });
}

void QuorateNode::turn() {
  replica_->node().tick(MonoTime{world().now()}, WallTime{1 + world().now() / 1000});
  node::Output output;
  do {
    while (replica_->apply(64)) {
      drain_mail();
    }
    drain_mail();
    if (back_) {
      back_->turn();
    } else {
      coordinate();
    }
    replica_->node().take_output(output);
    carry_out(output);
  } while (replica_->node().has_output());
}

void QuorateNode::drain_mail() {
  if (back_) {
    back_->serve();
  } else {
    mail_.clear();
  }
}

void QuorateNode::coordinate() {
  const MonoTime now{world().now()};
  if (coordinator() == nullptr && replica_->node().is_ready_leader()) {
    const auto open = [this](const migrate::LinkRequest& request) -> std::unique_ptr<migrate::Link> {
      if (request.asks_position) {
        return std::make_unique<PositionLink>(stage_);
      }
      auto& end = static_cast<LinkEnd&>(world().node(stage_.link_end(number_, request.observer_id % 2)));
      return std::make_unique<ZabLink>(stage_, end, request);
    };
    term_ = replica_->core().term();
    coordinator_ = std::make_unique<migrate::Coordinator>(
        migrate::FollowSettings{.ensemble = *migrate::parse_ensemble(stage_.ensemble_text()),
                                .tick_ms = 100,
                                .sync_limit_ms = ZabLink::silence_limit / ms(1),
                                .cluster_id = "c1",
                                .hash_secret = random().next_u64()},
        *replica_, open, now);
  }
  if (coordinator_) {
    const bool was_switching = coordinator_->is_switching();
    const bool was_idle = replica_->migration_steps().has_applied_own();  // The turn itself may propose entries.
    coordinator_->turn(now);
    if (was_switching && !was_idle && !coordinator_->is_switching() &&
        replica_->migration().phase == wire::MigrationPhase::following) {
      world().count("aborted while the log was not idle", 1);
    }
  }
  std::erase_if(polls_, [this](const auto& poll) {
    const auto& [report, deadline] = poll.second;
    if (coordinator_ && world().now() < deadline && !coordinator_->has_news_for(report)) {
      return false;
    }
    const std::optional order = coordinator_ ? std::optional(coordinator_->order_for(report)) : std::nullopt;
    world().send(id(), poll.first, std::make_shared<const OrderMessage>(order ? migrate::encode_order(*order) : ""));
    if (order && order->action == migrate::SealerOrder::Action::seal &&
        report.stage == migrate::SealerReport::Stage::ready) {
      stage_.on_step("the order to seal", static_cast<Id>(report.server));
    }
    return true;
  });
}

void QuorateNode::carry_out(const node::Output& output) {
  ensure(!output.divergence && !replica_->node().stats().disputed_at, "all replicas have the same copy");
  ensure(output.snapshot_reads.empty(), "the whole log is kept, so no snapshot is sent");
  if (back_) {
    back_->end_barriers(output);
  }
  if (output.token) {
    note_steps(output.append, false);
    persist([this, token = *output.token, state = output.hard_state, entries = output.append] {
      disk_.hard_state = state.value_or(disk_.hard_state);
      for (const raft::Entry& entry : entries) {
        disk_.log.resize(raw(entry.index) - 1);
        disk_.log.push_back(entry);
      }
      note_steps(entries, true);
      replica_->node().persisted(token);
      turn();
    });
  }
  for (const formats::PeerEnvelope& envelope : output.send) {
    world().send(id(), stage_.server(static_cast<Id>(raw(envelope.to))),
                 std::make_shared<const PeerPayload>(envelope.message));
  }
  for (const raft::LogRead& read : output.log_reads) {
    read_log(read);
  }
}

// Reports the migration steps among `entries`: as proposed when the leader appends them, and as stored when a follower
// has made them durable, which commits them.
void QuorateNode::note_steps(const raft::Entries& entries, bool is_durable) {
  if (is_durable == (replica_->core().role() == raft::Role::leader) && stage_.servers > 1) {
    return;
  }
  std::vector<tree::Identity> scratch;
  for (const raft::Entry& entry : entries) {
    const Result<wire::Command> command =
        entry.kind == raft::EntryKind::command ? wire::decode_command(entry.command.view(), scratch) : wire::Command{};
    if (command->kind != wire::CommandKind::migration) {
      continue;
    }
    const char* const name = name_of_step(wire::decode_migration_step(command->request)->kind);
    if (name != nullptr) {
      stage_.on_step(fmt::format("the {} {}", is_durable ? "stored" : "proposed", name), 0);
    }
  }
}

void QuorateNode::read_log(const raft::LogRead& read) {
  constexpr std::size_t entries_max = 200;
  raft::LogId before;
  std::vector<raft::Entry> entries;
  for (const raft::Entry& entry : disk_.log) {
    if (entry.index <= read.bound.index && entry.term <= read.bound.term) {
      before = {.term = entry.term, .index = entry.index};
    } else if (entries.size() < entries_max && entry.index <= read.up_to) {
      entries.push_back(entry);
    }
  }
  if (entries.empty()) {
    replica_->node().mutable_core().log_unavailable(read.peer);
  } else {
    replica_->node().mutable_core().log_read(read.peer, before, std::move(entries));
  }
}

// Snapshots are slow on purpose, so that a reset of the copy sometimes replaces the tree during one.
void QuorateNode::step_snapshot() {
  constexpr std::size_t ticks = 10;
  const std::size_t items_a_tick = 4 + replica_->tree().znode_count() / ticks;
  if (!snapshot_ && raw(replica_->applied()) > 0 && random().chance(1, 50)) {
    formats::encode_snapshot_header(snapshot_.emplace(), replica_->node().snapshot_header());
    replica_->node().begin_snapshot([this](ByteView item) { snapshot_->append(item); });
  } else if (snapshot_ && replica_->node().application().step_snapshot(items_a_tick)) {
    disk_.snapshot = *std::exchange(snapshot_, std::nullopt);
    replica_->node().snapshot_durable(formats::decode_snapshot_header(disk_.snapshot)->first.point);
  }
}

}  // namespace quorate::lab::migration
