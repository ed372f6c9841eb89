#include "simulation/sim/incidents/member_process.hpp"

#include <algorithm>

#include "replicated_log/formats/entry/configuration.hpp"
#include "zookeeper/replica/front/auth/digest.hpp"

namespace quorate::sim::incidents {

namespace {

constexpr std::int64_t turn_us = 500;

replica::ReplicaConfig replica_config(const storage::Identity& identity, const host::PeerOptions& options) {
  replica::ReplicaConfig config;
  config.raft.self = identity.node;
  config.raft.incarnation = {.high = identity.incarnation_high, .low = identity.incarnation_low};
  config.raft.codec = formats::configuration_codec();
  config.raft.limits.ahead_bytes_max = raft::server_ahead_bytes_max;
  config.raft.timing.heartbeat_us = options.cluster.heartbeat_ms * 1000;
  config.stream = {.server = identity.node, .incarnation = identity.incarnation_high, .start = identity.starts};
  config.term_start = wire::TermStart{.leader = identity.node, .switches = {}, .hash_secret = options.random()};
  return config;
}

replica::FrontConfig front_config() {
  replica::FrontConfig config;
  config.super_digest = replica::digest_id(super_secret, config.digest_algorithm);
  return config;
}

host::StorageOptions storage_options(const host::PeerOptions& peers) {
  host::StorageOptions options;
  options.has_peers = !peers.cluster.is_alone();
  options.logger = peers.logger;
  return options;
}

}  // namespace

replica::Restored restored_from(node::StoredLog stored, tree::Tree tree) {
  if (stored.log.snapshot.index == Index{}) {
    tree = tree::Tree(0);
  }
  stored.log.time = tree.last_time();
  return replica::Restored::of(std::move(stored), std::move(tree));
}

MemberProcess::MemberProcess(const Surroundings& around, const Clock& clock, const host::PeerOptions& options,
                             host::OpenedData data, tree::Tree tree, std::function<void()> on_end)
    : around_(around),
      clock_(clock),
      on_end_(std::move(on_end)),
      journal_(data.directory->disk(), {.directory = data.directory->paths().data + "/history",
                                        .cluster_high = data.cluster.id.high,
                                        .cluster_low = data.cluster.id.low}),
      replica_(replica_config(data.directory->identity(), options),
               restored_from(std::move(data.stored), std::move(tree)),
               Prng(data.directory->identity().starts + raw(options.node))),
      front_(front_config(), replica_.tree(), Prng(options.random())),
      storage_(storage_options(options), std::move(data.directory), std::move(data.wal), data.findings, replica_.node(),
               *this),
      timer_(around.scheduler, [this] { turn(host::Member::Wakeup::timeout); }) {
  const std::int64_t log_end = raw(replica_.zxid_of(replica_.core().log().last().index));
  const auto stored = journal_.recover(replica_.core().repair().is_active() ? journal::Journal::keep_all : log_end);
  (void)storage_.directory().disk().make_directory(journal_.config().directory);
  recorder_.emplace(history::RecorderConfig{}, replica_.zxid_of(replica_.applied()), replica_.tree().last_time(),
                    stored.value_or(std::nullopt));
  recorder_->final_acls().merge(journal_.load_index(raw(replica_.tree().last_time())));
  replica_.record_changes(*recorder_);
  replica_.attach(0, mail_, front_.watches());
  if (!options.cluster.is_alone()) {
    transport_.emplace(around_, options.node, false, clock_, [this] { turn(host::Member::Wakeup::peer_traffic); });
  }
  member_.emplace(
      host::Member::Parts{replica_.node(), storage_, *this, *this, *this, transport_ ? &*transport_ : nullptr}, options,
      data.cluster);
  wake();
}

void MemberProcess::wake() {
  timer_.set(after_us(around_.scheduler.now(), turn_us));
}

bool MemberProcess::takes_clients() const {
  const node::Node& node = replica_.node();
  return node.is_serving() && !node.is_forming() && (member_->peers() == nullptr || member_->peers()->is_led(now()));
}

void MemberProcess::turn(host::Member::Wakeup wakeup) {
  while (!tasks_.empty()) {
    run_task();
  }
  if (transport_) {
    transport_->take_events(events_);
    for (const host::TransportEvent& event : events_) {
      member_->on_event(event, now());
    }
  }
  if (!member_->is_over()) {
    member_->turn(wakeup);
  }
  if (member_->is_over()) {
    return std::function(on_end_)();
  }
  const bool is_busy = !tasks_.empty() || replica_.node().has_output();
  timer_.set(
      after_us(around_.scheduler.now(), std::max(turn_us, is_busy ? 0 : elapsed_us(now(), member_->next_turn(now())))));
}

void MemberProcess::run_on(host::DiskThread thread, host::Task task) {
  (is_disk_hung_ && thread == host::DiskThread::flush ? hung_flushes_ : tasks_).push_back(std::move(task));
}

void MemberProcess::run_task() {
  host::Task task = std::move(tasks_.front());
  tasks_.pop_front();
  task();
}

void MemberProcess::flush_all() {
  storage_.log().flush_all([this] { run_task(); });
}

host::RestartReason MemberProcess::shut_down() {
  if (!is_disk_hung_) {
    member_->finish();
  }
  return member_->restart_reason();
}

MonoTime MemberProcess::deadline(MonoTime now) const {
  constexpr std::int64_t idle_wait_ms = 250;
  return after_ms(now, idle_wait_ms);
}

bool MemberProcess::apply(std::int64_t /*budget_ms*/) {
  constexpr std::size_t entries_max = 1024;
  replica_.apply(entries_max);
  return false;
}

void MemberProcess::serve_clients() {
  front_.take_news(news_);
  front_.set_leader_contact(takes_clients() ? now() : MonoTime{});
  (void)front_.serve(mail_, now());
  front_.take_output(output_);
  replica_.take(0, output_, news_);
  if (output_.barrier) {
    replica_.node().read_index(output_.barrier->id, now(), false);
  }
}

void MemberProcess::on_output(const node::Output& output, MonoTime /*now*/) {
  for (const std::uint64_t id : output.reads) {
    news_.barriers.push_back({.id = id, .has_passed = true});
  }
  for (const std::uint64_t id : output.refused_reads) {
    news_.barriers.push_back({.id = id, .has_passed = false});
  }
}

void MemberProcess::tick(MonoTime now) {
  front_.tick(now);
  recorder_->seal();
  for (const auto& block : recorder_->take_blocks(replica_.durable_zxid())) {
    (void)journal_.append(*block);
    (void)journal_.sync();
    ++blocks_written_;
  }
  recorder_->set_written(blocks_written_);
}

}  // namespace quorate::sim::incidents
